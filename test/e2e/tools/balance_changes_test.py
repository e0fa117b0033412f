# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan balance` when the metadata that it has read is outdated, or is about to change."""

import shutil
import signal
import subprocess
import unittest

from lib import wire
from lib.balancing import BalanceCase
from lib.messages import ask
from lib.node import wait_until


class ChangingCase(BalanceCase):
    def create(self, replicas):
        self.assertEqual(self.admin.create_topic("u", replicas=[replicas]), 0)
        self.brokers[replicas[0]].produce("u", 0, wire.record_batch([(None, b"kept")]))

    def reassign(self, topic, replicas):
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}]
        ask(self.admin, "AlterPartitionReassignments", 0, TimeoutMs=30_000, Topics=topics)

    def state(self, topic):
        """The leader, the replicas and the ISR of its first partition."""
        return self.admin.replicas([topic])[topic].get(0, (-1, [], []))

    def begin(self, words):
        command = self.command(f"{words} --timeout 60")
        tool = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(tool.kill)
        return tool


class SilentBroker(ChangingCase):
    """A paused broker looks like one that has lost power. It stays in the ISR until the test ends."""

    properties = {"broker.session.timeout.ms": "300000"}  # noqa: RUF012

    def command(self, words):
        path = self.first.folder / "client.properties"
        path.write_text("request.timeout.ms=5000\n")
        return [*super().command(words), "--command-config", str(path)]

    def test_a_lower_replication_factor_keeps_the_replica_that_runs(self):
        self.create([14, 13])
        self.brokers[14].pause()
        self.balance("replication-factor --topics u --to 1")
        self.assertEqual(self.state("u"), (13, [13], [13]))
        self.assertEqual(self.brokers[13].produce("u", 0, wire.record_batch([(None, b"next")])), 1)

    def test_a_cancellation_keeps_the_only_copy_that_runs(self):
        self.create([14])
        self.brokers[12].stop()
        self.reassign("u", [14, 13, 12])
        wait_until(lambda: 13 in self.state("u")[2], 60, "the new replica is in sync")
        self.brokers[14].pause()
        self.balance("cancel", 2, "u-0: The reassignment continues")
        self.assertIn(13, self.state("u")[2])

    def test_a_cancellation_keeps_a_partial_copy_of_it(self):
        self.create_large("one", [14])
        self.begin_slowly("drain --brokers 14").kill()
        self.brokers[14].pause()
        self.balance("cancel", 2, "one-0: The reassignment continues")

    def test_it_is_not_elected_at_the_end_of_a_command(self):
        self.create([13, 14])
        self.reassign("u", [14, 13])
        wait_until(lambda: self.state("u")[:2] == (13, [14, 13]), 30, "broker 14 is only preferred")
        self.brokers[14].pause()
        self.balance("replication-factor --topics t --to 2")
        self.assertEqual(self.state("u")[0], 13)

    def create_during_drain(self):
        """Returns false if the cordon came first."""
        # The command reads the disks before and after the metadata, in the order of the ids, and names a silent broker.
        self.brokers[14].pause()
        tool = self.begin("drain --brokers 13")
        self.wait_for_line(tool, "broker 14")
        self.brokers[12].pause()
        self.wait_for_line(tool, "broker 12")
        is_created = self.admin.create_topic("u", replicas=[[13]]) == 0
        for id in (12, 14):
            self.brokers[id].process.send_signal(signal.SIGCONT)
        self.assertEqual(tool.wait(60), 0)
        self.balance("undrain --brokers 13")
        return is_created

    def test_a_drain_moves_a_topic_that_is_created_between_its_plan_and_its_cordon(self):
        self.assertTrue(any(self.create_during_drain() for _ in range(5)))
        self.assertIn(self.state("u")[1], ([11], [12], [14]))


class MissingReplica(ChangingCase):
    # The scrub would find the missing files at a time that the tests do not control.
    properties = {"castellan.log.scrub.bytes.per.second": "0"}  # noqa: RUF012

    def test_a_lower_replication_factor_removes_the_replica_that_lacks_a_segment(self):
        self.create_large("one", [13, 14], **{"segment.bytes": "4000000"})
        min(self.brokers[13].data.glob("one-0/*.log")).unlink()
        self.balance("replication-factor --topics one --to 1")
        self.assertEqual(self.placement("one"), [[14]])

    def test_an_unconfirmed_replica_that_still_serves_is_not_safe_to_stop_and_is_drained(self):
        self.create([14])
        (self.brokers[14].data / "meta.properties").unlink()
        self.balance("can-stop --brokers 14", 2, "u-0: The partition needs all of its replicas")
        self.balance("drain --brokers 14")
        self.assertEqual(self.brokers[13].produce("u", 0, wire.record_batch([(None, b"next")])), 1)

    def test_a_stop_is_not_safe_if_the_next_leader_is_unconfirmed(self):
        self.create([14, 13, 12])
        self.assertEqual(self.admin.set_configs(2, "u", {"min.insync.replicas": "1"}), 0)
        (self.brokers[13].data / "meta.properties").unlink()
        self.balance("can-stop --brokers 14", 2, "u-0: The partition needs its replica on broker 13")
        self.balance("can-stop --brokers 13")

    def test_a_drain_fails_if_its_new_replica_is_missing(self):
        self.create_large("one", [14])
        self.begin_slowly("drain --brokers 14").kill()
        wait_until((self.brokers[13].data / "one-0").exists, 60, "the copy begins")
        (self.brokers[13].data / "meta.properties").unlink()
        self.balance("drain --brokers 14", 2, "one-0 on broker 13: The new replica is offline")

    def test_a_replica_whose_folder_was_removed_does_not_make_a_stop_safe(self):
        self.balance("can-stop --brokers 11")
        shutil.rmtree(self.brokers[12].data / "t-0")
        self.balance("can-stop --brokers 11", 2, "t-0: Fewer in-sync replicas")

    def test_an_only_replica_that_is_offline_is_reported_and_not_awaited(self):
        self.assertEqual(self.admin.create_topic("u", replicas=[[14]]), 0)
        broker = self.brokers[14]
        broker.produce("u", 0, wire.record_batch([(None, b"kept")]))
        broker.stop()
        (segment,) = broker.data.glob("u-0/*.log")
        segment.unlink()
        segment.symlink_to(segment)  # not even root can open it
        broker.start()
        self.balance("status", 2, "u-0: The partition has no leader")
        self.balance("drain --brokers 14 --timeout 30", 2, "u-0: A partition without a leader cannot be copied")


class OtherOperator(ChangingCase):
    def test_each_broker_is_checked_again_before_its_turn_to_stop(self):
        tool = self.begin("decommission --brokers 13,14")
        self.wait_for_line(tool, "Broker 13 has no replicas. Stop it now.")
        self.balance("undrain --brokers 14")
        self.assertEqual(self.admin.create_topic("u", replicas=[[14]]), 0)
        self.brokers[13].stop()
        self.wait_for_line(tool, "Broker 14 has no replicas. Stop it now.")
        self.assertNotIn(14, self.state("u")[1])
        self.brokers[14].stop()
        self.assertEqual(tool.wait(60), 0)

    def test_a_broker_that_a_running_move_will_need_is_not_safe_to_stop(self):
        self.create_large("one", [14])
        self.begin_slowly("drain --brokers 14")
        self.balance("can-stop --brokers 13", 2, "one-0: A running reassignment")
        self.balance("can-stop --brokers 13 --exclude-topics one")
        self.balance("can-stop --brokers 12")

    def test_a_stray_folder_is_named_before_its_broker_is_to_stop(self):
        stray = self.brokers[14].data / f"old-0.{'a' * 32}-stray"
        stray.mkdir()
        tool = self.begin("decommission --brokers 14")
        self.wait_for_line(tool, f"{stray.name}: The stray folder")
        self.wait_for_line(tool, "Stop it now")

    def test_a_command_and_the_status_say_why_a_reassignment_is_stuck(self):
        self.create_large("one", [14])
        tool = self.begin_slowly("drain --brokers 14 --timeout 90")
        self.brokers[14].stop()
        line = "one-0: The reassignment is stuck, because the partition has no leader"
        self.wait_for_line(tool, line)
        self.balance("status", 2, line)

    def test_the_progress_line_has_no_estimate_for_the_moves_of_others(self):
        self.create_large("one", [14])
        self.begin_slowly("replication-factor --topics one --to 2")
        lines = self.begin("drain --brokers 14").stdout
        self.assertEqual(next(line for line in lines if line.startswith("Moves: ")), "Moves: 1 running, 0 waiting.\n")


if __name__ == "__main__":
    unittest.main()
