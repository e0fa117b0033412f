# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What librdkafka reports when a full disk refuses one of its batches, and has room again for the next one."""

import socket
import struct
import subprocess
import sys
import threading
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import clients, wire
from lib.loop_disk import LoopDisk
from lib.messages import ask
from lib.node import Node, wait_until
from lib.ports import free_ports

# For each line of its input, it produces the values of that line and prints those that are reported as delivered.
PRODUCER = """
import sys
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1], "enable.idempotence": True, "batch.num.messages": 1})
for line in sys.stdin:
    delivered = []
    for value in line.split():
        report = lambda error, _, value=value: error or delivered.append(value)
        producer.produce("t", value.ljust(50_000), partition=0, on_delivery=report)
    producer.flush(60)
    print(*delivered, flush=True)
"""


class Proxy:
    """Passes on one request at a time. `after_produce` runs between a Produce response and the next request."""

    def __init__(self):
        self.port = free_ports(1)[0]
        self.listener = socket.create_server(("127.0.0.1", self.port))
        self.after_produce = lambda: None

    def serve(self, node):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self.relay, args=(client, node), daemon=True).start()

    def relay(self, client, node):
        with client, client.makefile("rb") as requests, node.connect(timeout=60) as broker:
            while size := requests.read(4):
                request = requests.read(int.from_bytes(size, "big"))
                broker.send_frame(request)
                size = broker.receive_exactly(4)
                response = broker.receive_exactly(int.from_bytes(size, "big"))
                if struct.unpack_from(">h", request)[0] == wire.PRODUCE:
                    self.after_produce()
                client.sendall(size + response)


class RefusedBatches(unittest.TestCase):
    def setUp(self):
        python = clients.client("confluent").command[0]
        self.proxy = Proxy()
        self.addCleanup(self.proxy.listener.close)
        self.node = self.enterContext(Node("castellan", start=False))
        self.disk = LoopDisk.under(self.node)
        self.addCleanup(self.disk.close)
        advertised = self.node.properties["advertised.listeners"]
        self.node.properties["advertised.listeners"] = advertised.replace(str(self.node.port), str(self.proxy.port))
        threading.Thread(target=self.proxy.serve, args=(self.node,), daemon=True).start()
        self.node.format()
        self.node.start().create_topic("t")
        self.node.produce("t", 0, wire.record_batch([(None, b"first")]))
        command = [python, "-c", PRODUCER, f"127.0.0.1:{self.proxy.port}"]
        self.producer = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.enterContext(self.producer)

    def produce(self, values):
        print(*values, file=self.producer.stdin, flush=True)
        self.assertEqual(self.producer.stdout.readline().split(), values)

    def refuse_the_next_batch(self):
        def make_room():
            self.proxy.after_produce = lambda: None
            self.stored_when_full = self.stored()
            self.disk.free()
            with self.node.connect() as connection:
                batch = wire.record_batch([(None, bytes(50_000))])
                wait_until(lambda: connection.produce("probe", 0, batch)[0] == 0, 30, "the broker has room again")

        self.node.create_topic("probe")
        self.node.producer_id()  # the broker has its block of ids
        self.disk.fill()
        self.proxy.after_produce = make_room

    def stored(self):
        with self.node.connect() as connection:
            return [value.decode().strip() for _, _, value in connection.read_all("t", 0)]

    def test_a_new_producer_reports_only_records_that_are_stored(self):
        self.refuse_the_next_batch()
        self.produce(["a", "b", "c", "d"])
        self.assertEqual(self.stored_when_full, ["first"])
        self.assertEqual(self.stored(), ["first", "a", "b", "c", "d"])

    def test_a_known_producer_keeps_its_epoch(self):
        """In a new epoch it would send the unacknowledged batches of its other partitions again."""
        self.produce(["a"])
        self.refuse_the_next_batch()
        self.produce(["b", "c", "d"])
        self.assertEqual(self.stored_when_full, ["first", "a"])
        self.assertEqual(self.stored(), ["first", "a", "b", "c", "d"])
        with self.node.connect() as connection:
            asked = [{"Name": "t", "PartitionIndexes": [0]}]
            state = ask(connection, "DescribeProducers", 0, Topics=asked)["Topics"][0]["Partitions"][0]
        self.assertEqual([producer["ProducerEpoch"] for producer in state["ActiveProducers"]], [0])


if __name__ == "__main__":
    unittest.main()
