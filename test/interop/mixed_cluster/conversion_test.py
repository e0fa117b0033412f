# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A cluster of three Apache Kafka nodes becomes one of ours while clients write and read, node by node on the same
directories and with the same properties files, and goes back. Each time one node is killed and not stopped.
Transactions and groups of every protocol go on meanwhile.

CONVERSIONS sets how often it goes there and back."""

import os
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import kafka_tools, maven, wire  # noqa: E402
from lib.clients import client  # noqa: E402
from lib.cluster import Cluster, Writer  # noqa: E402
from lib.effort import effort  # noqa: E402
from lib.live_groups import LONG_SESSIONS, LiveGroups  # noqa: E402
from lib.node import produce_by, wait_until  # noqa: E402
from lib.paths import system_under_test  # noqa: E402
from lib.rounds import Rounds  # noqa: E402
from lib.transaction_checks import Traffic, open_transactions  # noqa: E402

TIMES = int(os.environ.get("CONVERSIONS", 1))
PAUSE = effort(0.1, 0)  # of each writer: Apache Kafka's nodes take all the time that there is for one without
KEYS = 50  # of the compacted topic
OF_THE_MOMENT = ("Leader", "Isr", "Elr", "LastKnownElr", "Epoch")  # what a restart may change
# The brokers' settings are those of a user, but for how often they clean and how long they wait for members.
# Apache Kafka fills its whole buffer with zeros for each cleaning: 128 MiB by default.
OFTEN = {"log.cleaner.backoff.ms": "500", "log.cleaner.dedupe.buffer.size": "4194304"}


def setUpModule():
    maven.libraries()


def lasting(line):
    """A line of what a tool describes, without what is of the moment, its settings in one order."""
    fields = [field.strip() for field in line.split("\t") if field.split(":")[0].strip() not in OF_THE_MOMENT]
    return [sorted(field.split(",")) if field.startswith("Configs:") else field for field in fields]


class Conversion(unittest.TestCase):
    def convert(self, node, kind, kill):
        """The other program on the node's directory, while the clients go on."""
        begun = time.monotonic()
        if kill:
            node.kill()
        else:
            self.assertEqual(node.stop(), 143 if node.kind == "kafka" else 0, node.log_tail())
        node.kind = kind
        node.start()
        self.cluster.wait_all_in_sync()
        for writer in self.writers:
            writer.wait_for_next()
        self.traffic.wait_for_next()
        self.groups.go_on()
        read = len(self.reader.look().records)
        wait_until(lambda: len(self.reader.look().records) > read, 60, "the group goes on")
        end = "killed" if kill else "stopped"
        seconds = time.monotonic() - begun
        print(f"node {node.node_id}, {end}, is {kind}'s after {seconds:.1f} s", file=sys.stderr, flush=True)

    def write(self, topic, partitions=1, key=lambda number: b"%d" % number):
        return [Writer(self.cluster, topic, partition, key, PAUSE).start() for partition in range(partitions)]

    def assert_replicas_equal(self, *topics):
        """Each partition's files hold the same bytes on every node."""
        for topic in topics:
            for partition in self.cluster.ask(lambda c, t=topic: c.replicas([t])[t]):

                def replicas(topic=topic, partition=partition):
                    return [self.cluster.log_bytes(node, topic, partition) for node in self.cluster.nodes]

                # Not every record has acks=all: the last word of a group's coordinator may still be on its way.
                wait_until(lambda r=replicas: len(set(r())) == 1, 30, f"the replicas of {topic}-{partition} are equal")

    def test_a_cluster_becomes_ours_under_load_and_goes_back(self):
        cluster = self.cluster = self.enterContext(Cluster(["kafka"] * 3, OFTEN | LONG_SESSIONS))
        cluster.create("orders", 2)
        cluster.create("settings", 2, retention_ms=123456789, max_message_bytes=2000000)
        cluster.create("exchange")
        cluster.create("ledger", 3)
        cluster.create("held")
        self.groups = LiveGroups(cluster)
        cluster.create("latest", cleanup_policy="compact", segment_ms=2000, min_cleanable_dirty_ratio=0.01)
        self.alter("--entity-type", "clients", "--entity-name", "bulk", "--add-config", "producer_byte_rate=12345678")
        self.alter("--entity-type", "users", "--entity-default", "--add-config", "consumer_byte_rate=87654321")
        self.alter("--entity-type", "brokers", "--entity-default", "--add-config", "log.cleaner.threads=2")
        self.read_and_leave("settings", "finished")
        before = self.picture()
        self.assertIn("metadata.version", before["features"])
        self.assertEqual(before["groups"]["finished"]["settings", "1"], "100")

        orders = self.write("orders", 2)
        latest = self.write("latest", key=lambda number: b"%d" % (number % KEYS))
        self.writers = orders + latest
        rounds = Rounds("librdkafka", cluster.bootstrap, "exchange", "zstd", count=2000, pause=20 * PAUSE).start()
        self.reader = client("franz").member(cluster.bootstrap, "orders", "running")
        self.addCleanup(self.reader.end)
        wait_until(lambda: self.reader.look().records, 60, "the group reads")
        self.traffic = self.enterContext(Traffic(cluster.nodes, "ledger", 3, producers=4, pause=effort(1.5, 0.5)))
        for turn, kind in enumerate((system_under_test(), "kafka") * TIMES):
            with open_transactions(cluster.nodes, "held", f"turn-{turn}"):
                for node in cluster.nodes:
                    self.convert(node, kind, kill=node is cluster.nodes[1])
            self.groups.replace_members(f"turn-{turn}")
            rounds.wait_for_next()
            self.assertEqual(self.picture(), before, f"as all nodes are {kind}'s")

        print(f"transactions: {self.traffic.check()}", file=sys.stderr)
        rounds.stop()
        for writer in self.writers:
            writer.finish()
        print(f"{rounds.check()} records of librdkafka", file=sys.stderr)
        self.check_reader([writer.check() for writer in orders])
        self.check_latest(latest[0])
        cluster.wait_all_in_sync()
        self.assert_replicas_equal("orders", "settings", "exchange", "ledger", "held")
        self.assert_replicas_equal("__consumer_offsets", "__transaction_state", "__share_group_state")

    # -- what can be seen from outside

    def tool(self, name, *arguments):
        return kafka_tools.run(name, "--bootstrap-server", self.cluster.bootstrap, *arguments)

    def alter(self, *arguments):
        self.tool("kafka-configs", "--alter", *arguments)

    def described(self, *entity):
        return sorted(self.tool("kafka-configs", "--describe", *entity).splitlines())

    def committed(self, group):
        """{(topic, partition): offset}"""
        rows = self.tool("kafka-consumer-groups", "--describe", "--group", group).rows()
        return {(row[1], row[2]): row[3] for row in rows if row[0] == group}

    def picture(self):
        """What an administrator can tell of the cluster, and what does not change by itself."""
        topics = self.tool("kafka-topics", "--describe", "--exclude-internal").splitlines()
        features = self.tool("kafka-features", "describe").splitlines()
        return {
            "topics": sorted(map(lasting, topics), key=str),
            "features": {line.split()[1]: line.split("FinalizedVersionLevel:")[1].split()[0] for line in features},
            "clients": self.described("--entity-type", "clients"),
            "users": self.described("--entity-type", "users"),
            "brokers": self.described("--entity-type", "brokers", "--entity-default"),
            "groups": {"finished": self.committed("finished")},
        }

    def read_and_leave(self, topic, group):
        """100 records in each of two partitions; a group reads them, commits and ends."""
        for partition in range(2):
            with self.cluster.leader(topic, partition).connect() as connection:
                produce_by(connection, topic, partition, wire.record_batch([(b"%d" % i, b"value") for i in range(100)]))
        member = client("librdkafka").member(self.cluster.bootstrap, topic, group)
        try:
            wait_until(lambda: len(member.look().records) == 200, 60, "all is read")
            member.leave()
        finally:
            member.end()

    def check_reader(self, counts):
        """The group has read each record of each partition, and its last commits are there."""
        everything = {(partition, offset) for partition, count in enumerate(counts) for offset in range(count)}

        def left():
            return everything - {(partition, offset) for partition, offset, _ in self.reader.look().records}

        wait_until(lambda: not left(), 60, lambda: f"{len(left())} records are not read, the first is {min(left())}")
        self.reader.leave()
        again = len(self.reader.records) - len(everything)
        print(f"{len(everything)} records read by the group, {again} of them twice", file=sys.stderr)
        wanted = {("orders", str(partition)): str(count) for partition, count in enumerate(counts)}
        self.assertEqual(self.committed("running"), wanted)

    def check_latest(self, writer):
        """Every replica of the compacted partition has been compacted, and has the newest record of each key."""
        newest = {b"%d" % (number % KEYS): (offset, b"%d" % number) for number, offset, _ in writer.acknowledged}
        for node in self.cluster.nodes:
            found = wire.read_batches(self.cluster.log_bytes(node, "latest"))
            self.assertEqual({key: (offset, value) for offset, key, value in found}, newest, f"on node {node.node_id}")
            self.assertLess(len(found), len(writer.acknowledged), f"node {node.node_id} has compacted")


if __name__ == "__main__":
    unittest.main()
