# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The history and the commands for voters, beside Apache Kafka's controllers and brokers."""

import json
import unittest

from lib import kafka_tools
from lib.history_case import HistoryCase
from lib.operating import castellan, history
from lib.quorum import Quorum
from lib.voter_commands import change_voters_under_load


class MixedHistory(HistoryCase):
    def test_apache_kafkas_nodes_and_tools_ignore_the_authors(self):
        self.change_as_several_users(["castellan", "castellan", "kafka"], broker_kind="kafka")
        at = f"-b {self.quorum.broker.bootstrap}"
        self.change("alice", "topics create later")
        self.assertEqual([one["principal"] for one in history(f"topic later {at}")], [None])
        segment = max((self.quorum.controllers[2].data / "__cluster_metadata-0").glob("*.log"))
        self.assertIn(b"User:alice", segment.read_bytes())
        dump = kafka_tools.run("kafka-dump-log", "--cluster-metadata-decoder", "--files", str(segment))
        self.assertIn("REMOVE_TOPIC_RECORD", dump)
        self.assertNotIn("Error", dump)

        nodes = {one["id"]: one for one in json.loads(castellan(f"cluster nodes --json {at}"))}
        self.assertEqual([nodes[each]["program"] for each in (1, 3, 101)], ["Castellan", *["Apache Kafka"] * 2])
        self.assertEqual(nodes[101]["release"], "4.4")
        self.assertIn("runs Apache Kafka", castellan(f"quorum transfer-leadership 1 {at}", 1))


class KafkaControllers(unittest.TestCase):
    def test_voters_change_under_load(self):
        change_voters_under_load(self, self.enterContext(Quorum(["kafka"] * 3, "castellan")))


if __name__ == "__main__":
    unittest.main()
