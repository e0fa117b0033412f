# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Clients push their metrics while a subscription asks for them (KIP-714)."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.clients import client  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.watching import metrics, watched  # noqa: E402

CLIENT_METRICS = 16
TELEMETRY_APIS = {71, 72}


class ClientMetrics(unittest.TestCase):
    def pushes(self, name, software):
        node = self.enterContext(watched(Node(start=False)))
        node.format()
        node.start()
        node.create_topic("t")

        def count(what):
            return metrics(node)[f"kafka_server_client_metrics_{what}"]

        match = f"client_software_name={software},client_source_port=[1-9][0-9]+"
        subscription = {"metrics": "*", "interval.ms": "200", "match": match}
        with node.connect() as admin:
            self.assertFalse(TELEMETRY_APIS & admin.api_versions().keys())
            self.assertEqual(admin.set_configs(CLIENT_METRICS, "all", subscription), 0)
            self.assertLessEqual(TELEMETRY_APIS, admin.api_versions().keys())
        node.restart()
        member = client(name).member(node.bootstrap, "t", "g")
        self.addCleanup(member.end)
        wait_until(lambda: count("plugin_export_total") >= 3, 90, "three pushes")
        self.assertEqual((count("instance_count"), count("plugin_error_total")), (1, 0))
        member.leave()
        wait_until(lambda: count("instance_count") == 0, 30, "the instance is forgotten")
        with node.connect() as admin:
            self.assertEqual(admin.set_configs(CLIENT_METRICS, "all", dict.fromkeys(subscription)), 0)
            self.assertFalse(TELEMETRY_APIS & admin.api_versions().keys())

    def test_of_java(self):
        self.pushes("java", "apache-kafka-java")

    def test_of_librdkafka(self):
        self.pushes("confluent", "confluent-.*")


if __name__ == "__main__":
    unittest.main()
