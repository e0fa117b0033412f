# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node may have more partitions than it may have files open: those that nobody uses need none. Clients do not take the last ones."""
import socket
import struct
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.node import Node, produce_by, wait_until  # noqa: E402
from lib.paths import need_program, skip, system_under_test  # noqa: E402

PARTITIONS, FILES = 400, 200


def setUpModule():
    if system_under_test() != "castellan":
        skip("Apache Kafka keeps the files of all partitions open")
    need_program("prlimit")


class Descriptors(unittest.TestCase):
    def test_more_partitions_than_files_are_made_used_closed_and_opened_again(self):
        node = self.enterContext(Node(start=False))
        node.format()
        limit = ("prlimit", f"--nofile={FILES}:{FILES}")
        batch = wire.record_batch([(b"k", b"v")])
        for start in range(2):
            node.start(prefix=limit)
            if start == 0:
                node.create_topic("wide", PARTITIONS)
            for partition in (0, PARTITIONS - 1):
                self.assertEqual(node.produce("wide", partition, batch), start)
            node.stop()
            self.assertNotIn("Too many open files", node.log_text())
            self.assertNotIn("not closed cleanly", node.log_text())

    def test_partitions_in_use_make_room_for_a_new_client(self):
        node = self.enterContext(Node(start=False))
        node.format()
        node.start(prefix=("prlimit", f"--nofile={FILES}:{FILES}"))
        batch = wire.record_batch([(b"k", b"v")])
        with node.connect() as connection:
            connection.create_topic("busy", PARTITIONS)
            for partition in range(PARTITIONS):
                self.assertEqual(produce_by(connection, "busy", partition, batch), 0, node.log_tail())
                wait_until(node.ready, 10, lambda: f"a client gets in beside {partition} partitions in use\n{node.log_tail()}")

    def test_five_times_as_many_partitions_as_files_are_written_and_fetched_in_one_request(self):
        for directories, partitions in ((1, 5 * FILES), (2, FILES)):
            with self.subTest(directories=directories), Node(start=False) as node:
                node.properties["log.dirs"] = ",".join(f"{node.data}{number}" for number in range(directories))
                node.properties.update({"castellan.reactors": "4", "castellan.reactors.random.moves": "true"})
                node.format()
                node.start(prefix=("prlimit", f"--nofile={FILES}:{FILES}"))
                node.create_topic("wide", partitions)
                self.write_and_fetch_all(node, partitions)
                self.assertEqual(node.stop(), 0)
                self.assertEqual(node.last_errors(), [])
                self.assertNotIn("Too many open files", node.log_text())

    def write_and_fetch_all(self, node, count):
        batch = wire.record_batch([(None, bytes(17_000))])  # so large that a response sends it from its file
        appends = wire.array(struct.pack(">ii", index, len(batch)) + batch for index in range(count))
        reads = wire.array(struct.pack(">iqi", index, 0, 1 << 20) for index in range(count))
        with node.connect(timeout=60) as connection:
            for offset in range(2):
                body = struct.pack(">hhi", -1, -1, 60000) + wire.array([wire.string("wide") + appends])
                response = connection.call(wire.PRODUCE, 3, body)
                response.raw(14)  # one topic, its name, the number of partitions
                results = struct.iter_unpack(">4xhq8x", response.raw(22 * count))
                self.assertEqual(set(results), {(0, offset)}, node.log_tail())
            body = struct.pack(">iiiib", -1, 0, 1, 50 << 20, 0) + wire.array([wire.string("wide") + reads])
            response = connection.call(wire.FETCH, 4, body)
            response.raw(18)
            for index in range(count):
                self.assertEqual(struct.unpack(">ih20x", response.raw(26)), (index, 0))
                self.assertEqual(response.bytes()[len(batch) + 16 :], batch[16:])
        # These clients need descriptors that files have.
        clients = [self.enterContext(node.connect()) for _ in range(FILES * 2 // 5)]
        for client in clients:
            client.api_versions()

    def test_a_write_that_was_lost_while_its_segment_was_closed_is_reported_as_damage(self):
        node = self.enterContext(Node(start=False, properties={"castellan.log.sync.enable": "false"}))
        node.format()
        node.start(prefix=("prlimit", f"--nofile={FILES}:{FILES}"))
        node.create_topic("t", FILES // 2, segment_ms=60_000)
        old = wire.record_batch([(b"k", b"v")], timestamp=1_700_000_000_000)
        with node.connect() as connection:
            for partition in (0, *range(FILES // 2)):
                produce_by(connection, "t", partition, old)
            with open(node.data / "t-0" / f"{0:020}.log", "r+b") as segment:
                segment.write(bytes(len(old)))
            produce_by(connection, "t", 0, wire.record_batch([(b"k", b"rolls the segment")]))
            for line in ("the disk does not have what was written", "the records before and behind it are served"):
                wait_until(lambda line=line: line in node.log_text(), 30, node.log_tail)
            self.assertEqual([offset for offset, _, _ in connection.read_all("t", 0, 1)], [1, 2])
        self.assertEqual(node.stop(), 0)

    def test_a_crowd_of_clients_takes_nothing_from_the_log_and_the_metadata(self):
        for port in ("port", "controller_port"):
            with self.subTest(port):
                self.crowd_at(port)

    def crowd_at(self, port):
        node = self.enterContext(Node(start=False))
        node.format()
        node.start(prefix=("prlimit", f"--nofile={FILES}:{FILES}"))
        batch = wire.record_batch([(b"k", b"v")])
        crowd = []
        self.addCleanup(lambda: [client.close() for client in crowd])

        def one_more_and_the_limit_is_told():
            # One at a time: of a burst the kernel drops some in silence, and a client that sends nothing does not notice.
            client = socket.socket()
            crowd.append(client)
            client.setblocking(False)
            client.connect_ex(("127.0.0.1", getattr(node, port)))
            return "too many files and connections open" in node.log_text()

        with node.connect() as connection:
            wait_until(one_more_and_the_limit_is_told, 30, node.log_tail, interval=0.001)
            for i in range(10):
                self.assertEqual(connection.create_topic(f"made-{i}", 2), 0, node.log_tail())
                self.assertEqual(produce_by(connection, f"made-{i}", 1, batch), 0, node.log_tail())
        self.assertTrue(node.running())


if __name__ == "__main__":
    unittest.main()
