# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A real Prometheus evaluates the alert rules while a node breaks. promtool checks how long each alert waits."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from lib.node import Node, wait_until
from lib.paths import ROOT
from lib.prometheus import Prometheus, program
from lib.watching import watched

KAFKA_STORAGE_ERROR = 56
# These depend on the machine that runs the test.
OF_THE_MACHINE = {"CastellanDiskFilling", "CastellanEventLoopStalled", "CastellanEventLoopSaturated"}


class Alerts(unittest.TestCase):
    def wait_for_alerts(self, *names):
        wanted = {f"Castellan{name}" for name in names}
        wait_until(lambda: self.prometheus.alerts() - OF_THE_MACHINE == wanted, 60, self.prometheus.alerts, 0.2)

    def test_a_replica_that_cannot_be_opened_and_targets_that_disappear(self):
        program("prometheus")
        node = self.enterContext(watched(Node("castellan", start=False)))
        node.format()
        node.start()
        self.prometheus = self.enterContext(Prometheus({}, (ROOT / "packaging/monitoring/alerts.yml").read_text()))
        self.wait_for_alerts("NoMetrics")
        self.prometheus.set_targets({node.http_port: {}})
        self.wait_for_alerts()

        folder = Path(node.properties["log.dirs"], "orders-0")
        folder.mkdir()
        (folder / "notes.txt").touch()
        batch = wire.record_batch([(None, b"v")])
        with node.connect() as client:
            client.create_topic("orders", 1)
            self.wait_for_alerts("OfflineReplicas", "MetadataApplyErrors")
            self.assertEqual(client.produce("orders", 0, batch)[0], KAFKA_STORAGE_ERROR)
        self.assertIn("orders-0 is offline", node.log_text())

        node.stop()
        self.wait_for_alerts("NodeDown", "MetadataApplyErrors")
        self.prometheus.set_targets({})
        self.wait_for_alerts("MetadataApplyErrors", "ClusterMissing")


if __name__ == "__main__":
    unittest.main()
