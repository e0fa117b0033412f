# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The runbook truncated-records.md for a stray that has returned, and so has lost its high watermark."""

import re
import unittest

from lib.node import wait_until
from lib.previous_release import previous_binary
from lib.runbook import TOPIC, Records, Runbook, SeparateRoles

OFFLINE = Runbook("offline-partitions")
TRUNCATED = Runbook("truncated-records")
TOPIC_RESOURCE = 2


class TruncatedStray(unittest.TestCase):
    def elect(self, broker):
        broker.start()
        OFFLINE.run("--topic orders", {"HOST:PORT": broker.bootstrap})
        self.assertIs(self.records.leader(), broker)

    def test_its_records_stay_after_it_has_led_below_the_minimum_isr(self):
        self.truncate_after_a_restart_with(program=None)

    def test_its_records_stay_after_a_rollback_and_an_upgrade(self):
        self.truncate_after_a_restart_with(previous_binary())

    def truncate_after_a_restart_with(self, program):
        cluster = self.enterContext(SeparateRoles())
        first, second, third = cluster.brokers
        self.records = Records(cluster.brokers, min_isr=1)
        self.records.write(4)
        second.stop()
        third.stop()
        self.records.write(4)
        with first.connect() as connection:
            connection.set_configs(TOPIC_RESOURCE, TOPIC, {"min.insync.replicas": "2"})
        first.stop()
        folder = first.data / f"{TOPIC}-0"
        folder.rename(f"{folder}.{'a' * 32}-stray")
        for name in (".castellan_partitions", "replication-offset-checkpoint", "recovery-point-offset-checkpoint"):
            (first.data / name).unlink()

        self.elect(first)
        wait_until(lambda: not (folder / "castellan.records-lost").exists(), 30, first.log_tail)
        first.stop()
        first.program = program
        first.start()
        first.stop()
        first.program = None
        self.elect(second)
        first.start()

        wait_until(lambda: list(folder.glob("*.truncated")), 30, first.log_tail)
        listed = TRUNCATED.run("resend FOLDER", {"FOLDER": folder})
        self.assertEqual(re.findall(rb'value: "(.*)"', listed.encode()), self.records.values[0][4:])
        self.assertIn("offsets 4 to 7 may have been committed here", first.log_text())


if __name__ == "__main__":
    unittest.main()
