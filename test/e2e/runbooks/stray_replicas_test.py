# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/runbooks/stray-replicas.md for replicated partitions, and elections beside strays."""

import shutil
import unittest

from lib import wire
from lib.doctor import format_node
from lib.node import wait_until
from lib.runbook import TOPIC, Records, Runbook, SeparateRoles, start
from lib.strays import (
    EXAMPLE,
    PAGE,
    adopt,
    diagnose,
    reassign,
    reassign_and_wait,
    remove_as_the_doctor_says,
    start_beside_stray,
    strays,
)
from lib.watching import metrics, watched

SEGMENT = f"{0:020}.log"
QUICK_REMOVAL = {"log.segment.delete.delay.ms": "0"}
SHORT_METADATA_LOG = {
    "metadata.log.max.record.bytes.between.snapshots": "3000",
    "internal.metadata.log.segment.bytes": "4096",
    "metadata.max.retention.bytes": "10000",
}


class StrayReplicas(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(SeparateRoles())
        self.first, self.second, self.third = self.cluster.brokers

    def create(self, *replicas, min_isr=1):
        self.records = Records(self.cluster.brokers, min_isr=min_isr)
        self.records.leader()
        reassign_and_wait(self.records, *replicas)
        self.records.write(4)

    def force_election(self, broker):
        Runbook("offline-partitions").run("--election-type unclean --topic", {"HOST:PORT": broker.bootstrap})
        self.assertIs(self.records.leader(), broker)

    def assert_served(self):
        wait_until(lambda: self.records.read(0) == self.records.values[0], 30, self.records.logs)

    def add_disk(self, broker, name="second"):
        disk = broker.folder / name
        broker.properties["log.dirs"] = f"{broker.data},{disk}"
        format_node(broker, "--ignore-formatted")
        return disk

    def test_the_stray_of_a_deleted_topic_is_removed_and_that_of_a_reassignment_waits_for_the_operator(self):
        self.create(self.first, self.second)
        with self.first.connect(timeout=30) as connection:
            self.assertEqual(connection.create_topic("deleted", replicas=[[101, 102]]), 0)
            self.first.produce("deleted", 0, wire.record_batch([(None, b"x")]))
            self.second.stop()
            self.assertEqual(connection.delete_topic("deleted"), 0)
        reassign_and_wait(self.records, self.first, self.third)
        # The shell must not expand the name of a log directory.
        self.second.data = self.second.data.rename(self.second.folder / "it's $(a) *")
        self.second.properties |= QUICK_REMOVAL | {"log.dirs": str(self.second.data)}
        start_beside_stray(watched(self.second))
        wait_until(lambda: not list(self.second.data.glob("deleted-0*")), 30, self.second.log_tail)
        self.assertEqual(metrics(self.second)["castellan_stray_replicas"], 1)

        self.third.stop()
        wait_until(lambda: "replicas outside the ISR" in diagnose(self.second), 30, lambda: diagnose(self.second))
        self.assertNotIn("rm -r", diagnose(self.second))
        self.third.start()
        wait_until(lambda: "have a full ISR" in diagnose(self.second), 30, lambda: diagnose(self.second))
        remove_as_the_doctor_says(self.second)
        self.assertEqual(strays(self.second), [])
        wait_until(lambda: metrics(self.second)["castellan_stray_replicas"] == 0, 30, self.second.log_tail)
        self.assert_served()

    def test_the_records_that_an_unclean_election_has_lost_stay_and_are_produced_again(self):
        controller = self.cluster.controllers[0].restart(properties=SHORT_METADATA_LOG)
        self.create(self.first, self.second)
        self.second.stop()
        self.records.write(4)
        self.cluster.kill(self.first)
        self.second.start()
        self.force_election(self.second)
        election = max(self.cluster.batches(controller))
        for number in range(100):
            self.cluster.create(f"filler-{number}")
        wait_until(lambda: min(self.cluster.batches(controller)) > election, 120, "retention has passed the election")
        controller.restart(properties=dict.fromkeys(SHORT_METADATA_LOG))  # No snapshot covers the reassignment.
        reassign_and_wait(self.records, self.second, self.third)
        self.first.properties |= QUICK_REMOVAL
        stray = start_beside_stray(self.first)
        self.assertEqual(self.records.read(0), self.records.values[0][:4])
        self.assertIn("only copy of records that an unclean election", diagnose(self.first))

        self.assertIn(self.records.values[0][7].decode(), PAGE.run("--print-data-log", {EXAMPLE: stray}))
        backup = {"/backup": self.first.folder}
        PAGE.run("OFFSET", {EXAMPLE: stray, "OFFSET": f"{4:020}", **backup})
        PAGE.run("resend", {"HOST:PORT": self.second.bootstrap, **backup})
        PAGE.run("rm -r", {EXAMPLE: stray})
        self.assert_served()

    def lose_replicas_beside_a_stray(self):
        """Returns the stray of the second broker. Both replicas have lost their records."""
        self.create(self.first, self.second)
        self.second.stop()
        reassign_and_wait(self.records, self.first)
        stray = start_beside_stray(self.second)
        self.cluster.kill(self.first)
        reassign(self.records, self.first, self.second)
        shutil.rmtree(self.first.data)
        self.first.format()
        return stray

    def test_an_adopted_stray_wins_the_comparison(self):
        stray = self.lose_replicas_beside_a_stray()
        wait_until(lambda: "castellan storage adopt" in diagnose(self.second), 30, lambda: diagnose(self.second))
        adopt(self.second, stray)
        self.first.start()
        self.records.wait_for_isr(self.first, self.second)
        self.assert_served()

    def test_an_adopted_stray_keeps_what_a_leader_truncates_also_after_it_has_led_below_the_minimum_isr(self):
        self.create(self.first, self.second)
        self.second.stop()
        self.records.write(4)
        with self.first.connect() as connection:
            connection.set_configs(2, TOPIC, {"min.insync.replicas": "2"})
        self.first.stop()
        folder = self.first.data / f"{TOPIC}-0"
        stray = folder.rename(f"{folder}.{'a' * 32}-stray")
        PAGE.run("storage adopt", {"server.properties": self.first.write_properties(), EXAMPLE: stray})
        self.force_election(self.first.start())
        self.first.restart().stop()
        self.force_election(self.second.start())
        self.first.start()
        wait_until(lambda: list(folder.glob("*.committed.*.truncated")), 30, self.first.log_tail)
        values = {"HOST:PORT": self.second.bootstrap, "TOPIC": TOPIC, "PARTITION": 0, "FOLDER": folder}
        self.records.wait_for_isr(self.first, self.second)
        Runbook("truncated-records").run("resend --bootstrap-server", values)
        self.assert_served()

    def test_an_old_stray_does_not_replace_a_lost_disk_of_the_last_leader(self):
        self.create(self.first, self.second, self.third)
        self.second.stop()
        self.third.stop()
        with self.first.connect() as connection:
            self.assertEqual(connection.produce(TOPIC, 0, wire.record_batch([(None, b"uncommitted")]), acks=1)[0], 0)
        self.first.stop()
        self.force_election(self.second.start())
        self.third.start()
        reassign_and_wait(self.records, self.second, self.third)
        self.records.write(4)
        disk = self.add_disk(self.first)
        self.first.properties["cordoned.log.dirs"] = str(self.first.data)
        stray = start_beside_stray(self.first)
        self.assertIn(b"uncommitted", (stray / SEGMENT).read_bytes())
        reassign_and_wait(self.records, self.first, self.second, self.third)
        self.assertTrue((disk / f"{TOPIC}-0").exists())

        for broker in self.second, self.third, self.first:
            self.cluster.kill(broker)
        shutil.rmtree(disk)
        self.add_disk(self.first)
        start(*self.cluster.brokers)
        self.records.assert_all_served()
        self.assertTrue(stray.exists())

    def test_an_old_stray_beside_a_failed_disk_does_not_delay_the_last_leader(self):
        self.create(self.first, self.second)
        self.second.stop()
        reassign_and_wait(self.records, self.first)
        self.records.write(4)
        disk = self.add_disk(self.second)
        start_beside_stray(self.second)
        self.second.stop()
        reassign(self.records, self.first, self.second)
        (disk / "recovery-point-offset-checkpoint").unlink(missing_ok=True)
        (disk / "recovery-point-offset-checkpoint").mkdir()  # The directory cannot be opened.
        self.second.start()
        self.assertIn(f"{TOPIC}-0 is offline", self.second.log_text())
        self.cluster.kill(self.first)
        self.first.start()
        self.assertIs(self.records.leader(), self.first)
        self.assert_served()


if __name__ == "__main__":
    unittest.main()
