# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Brokers of Apache Kafka and ours hold the same partitions: each leads, each is killed while it leads and copies what
it has missed, and in the end all hold the same bytes. Each coordinates transactions on the partitions of all.

OLDER_KAFKA names the releases that are, one after another, in sync with ours and the newest (default: 4.0.0).
"""

import itertools
import os
import struct
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import maven, records, transactions, wire  # noqa: E402
from lib.clients import client  # noqa: E402
from lib.cluster import Cluster, Writer  # noqa: E402
from lib.effort import effort  # noqa: E402
from lib.paths import system_under_test  # noqa: E402
from lib.quorum import Broker, Quorum  # noqa: E402

RELEASES = os.environ.get("OLDER_KAFKA", "4.0.0").split(",")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")  # by their numbers
COUNT = 1000
# The dead are given up sooner than by default.
# Runs alone: a broker that gets no processor for a session's time loses its partitions.
SESSION = {"broker.session.timeout.ms": "5000", "broker.heartbeat.interval.ms": "500"}
COORDINATORS = {"transaction.state.log.num.partitions": "3"}  # one on each broker


def setUpModule():
    for release in [*RELEASES, maven.VERSION]:
        maven.libraries(release)


class Brokers(Cluster):
    """Ours, one of an older release and one of the newest, beside a controller; features as the older one has them."""

    def __init__(self, controller, release):
        kinds = [system_under_test(), f"kafka-{release}", "kafka"]
        self.quorum = Quorum([controller], kinds[0], start=False, properties=SESSION)
        self.nodes = [self.quorum.broker, *(Broker(kind, 102 + i) for i, kind in enumerate(kinds[1:]))]
        servers = self.quorum.bootstrap_controllers
        self.quorum.controllers[0].initial += ["--release-version", release.rpartition(".")[0]]
        for node in self.nodes:
            node.node_id = int(node.properties["node.id"])
            node.properties.update({"controller.quorum.bootstrap.servers": servers, **SESSION, **COORDINATORS})
        everybody = [*self.quorum.controllers, *self.nodes]
        for node in everybody:
            node.format()
            node.start(wait=False)
        for node in everybody:
            node.wait_ready()

    def __exit__(self, *_):
        super().__exit__()
        self.quorum.__exit__()

    def create_led_by(self, node, name):
        """A replica on every broker."""
        replicas = [node.node_id, *(other.node_id for other in self.nodes if other is not node)]
        self.ask(lambda c: c.create_topic(name, replicas=[replicas]) in (0, wire.TOPIC_ALREADY_EXISTS), what=name)

    def coordinated_by(self, node, kind):
        """A group's or a transactional id."""
        names = (f"id-{number}" for number in range(100))
        return next(name for name in names if transactions.node_of(self.nodes, (kind, name)) is node)


def epochs_and_codecs(log):
    """({leader epoch}, {codec}) of all batches."""
    epochs, codecs, position = set(), set(), 0
    while position < len(log):
        size, epoch = struct.unpack_from(">ii", log, position + 8)
        epochs.add(epoch)
        codecs.add(CODECS[struct.unpack_from(">h", log, position + 21)[0] & 7])
        position += 12 + size
    return epochs, codecs


class MixedReplicas(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="castellan-replicas-")))
        self.written = records.full(COUNT, seed=7)
        (self.folder / "records").write_bytes(self.written)

    def write(self, node):
        for codec in CODECS:
            topic = f"{codec}-{node.node_id}"
            client("librdkafka").produce(self.cluster.bootstrap, topic, codec, self.folder / "records")

    def lead_in_turn(self, controller):
        for release in RELEASES:
            with self.subTest(release), Brokers(controller, release) as self.cluster:
                self.each_coordinates_for_each(self.cluster)
                self.each_leads_and_is_killed(self.cluster)

    def each_coordinates_for_each(self, cluster):
        for coordinator, leader in itertools.permutations(cluster.nodes, 2):
            topic = f"transacted-{coordinator.node_id}-{leader.node_id}"
            cluster.create_led_by(leader, topic)
            name = cluster.coordinated_by(coordinator, transactions.TRANSACTION)
            group = cluster.coordinated_by(leader, transactions.GROUP)
            with self.subTest(coordinator=coordinator.kind, leader=leader.kind):
                self.transact(name, topic, group)
                self.assertIs(cluster.leader(topic), leader)

    def transact(self, name, topic, group):
        """Commits and aborts in turn, without a pause for the markers."""
        nodes = self.cluster.nodes
        for protocol, numbers in ((transactions.NEW, range(4)), (transactions.OLD, range(4, 8))):
            with transactions.Producer(nodes, name, protocol) as producer:
                for number in numbers:
                    producer.write(topic, 0, b"%d" % number)
                    producer.send_offset(group, topic, number)
                    producer.end(commit=number % 2 == 0)
                self.assertEqual(producer.stable_offset(group, topic), numbers[-2])
        with transactions.Producer(nodes, name, transactions.OLD) as producer:
            with self.assertRaises(transactions.Refused) as refusal:
                producer.write(topic, 0, b"unknown to the coordinator", add=False)
            self.assertEqual(refusal.exception.code, transactions.TRANSACTION_ABORTABLE)
        self.assertEqual([int(key) for key, _ in transactions.read_committed(nodes, topic)], [0, 2, 4, 6])

    def each_leads_and_is_killed(self, cluster):
        for node in cluster.nodes:
            for name in (*CODECS, "orders"):
                cluster.create_led_by(node, f"{name}-{node.node_id}")
        writers = []
        for node in cluster.nodes:
            topic = f"orders-{node.node_id}"
            self.assertIs(cluster.leader(topic), node)
            writers.append(Writer(cluster, topic, pause=effort(0.05, 0)).start())
            self.write(node)
            node.kill()
            killed = time.monotonic()
            seconds = writers[-1].wait_for_next(killed)
            self.write(node)
            node.start()
            cluster.wait_all_in_sync()
            writers[-1].stop()
            print(
                f"{node.kind}, killed as a leader: the next record after {seconds:.1f} s, "
                f"in sync again after {time.monotonic() - killed:.1f} s",
                file=sys.stderr,
                flush=True,
            )
        for writer in writers:
            writer.check()
        for node in cluster.nodes:
            self.assert_equal_replicas(f"orders-{node.node_id}", "none")
            for codec in CODECS:
                topic = f"{codec}-{node.node_id}"
                self.assert_equal_replicas(topic, codec)
                read = client("librdkafka").consume(cluster.bootstrap, topic, 2 * COUNT, self.folder / "read")
                self.assertIsNone(records.first_difference(2 * self.written, read), topic)

    def assert_equal_replicas(self, topic, codec):
        log, *others = [self.cluster.log_bytes(node, topic) for node in self.cluster.nodes]
        epochs, codecs = epochs_and_codecs(log)
        self.assertGreater(len(epochs), 1, f"several have led {topic}")
        self.assertEqual(codecs, {codec}, topic)
        for node, other in zip(self.cluster.nodes[1:], others, strict=True):
            self.assertTrue(
                other == log, f"{topic} has other bytes on {node.kind} than on {self.cluster.nodes[0].kind}"
            )

    def test_under_our_controller(self):
        self.lead_in_turn(system_under_test())

    def test_under_apache_kafkas_controller(self):
        self.lead_in_turn("kafka")


if __name__ == "__main__":
    unittest.main()
