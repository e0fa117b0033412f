# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The doctor says what an upgrade changes for a broker whose directories release 1.2.0 has written."""

import shutil
import unittest

from lib.doctor import DoctorCase
from lib.marked_archives import MarkedCluster
from lib.node import wait_until

METADATA = "__cluster_metadata-0"


class Upgrade(DoctorCase):
    def setUp(self):
        self.cluster = self.enterContext(MarkedCluster(brokers=3))
        self.cluster.unpack("lost_history")
        self.broker = self.cluster.brokers[0]
        # The archive's topic has chosen one copy. The broker gets the change without starting.
        controller = self.cluster.controller.start()
        with controller.connect_controller() as connection:
            wait_until(lambda: connection.set_configs(2, "t", {"min.insync.replicas": None}) == 0, 30, "a leader")
        controller.stop()
        shutil.rmtree(self.broker.data / METADATA)
        shutil.copytree(controller.data / METADATA, self.broker.data / METADATA)

    def steps(self):
        findings = [each for each in self.findings(self.broker, "--offline") if each["check"] == "upgrade"]
        return "\n".join(f"{each['severity']}: {each['problem']}" for each in findings)

    def test_default_settings(self):
        self.broker.data.chmod(0o755)
        self.broker.properties["castellan.http.address"] = "0.0.0.0:9404"
        steps = self.steps()
        for words in (
            "needs 2 in-sync replicas instead of one in these topics: t",
            "a new topic gets 3 replicas",
            f"closes {self.broker.data} to users",
            "the web page accepts only",
            "written to the disk before it is committed",
            "a producer without idempotence",
        ):
            self.assertIn(words, steps)
        self.assertNotIn("restarts", steps)

    def test_a_chosen_number_of_copies_stays(self):
        self.broker.properties |= {"min.insync.replicas": "1", "default.replication.factor": "1"}
        self.assertNotIn("replicas", self.steps())

    def test_a_minimum_that_was_ignored_can_stop_writes(self):
        self.broker.properties["min.insync.replicas"] = "3"
        self.assertRegex(self.steps(), "warning: .* refuse acks=all while one of their brokers restarts: t")

    def test_stopped_brokers_would_get_replicas_of_new_topics(self):
        self.assertRegex(self.steps(), "warning: .* on these stopped brokers")

    def test_an_upgraded_broker_has_no_steps(self):
        self.cluster.start()
        self.broker.stop()
        self.assertEqual(self.steps(), "")


if __name__ == "__main__":
    unittest.main()
