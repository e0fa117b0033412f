# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node with little request memory serves healthy clients and followers beside clients that have stalled."""

import contextlib
import socket
import struct
import threading
import unittest

from lib import messages, wire
from lib.node import Node, wait_until
from lib.runbook import SeparateRoles
from lib.sharing import Queue

SMALL_POOL = {"castellan.request.memory.max.bytes": str(32 << 20)}


def fetch_of(partitions, offset=0, wait_ms=500):
    asked = [{"Partition": index, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20} for index in partitions]
    return {"MaxWaitMs": wait_ms, "MinBytes": 1, "MaxBytes": 50 << 20, "Topics": [{"Topic": "t", "Partitions": asked}]}


def produce_to(connection, partitions, batch, acks):
    data = [{"Name": "t", "PartitionData": [{"Index": index, "Records": batch} for index in partitions]}]
    response = messages.ask(connection, "Produce", 7, Acks=acks, TimeoutMs=20000, TopicData=data)
    return {each["ErrorCode"] for each in response["Responses"][0]["PartitionResponses"]}


class SlowClients(unittest.TestCase):
    def test_consumers_that_stop_reading_stop_no_follower(self):
        cluster = self.enterContext(SeparateRoles(SMALL_POOL))
        leader, follower, _ = cluster.brokers
        partitions, batch = range(200), wire.record_batch([(None, bytes(14000))])
        client = self.enterContext(leader.connect(timeout=30))
        self.assertEqual(client.create_topic("t", replicas=[[101, 102]] * len(partitions)), 0)
        wait_until(lambda: produce_to(client, partitions, batch, -1) == {0}, 30, "all partitions have a leader")
        for _ in range(20):
            consumer = self.enterContext(leader.connect())
            consumer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            messages.send(consumer, "Fetch", 11, **fetch_of(partitions))
        follower.pause()
        self.assertEqual(produce_to(client, partitions, batch, 1), {0})
        follower.resume()
        self.assertEqual(produce_to(client, partitions, batch, -1), {0})
        self.assertNotIn("total_memory", leader.log_text())

    def test_producers_that_stop_within_a_request_lose_their_memory(self):
        node = self.enterContext(Node("castellan", SMALL_POOL))
        node.create_topic("t")
        for _ in range(30):
            self.enterContext(node.connect()).send_raw(struct.pack(">ihh", 900_000, wire.PRODUCE, 3) + bytes(40_000))
        with node.connect(timeout=30) as healthy:
            self.assertEqual(healthy.produce("t", 0, wire.record_batch([(None, bytes(900_000))]))[0], 0)
        self.assertIn("has stopped sending the request", node.log_text())

    def test_slow_producers_that_fit_the_pool_keep_their_connections(self):
        node = self.enterContext(Node("castellan", SMALL_POOL))
        node.create_topic("t")
        for _ in range(20):
            self.enterContext(node.connect()).send_raw(struct.pack(">ihh", 900_000, wire.PRODUCE, 3) + bytes(40_000))
        with node.connect(timeout=30) as healthy:
            self.assertEqual(healthy.produce("t", 0, wire.record_batch([(None, bytes(900_000))]))[0], 0)
        self.assertNotIn("exceeds the limit", node.log_text())

    def test_share_consumers_that_stop_reading_cost_another_group_no_delivery(self):
        node = self.enterContext(Node("castellan", SMALL_POOL | {"share.coordinator.state.topic.num.partitions": "1"}))
        partitions, batch = range(200), wire.record_batch([(None, bytes(14000))])
        client = self.enterContext(node.connect(timeout=30))
        slow = Queue(node, "t", len(partitions))
        other = Queue(node, "other", len(partitions), create=False, topic="t")
        healthy = self.enterContext(other.member())
        healthy.settle()
        self.enterContext(slow.member()).settle()
        for number in range(12):
            self.assertEqual(produce_to(client, partitions, batch, 1), {0})
            member = self.enterContext(slow.member(f"slow{number}"))
            member.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            member.send_fetch(MaxWaitMs=500, MaxBytes=50 << 20)
        taken = []
        wait_until(lambda: taken.extend(healthy.take(MaxBytes=50 << 20)) or len(taken) >= 200, 60, "records come")
        self.assertEqual({deliveries for _, _, deliveries in taken}, {1})

    def test_idle_consumers_do_not_starve_one_with_many_partitions(self):
        node = self.enterContext(Node("castellan", SMALL_POOL))
        node.create_topic("t", 1600)
        node.produce("t", 1599, wire.record_batch([(None, b"last")]))
        stop, polling = threading.Event(), set()
        self.addCleanup(stop.set)

        def poll(connection):
            with contextlib.suppress(OSError, ValueError):
                while not stop.is_set():
                    messages.ask(connection, "Fetch", 11, **fetch_of(range(400), wait_ms=1500))
                    polling.add(connection)

        for _ in range(50):
            threading.Thread(target=poll, args=[self.enterContext(node.connect(timeout=30))], daemon=True).start()
        wait_until(lambda: len(polling) == 50, 60, "each idle consumer has had a response")
        with node.connect(timeout=30) as wide:
            response = messages.ask(wide, "Fetch", 11, **fetch_of(range(1600)))
        self.assertIn(b"last", response["Responses"][0]["Partitions"][-1]["Records"])


if __name__ == "__main__":
    unittest.main()
