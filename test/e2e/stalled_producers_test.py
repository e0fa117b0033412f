# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""After a start, a transaction with offsets that stands still costs librdkafka an idle connection, and nobody else."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from lib import wire  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.node import Node  # noqa: E402
from lib.transactions import OLD, Producer  # noqa: E402


class StalledProducers(unittest.TestCase):
    def connect_as(self, node, software):
        connection = self.enterContext(node.connect(timeout=30))
        ask(connection, "ApiVersions", 3, ClientSoftwareName=software, ClientSoftwareVersion="2.16.0")
        return connection

    def test_only_what_may_be_its_connection_to_the_coordinator_is_closed(self):
        node = self.enterContext(Node("castellan"))
        producer = self.enterContext(Producer([node], "id", OLD))
        producer.send_offset("group", node.create_topic("t"), 7)
        node.kill()
        node.start()
        other_client = self.connect_as(node, "apache-kafka-java")
        to_a_leader = self.connect_as(node, "librdkafka")
        to_a_leader.list_offset("t", 0)
        with self.assertRaises(wire.Closed):
            self.connect_as(node, "librdkafka").receive_exactly(1)
        for connection in (other_client, to_a_leader):
            self.assertEqual(connection.list_offset("t", 0), (0, 0))
        producer.end(commit=True)
        self.assertEqual(producer.stable_offset("group", "t"), 7)


if __name__ == "__main__":
    unittest.main()
