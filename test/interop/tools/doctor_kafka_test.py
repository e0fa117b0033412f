# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan doctor` beside a running Apache Kafka node."""

import sys
import shutil
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.doctor import OTHER_CLUSTER_ID, DoctorCase, format_node
from lib.node import CLUSTER_ID, Node
from lib.quorum import Broker


class BesideApacheKafka(DoctorCase):
    def test_its_file_its_cluster_and_a_broker_that_would_join(self):
        settings = {"num.io.threads": "2", "kafka.metrics.reporters": "kafka.metrics.KafkaCSVMetricsReporter"}
        node = self.enterContext(Node("kafka", settings))
        node.create_topic("orders")
        controller = f"127.0.0.1:{node.controller_port}"
        expected = ["ignored-setting", "upgrade"]
        for target in (node, ["--bootstrap-server", node.bootstrap], ["--bootstrap-controller", controller]):
            findings = self.assert_finds(target, "warning ignored-plugin", "CSVMetrics", also=expected)
            self.assertIn("num.io.threads", findings[1]["problem"])

        broker = self.enterContext(Broker("castellan", 7))
        broker.properties["controller.quorum.bootstrap.servers"] = controller
        format_node(broker, cluster_id=OTHER_CLUSTER_ID)
        self.assert_finds(broker, "error cluster-id", CLUSTER_ID)

        shutil.rmtree(broker.data)
        format_node(broker)
        broker.start().stop()
        self.assert_sound(broker)  # It compares the broker's metadata with the log of Apache Kafka's leader.


if __name__ == "__main__":
    unittest.main()
