# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Followers of a partition: consumers in their rack read from them (KIP-392), and throttles slow them down (KIP-73)."""

import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import messages, wire  # noqa: E402
from lib.node import produce_by, wait_until  # noqa: E402
from lib.quorum import Broker, Quorum  # noqa: E402

TOPIC, BROKER = 2, 4
TIMEOUT = 120  # seconds
RATE, BATCH, BATCHES = 100_000, 10_000, 50  # bytes a second, bytes, and how many of those a follower lacks
PROPERTIES = {
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    "replica.fetch.max.bytes": str(BATCH),
    "replica.fetch.wait.max.ms": "100",
    "replica.lag.time.max.ms": "600000",
    "replication.quota.window.num": "2",
    "request.timeout.ms": "600000",
}


def setUpModule():
    global leader, west, north
    quorum = Quorum(["castellan"], start=False, properties={"broker.session.timeout.ms": "600000"})
    unittest.enterModuleContext(quorum)
    leader = quorum.broker
    west, north = (unittest.enterModuleContext(Broker(leader.kind, node_id)) for node_id in (102, 103))
    for broker, rack in ((leader, "east"), (west, "west"), (north, "north")):
        broker.properties.update(PROPERTIES)
        broker.properties["broker.rack"] = rack
        broker.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
    quorum.start()
    for broker in (west, north):
        broker.format()
        broker.start()


def create(topic, replicas, configs=None):
    with leader.connect(TIMEOUT) as connection:
        assert connection.create_topic(topic, configs=configs, replicas=[replicas], timeout_ms=600000) == 0
    wait_in_sync(topic, replicas)
    return topic


def wait_in_sync(topic, replicas):
    """As the leader sees it."""
    with leader.connect(TIMEOUT) as connection:

        def in_sync():
            return sorted(connection.replicas([topic])[topic].get(0, (-1, [], []))[2])

        wait_until(lambda: in_sync() == replicas, TIMEOUT, lambda: f"{replicas} are in sync, not {in_sync()}")


def produce(topic, batch, times=1):
    with leader.connect(TIMEOUT) as connection:
        for _ in range(times):
            produce_by(connection, topic, 0, batch, TIMEOUT)


def send_fetch(connection, topic, rack, offset=0, wait_ms=0):
    topics = [{"Topic": topic, "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]}]
    messages.send(connection, "Fetch", 11, RackId=rack, MinBytes=1, MaxWaitMs=wait_ms, Topics=topics)


def fetched(connection):
    """(error, the replica that the consumer is sent to, values)"""
    partition = messages.receive(connection, "Fetch", 11)["Responses"][0]["Partitions"][0]
    values = [value for _, _, value in wire.read_batches(partition["Records"] or b"")]
    return partition["ErrorCode"], partition["PreferredReadReplica"], values


def fetch(broker, topic, rack, **how):
    with broker.connect(TIMEOUT) as connection:
        send_fetch(connection, topic, rack, **how)
        return fetched(connection)


class ClosestReplica(unittest.TestCase):
    def topic_with_a_record(self, name, replicas):
        produce(create(name, replicas), wire.record_batch([(None, b"first")]))
        return name

    def test_a_consumer_is_sent_to_the_replica_in_its_rack_and_reads_there(self):
        topic = self.topic_with_a_record("nearby", [101, 102, 103])
        for rack, follower, node_id in (("west", west, 102), ("north", north, 103)):
            self.assertEqual(fetch(leader, topic, rack, wait_ms=600000), (0, node_id, []))
            # It has the record, and holds the fetch until it hears that all have.
            self.assertEqual(fetch(follower, topic, rack, wait_ms=600000), (0, -1, [b"first"]))
        with west.connect(TIMEOUT) as waiting:
            send_fetch(waiting, topic, "west", offset=1, wait_ms=600000)
            produce(topic, wire.record_batch([(None, b"second")]))
            self.assertEqual(fetched(waiting), (0, -1, [b"second"]))

    def test_the_leader_serves_its_own_rack_and_those_without_a_replica(self):
        topic = self.topic_with_a_record("far", [101, 102])
        for rack in ("east", "north", "unheard-of", ""):
            self.assertEqual(fetch(leader, topic, rack), (0, -1, [b"first"]), rack)

    def test_nobody_is_sent_to_a_replica_while_it_is_out_of_sync(self):
        topic = self.topic_with_a_record("left", [101, 103])
        self.assertEqual(fetch(leader, topic, "north"), (0, 103, []))
        north.stop(TIMEOUT)
        try:
            wait_in_sync(topic, [101])
            self.assertEqual(fetch(leader, topic, "north"), (0, -1, [b"first"]))
        finally:
            north.start()
        wait_until(lambda: fetch(leader, topic, "north") == (0, 103, []), TIMEOUT, "it is named again")


class Throttles(unittest.TestCase):
    def assert_held_back(self, side, throttling):
        """Broker 102 becomes a replica. The settings are in the metadata before that, so each broker has them."""
        admin, node_id = self.enterContext(throttling.connect(TIMEOUT)), throttling.properties["node.id"]
        rate = f"{side}.replication.throttled.rate"
        self.assertEqual(admin.set_configs(BROKER, node_id, {rate: str(RATE)}), 0)
        topic = create(f"slow-{side}", [101], {f"{side}.replication.throttled.replicas": f"0:{node_id}"})
        produce(topic, wire.record_batch([(None, bytes(BATCH))]), BATCHES)

        begun = time.monotonic()
        topics = [{"Name": topic, "Partitions": [{"Replicas": [101, 102]}]}]
        answer = messages.ask(admin, "AlterPartitionReassignments", 0, TimeoutMs=600000, Topics=topics)
        self.assertEqual(answer["Responses"][0]["Partitions"][0]["ErrorCode"], 0)
        wait_in_sync(topic, [101, 102])
        # Five seconds' worth. The rate is that of two windows, so no second has more than two seconds' worth and
        # the batch that goes beyond it.
        self.assertGreater(time.monotonic() - begun, 2)
        original, copy = (next((node.data / f"{topic}-0").glob("*.log")).read_bytes() for node in (leader, west))
        self.assertTrue(original == copy, f"{len(copy)} bytes were copied of {len(original)}")

    def test_a_leader_gives_a_new_replica_no_more_than_its_rate(self):
        self.assert_held_back("leader", leader)

    def test_a_new_replica_takes_no_more_than_its_rate(self):
        self.assert_held_back("follower", west)


if __name__ == "__main__":
    unittest.main()
