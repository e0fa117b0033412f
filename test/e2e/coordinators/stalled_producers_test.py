# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A librdkafka producer that adds offsets to its transaction and never sends them loses a connection, nobody else."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.node import Node  # noqa: E402
from lib.transactions import OLD, Client, Producer  # noqa: E402


class StalledProducers(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node("castellan"))
        self.node.create_topic("t")
        self.enterContext(Client([self.node])).stable_offset("group", "t")

    def connect_as(self, software):
        connection = self.enterContext(self.node.connect(timeout=30))
        ask(connection, "ApiVersions", 3, ClientSoftwareName=software, ClientSoftwareVersion="2.16.0")
        return connection

    def add_offsets(self, name, software):
        producer, connection = self.enterContext(Producer([self.node], name, OLD)), self.connect_as(software)
        self.assertEqual(ask(connection, "AddOffsetsToTxn", 3, **producer.identity, GroupId="group")["ErrorCode"], 0)
        return producer, connection

    def expect_closed_alone(self, closed, others):
        with self.assertRaises(wire.Closed):
            closed.receive_exactly(1)
        for connection in others:
            self.assertEqual(connection.list_offset("t", 0), (0, 0))

    def test_only_its_own_connection_is_closed(self):
        healthy, of_healthy = self.add_offsets("healthy", "librdkafka")
        healthy.send_offset("group", "t", 7)
        idle = self.connect_as("librdkafka")
        _, of_other_client = self.add_offsets("other", "apache-kafka-java")
        _, of_stalled = self.add_offsets("stalled", "librdkafka")
        self.expect_closed_alone(of_stalled, [of_healthy, idle, of_other_client])
        healthy.end(commit=True)
        self.assertEqual(healthy.stable_offset("group", "t"), 7)

    def test_after_a_restart_a_connection_without_requests_is_closed(self):
        self.add_offsets("stalled", "librdkafka")
        self.node.kill()
        self.node.start()
        other_client, idle = self.connect_as("apache-kafka-java"), self.connect_as("librdkafka")
        idle.metadata()
        self.expect_closed_alone(self.connect_as("librdkafka"), [other_client, idle])


if __name__ == "__main__":
    unittest.main()
