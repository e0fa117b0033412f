# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Clusters of Apache Kafka 3.x move to Castellan and back by doc/operations/migrate.md. An idempotent producer and
transactions with group offsets run throughout."""

import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from interop.mixed_cluster import migration_guide_test as guide
from lib import maven
from lib.cluster import Cluster, Writer
from lib.doctor import doctor
from lib.effort import only_in_full
from lib.transaction_checks import Traffic
from lib.transactions import OLDEST

# Apache Kafka's controller keeps a stopped broker's session, which delays each step.
SHORT_SESSIONS = {"broker.session.timeout.ms": "6000", "broker.heartbeat.interval.ms": "1000"}
RAISED = "segment.bytes=100000 is below the minimum. Castellan uses 1048576"


class OlderMigration(guide.GuideCase):
    def assert_doctor_names_the_old_settings(self, *target):
        findings = json.loads(doctor(*target, "--json", "--timeout-ms", 20000).stdout)["findings"]
        self.assertEqual([finding for finding in findings if finding["severity"] == "error"], [])
        stored = str([finding for finding in findings if finding["check"] == "stored-setting"])
        self.assertIn(f"{RAISED} for these topics: orders", stored)
        return stored

    def replace_all(self, kind, heading):
        for node in self.nodes_in_order():
            self.replace(node, kind, heading)
            self.traffic.wait_for_next()
            with node.wait_ready().connect(timeout=30) as connection:
                self.assertEqual(connection.create_topic(f"by-{kind}-{node.node_id}", replicas=[[1, 2, 3]]), 0)

    def migrate_and_go_back(self, cluster):
        first = cluster.nodes[0]
        kind = first.kind
        self.install(cluster)
        cluster.create("orders", segment_bytes=100000, message_downconversion_enable="false")
        cluster.create("ledger", 3)
        self.writer = Writer(cluster, "orders", pause=0.2).start()
        traffic = Traffic(cluster.nodes, "ledger", 3, producers=2, pause=0.7, protocols=[OLDEST])
        self.traffic = self.enterContext(traffic)
        self.traffic.wait_for_next()
        online = self.assert_doctor_names_the_old_settings("--bootstrap-server", cluster.bootstrap)
        self.assertIn("message.downconversion.enable is unknown", online)
        self.assert_doctor_names_the_old_settings(first.write_properties())
        self.assertEqual(self.findings(first), [""] * 3)
        self.assertIn("metadata.version", self.shell(self.block("Check the cluster", 1), first))

        self.replace_all("castellan", "2. Start Castellan")
        self.shell(self.block("Finish"), first)
        self.assertIn(f"topic orders: {RAISED}", first.log_text())
        self.replace_all(kind, "Going back")

        self.traffic.check()
        self.writer.stop()
        self.writer.check()

    def test_a_static_quorum_of_the_oldest_release(self):
        cluster = self.enterContext(Cluster([f"kafka-{maven.OLDEST_VERSION}"] * 3, SHORT_SESSIONS, start=False))
        voters = ",".join(f"{node.node_id}@127.0.0.1:{node.controller_port}" for node in cluster.nodes)
        for node in cluster.nodes:
            del node.properties["controller.quorum.bootstrap.servers"]
            node.properties["controller.quorum.voters"] = voters
            node.properties["advertised.listeners"] = f"PLAINTEXT://{node.bootstrap}"
            node.initial = []
            node.format()
        for node in cluster.nodes:
            node.start(wait=False)
        for node in cluster.nodes:
            node.wait_ready(120)
        self.migrate_and_go_back(cluster)

    @only_in_full
    def test_a_dynamic_quorum_of_3_9(self):
        self.migrate_and_go_back(self.enterContext(Cluster(["kafka-3.9.1"] * 3, SHORT_SESSIONS)))


if __name__ == "__main__":
    unittest.main()
