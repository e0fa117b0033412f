# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node's directories are handed from one kind of server to the other while it is down, and back.

What one kind wrote the other serves the same: topics with their ids and settings, records, start and end offsets, groups
and what they committed; and what the other adds is there when the first comes back. After a clean stop and after kill -9.
Transactions that one has left open the other ends.
"""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import kafka_tools, maven, records, wire  # noqa: E402
from lib.clients import client  # noqa: E402
from lib.effort import only_in_full  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.paths import system_under_test  # noqa: E402
from lib.transaction_checks import open_transactions  # noqa: E402

COUNT = 15000
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def setUpModule():
    maven.libraries()


class Directories(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="castellan-directories-")))
        self.expected = records.full(COUNT, seed=9)
        (self.folder / "records").write_bytes(self.expected)

    def tool(self, name, *arguments):
        return kafka_tools.run(name, *arguments, "--bootstrap-server", self.node.bootstrap)

    def fill(self):
        """Topics of each codec, one with settings and a moved start, a deleted one, a group that has read."""
        java = client("java")
        for codec in CODECS:
            self.node.create_topic(f"codec-{codec}", segment_bytes=1048576)
            java.produce(self.node.bootstrap, f"codec-{codec}", codec, self.folder / "records")
        self.node.create_topic("settings", 3, retention_ms=123456789, cleanup_policy="compact,delete")
        self.node.create_topic("gone")
        with self.node.connect() as connection:
            self.assertEqual(connection.delete_topic("gone"), 0)
        self.node.create_topic("transacted")
        self.node.create_topic("grouped")
        self.produce_and_read_with_group(200)

    def produce_and_read_with_group(self, count):
        self.node.produce("grouped", 0, wire.record_batch([(b"%d" % i, b"value") for i in range(count)]))
        member = client("java").member(self.node.bootstrap, "grouped", "carried")
        try:
            wait_until(lambda: len(member.look().records) >= count, 60, lambda: f"{len(member.records)} of {count} read")
            member.leave()
        finally:
            member.end()
        self.assertEqual(len(member.records), count, "the group goes on where it was")

    def picture(self):
        """What a client can tell of the node, as text: equal before and after."""
        offsets = [self.tool("kafka-get-offsets", "--time", time) for time in ("latest", "earliest")]
        group = [row[:5] for row in self.tool("kafka-consumer-groups", "--describe", "--group", "carried").rows()]
        transactions = kafka_tools.run("kafka-transactions", "--bootstrap-server", self.node.bootstrap, "list").rows()  # it wants the server in front
        topics = sorted(sorted(line.split(",")) for line in self.tool("kafka-topics", "--describe").splitlines())  # each kind has its own order of settings
        return {"topics": topics, "ends": offsets[0], "starts": offsets[1], "group": group, "transactions": sorted(transactions)}

    def check_records(self):
        for codec in CODECS:
            got = client("librdkafka").consume(self.node.bootstrap, f"codec-{codec}", COUNT, self.folder / "got")
            self.assertIsNone(records.first_difference(self.expected, got), codec)

    def hand_over(self, way, kind, kill):
        with open_transactions([self.node], "transacted", way):
            before = self.picture()
            (self.node.kill if kill else self.node.stop)()
            self.node.restart(kind=kind)
            self.assertEqual(self.picture(), before, f"{'killed' if kill else 'stopped'}, then served by {kind}")

    def there_and_back(self, writer, reader, kill):
        self.node = self.enterContext(Node(kind=writer, properties={"transaction.state.log.num.partitions": "5"}))
        self.fill()
        self.hand_over("there", reader, kill)
        self.check_records()
        # what the second kind adds is there when the first comes back
        self.node.create_topic("added", 2)
        self.node.produce("added", 1, wire.record_batch([(b"k", b"added")]))
        end = self.node.produce("codec-zstd", 0, wire.record_batch([(b"%d" % i, b"more") for i in range(10)]))
        self.assertEqual(end, COUNT)
        self.produce_and_read_with_group(10)
        self.hand_over("back", writer, kill)
        with self.node.connect() as connection:
            self.assertEqual([r[1:] for r in connection.read_all("added", 1)], [(b"k", b"added")])
            self.assertEqual([r[2] for r in connection.read_all("codec-zstd", 0, COUNT)], [b"more"] * 10)
        self.check_records()

    def test_ours_to_apache_kafka_and_back_after_a_clean_stop(self):
        self.there_and_back(system_under_test(), "kafka", kill=False)

    @only_in_full
    def test_ours_to_apache_kafka_and_back_after_kill(self):
        self.there_and_back(system_under_test(), "kafka", kill=True)

    def test_apache_kafkas_to_ours_and_back_after_kill(self):
        self.there_and_back("kafka", system_under_test(), kill=True)


if __name__ == "__main__":
    unittest.main()
