# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Apache Kafka 4.0.0 starts on the directories of a node that was downgraded from 4.4, and serves what remained."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from lib.levels import AUTHORIZED, acl_hosts_and_users, add_acls_and_user, features, finalized
from lib.messages import ask
from lib.node import Node, wait_until


def commit(node, offset):
    topics = [{"Name": "kept", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": offset}]}]
    with node.connect() as connection:
        ask(connection, "FindCoordinator", 4, KeyType=0, CoordinatorKeys=["readers"])
        response = ask(connection, "OffsetCommit", 8, GroupId="readers", Topics=topics)
    return response["Topics"][0]["Partitions"][0]["ErrorCode"] == 0


def committed(node):
    with node.connect() as connection:
        topics = [{"Name": "kept", "PartitionIndexes": [0]}]
        response = ask(connection, "OffsetFetch", 7, GroupId="readers", Topics=topics)
    return [partition["CommittedOffset"] for topic in response["Topics"] for partition in topic["Partitions"]]


class Downgrade(unittest.TestCase):
    def assert_serves(self, node, values):
        self.assertEqual(acl_hosts_and_users(node), (["*"], ["carol"]))
        wait_until(lambda: committed(node) == [1], 60, "the committed offset")
        node.produce("kept", 0, wire.record_batch([(None, values[-1])]))
        with node.connect() as connection:
            self.assertEqual([value for _, _, value in connection.read_all("kept", 0)], values)

    def test_apache_kafka_4_0_serves_what_remained_and_hands_it_back(self):
        with Node("castellan", AUTHORIZED) as node:
            node.create_topic("kept")
            node.produce("kept", 0, wire.record_batch([(None, b"4.4")]))
            wait_until(lambda: commit(node, 1), 30, "an offset is committed")
            add_acls_and_user(node, "kept")
            self.assertIn("10.1.0.0/16", features(node, "downgrade", "--release-version", "4.0", "--unsafe"))

            node.restart("kafka-4.0.0")
            self.assertEqual(finalized(node)["metadata.version"], 25)
            self.assert_serves(node, [b"4.4", b"4.0"])
            node.create_topic("later")
            self.assertNotRegex(node.log_text(), r"Encountered .*fault|UnwritableMetadata")

            node.restart("castellan")
            features(node, "upgrade", "--release-version", "4.4")
            self.assert_serves(node, [b"4.4", b"4.0", b"back"])

    def test_apache_kafka_4_0_starts_although_the_bootstrap_checkpoint_had_a_higher_level(self):
        with Node("castellan", start=False) as node:
            node.format()
            # Apache Kafka up to 4.2 writes the bootstrap records to this file.
            bootstrap = next((node.data / "__cluster_metadata-0").glob("*.checkpoint"))
            shutil.copy(bootstrap, node.data / "bootstrap.checkpoint")
            node.start()
            features(node, "downgrade", "--release-version", "4.0", "--unsafe")
            node.restart("kafka-4.0.0")
            self.assertEqual(finalized(node)["metadata.version"], 25)


if __name__ == "__main__":
    unittest.main()
