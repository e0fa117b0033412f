# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Each wait for a leader in doc/internals/waits.md: the doctor names the command, and the command ends the wait."""

import os
import shutil
import subprocess
import unittest

from lib.paths import castellan_binary
from lib.runbook import TOPIC, Records, Runbook, SeparateRoles, start

OFFLINE = Runbook("offline-partitions")


class PartitionWaits(unittest.TestCase):
    def setUp(self):
        """All three brokers have crashed without syncs, and the first one led last."""
        self.cluster = self.enterContext(SeparateRoles({"castellan.log.sync.enable": "false"}))
        self.first, self.second, self.third = self.cluster.brokers
        self.records = Records(self.cluster.brokers, min_isr=1)
        self.records.write(3)
        self.segment = self.first.data / f"{TOPIC}-0" / f"{0:020}.log"
        self.size_of_three_records = self.segment.stat().st_size
        self.records.write(2)
        for broker in (self.third, self.second, self.first):
            self.cluster.kill(broker)

    def force_election(self, broker):
        self.assertEqual(self.records.state(0)[0], -1)
        command = [castellan_binary(), "doctor", "--bootstrap-server", broker.bootstrap]
        doctor = subprocess.run(command, capture_output=True, text=True, timeout=60)
        self.assertEqual(doctor.returncode, 1, doctor.stdout)
        self.assertIn("kafka-leader-election.sh --election-type unclean", " ".join(doctor.stdout.split()))
        OFFLINE.run("--topic orders", {"HOST:PORT": broker.bootstrap})
        self.records.assert_all_served()

    def test_a_forced_election_ends_the_wait_for_an_eligible_replica(self):
        start(self.second, self.third)
        self.force_election(self.second)

    def test_a_forced_election_ends_the_wait_for_the_last_leader(self):
        self.first.start()  # It leaves the ELR.
        self.cluster.kill(self.first)
        self.cluster.controllers[0].restart()  # It forgets that report.
        start(self.second, self.third)
        self.cluster.wait_for_log("orders-0 waits for broker 101:")
        self.force_election(self.second)

    def test_a_forced_election_ends_the_wait_beside_a_last_leader_without_its_folder(self):
        shutil.rmtree(self.segment.parent)
        start(self.first, self.second)
        self.cluster.wait_for_log("orders-0 waits for broker 103:")
        self.force_election(self.second)

    def test_a_forced_election_ends_the_wait_for_a_better_log(self):
        os.truncate(self.segment, self.size_of_three_records)  # as a power failure does
        self.second.start()
        self.second.stop()
        self.first.start()
        self.cluster.wait_for_log("orders-0 waits for broker 102:")
        del self.records.values[0][3:]
        self.force_election(self.first)


if __name__ == "__main__":
    unittest.main()
