# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The only controller returns to an older copy. The runbook rebuilds the quorum from a broker's log."""

import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import messages, wire
from lib.node import wait_until
from lib.paths import castellan_binary
from lib.quorum import committed_offset, offline_command
from lib.rebuild import PAGE, compare, join_later, longest_log, rebuild, recover_from
from lib.restore import copy_volume, kill_all, named_options, restore, starts, take_snapshot, wait_for_no_ops
from lib.runbook import TOPIC, Records, SeparateRoles, node_id, start
from lib.strays import reassign_and_wait


class Rebuild(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(SeparateRoles())
        self.controller, self.brokers = self.cluster.controllers[0], self.cluster.brokers
        self.records = Records(self.brokers, min_isr=1)
        self.records.write(5)

    def restore_controller(self):
        """It runs until it has fenced all brokers, in an epoch of its own."""
        self.cluster.create("last")
        wait_for_no_ops(self.controller)
        end = committed_offset(self.controller)
        for broker in self.brokers:
            if broker.running():
                wait_until(lambda broker=broker: committed_offset(broker) >= end, 30, "it has all changes as committed")
        kill_all(self.brokers)
        restore([self.controller])
        fenced = self.controller.log_text().count("is fenced")
        self.controller.start()
        self.cluster.wait_for_log("is fenced", fenced + 3)

    def metadata_of(self, node):
        return b"".join(path.read_bytes() for path in node.data.glob("__cluster_metadata-0/*.log"))

    def assert_rebuild_serves_all(self):
        rebuild(self.controller, self.cluster.nodes())
        start(*self.brokers)
        self.records.assert_all_served()
        self.assertEqual([path for broker in self.brokers for path in broker.data.glob(f"{TOPIC}-*-stray")], [])

    def assert_drop_is_refused(self, broker):
        self.assertFalse(starts(broker))
        self.assertRegex(broker.log_tail(5), "recover --config FILE --from DIR.*drop-metadata")
        for options in (named_options(broker), []):
            refused = offline_command(broker, "drop-metadata", "--yes", *options)
            self.assertEqual(refused.returncode, 1, refused.stdout)
            self.assertIn("recover --config FILE --from DIR", refused.stderr)
        self.assertEqual(list(broker.data.glob("__cluster_metadata-0/dropped-*")), [])

    def write_with_new_producers(self):
        leader, values = self.records.leader(), self.records.values[0]
        for _ in range(3):
            value = b"idempotent-%d" % len(values)
            batch = wire.record_batch([(None, value)], *leader.producer_id(), base_sequence=0)
            self.assertEqual(leader.produce(TOPIC, 0, batch), len(values))
            values.append(value)

    def set_retention(self, milliseconds):
        values = {"HOST:PORT": self.cluster.bootstrap_controllers, "retention.ms=-1": f"retention.ms={milliseconds}"}
        PAGE.run("retention.ms=-1", values)

    def reassign(self, broker):
        topics = [{"Name": TOPIC, "Partitions": [{"PartitionIndex": 0, "Replicas": [node_id(broker)]}]}]
        with broker.connect(timeout=30) as connection:
            messages.ask(connection, "AlterPartitionReassignments", 0, Topics=topics, TimeoutMs=20000)
        wait_until(lambda: self.records.state(0)[1] == [node_id(broker)], 30, "it is reassigned")

    def test_a_lost_reassignment_is_kept_with_the_only_copy_of_its_partition(self):
        first, second, _ = self.brokers
        self.reassign(first)
        copy_volume(self.controller)
        self.reassign(second)
        self.records.write(5)
        self.restore_controller()
        self.assert_drop_is_refused(first)
        self.controller.kill()
        recover_from(self.controller, self.controller.data)
        self.controller.start()
        self.assert_drop_is_refused(first)
        rebuild(self.controller, self.cluster.nodes())
        start(*self.brokers)
        self.assertIs(self.records.leader(), second)
        self.assertEqual(self.records.read(0), self.records.values[0])

    def test_new_producers_are_stored_after_a_rebuild(self):
        copy_volume(self.controller)
        self.write_with_new_producers()
        self.restore_controller()
        self.assert_drop_is_refused(self.brokers[0])
        self.assert_rebuild_serves_all()
        self.write_with_new_producers()
        self.records.assert_all_served()

    def test_new_producers_are_stored_after_their_ids_were_given_up(self):
        copy_volume(self.controller)
        self.write_with_new_producers()
        self.restore_controller()
        self.controller.kill()
        self.assertEqual(offline_command(self.controller, "recover", "--yes").returncode, 0)
        self.controller.start()
        for broker in self.brokers:
            self.assertIn("Giving out producer ids below 1000", join_later(broker))
        self.records.wait_for_isr(*self.brokers)
        self.write_with_new_producers()
        self.records.assert_all_served()

    def lose_that_a_follower_has_left_the_isr(self):
        *others, follower = self.brokers
        copy_volume(self.controller)
        follower.stop()
        self.records.wait_for_isr(*others)
        self.records.write(5)
        self.restore_controller()
        self.assert_drop_is_refused(others[0])
        self.controller.kill()

    def assert_follower_waits_for_the_others(self):
        *others, follower = self.brokers
        self.controller.start()
        join_later(follower)
        # No timeout ends this wait.
        self.cluster.wait_for_log(f"waits for broker {node_id(others[0])}: ")
        for broker in others:
            join_later(broker)
        self.records.assert_all_served()
        self.assertEqual([path for broker in self.brokers for path in broker.data.glob(f"{TOPIC}-*-stray")], [])

    def test_a_replica_that_has_left_the_isr_is_not_elected_after_a_rebuild(self):
        self.lose_that_a_follower_has_left_the_isr()
        recover_from(self.controller, longest_log(compare(self.controller, self.brokers)))
        self.assert_follower_waits_for_the_others()

    def test_a_replica_that_has_left_the_isr_is_not_elected_by_an_outdated_log(self):
        self.lose_that_a_follower_has_left_the_isr()
        recover_from(self.controller, self.controller.data)
        self.assert_follower_waits_for_the_others()

    def test_a_partition_whose_replicas_all_give_up_a_leader_epoch_waits_for_an_adopted_stray(self):
        copy_volume(self.controller)
        self.records.leader().restart()
        self.records.write(5)
        self.records.assert_all_served()
        self.restore_controller()
        self.controller.kill()
        recover_from(self.controller, self.controller.data)
        self.controller.start()
        for broker in self.brokers:
            self.assertIn(f"{TOPIC}-0\n", join_later(broker))

        def waiting():
            return next((broker for broker in self.brokers if "storage adopt" in broker.log_text()), None)

        self.adopt_stray(wait_until(waiting, 60, self.records.logs))
        self.records.assert_all_served()

    def test_an_adopted_stray_of_lost_leader_epochs_is_truncated_by_a_later_leader(self):
        first, second, stale = self.brokers
        copy_volume(self.controller)
        stale.stop()
        for broker in (first, second):
            broker.restart()
            self.records.wait_for_isr(first, second)
        self.records.write(5)
        del self.records.values[0][5:]
        kill_all(self.cluster.nodes())
        restore([self.controller])
        recover_from(self.controller, self.controller.data)
        self.controller.start()
        for broker in self.brokers:
            join_later(broker)
        self.records.wait_for_isr(*self.brokers)
        self.records.write(10)
        self.adopt_stray(first)
        self.records.wait_for_isr(*self.brokers)
        for broker in (second, stale):
            broker.stop()
        wait_until(lambda: self.records.read(0) == self.records.values[0], 60, self.records.logs)

    def test_an_adopted_stray_keeps_the_records_of_a_reassignment_that_is_given_up(self):
        removed, stayed, added = self.brokers
        reassign_and_wait(self.records, removed, stayed)
        copy_volume(self.controller)
        reassign_and_wait(self.records, stayed, added)
        self.records.write(1)
        kill_all(self.cluster.nodes())
        restore([self.controller])
        recover_from(self.controller, self.controller.data)
        self.controller.start()
        while not any(stayed.data.glob(f"{TOPIC}-0.*-stray")):
            self.assertFalse(starts(stayed))
            options = ("drop-metadata", "--yes", *named_options(stayed))
            self.assertIn("may lack a reassignment", offline_command(stayed, *options).stderr)
            self.assertEqual(offline_command(stayed, *options, "--give-up-changes").returncode, 0)
        self.adopt_stray(stayed)
        for broker in (removed, added):
            join_later(broker)
        self.records.wait_for_isr(removed, stayed)
        self.assertEqual(self.records.read(0), self.records.values[0])

    def adopt_stray(self, broker):
        if broker.running():
            broker.stop()
        (stray,) = broker.data.glob(f"{TOPIC}-0.*-stray")
        command = [castellan_binary(), "storage", "adopt", "--config", broker.write_properties(), stray]
        subprocess.run(command, check=True, capture_output=True, timeout=60)
        broker.start()

    def lose_a_longer_retention(self):
        self.set_retention(1)
        copy_volume(self.controller)
        self.set_retention(-1)
        self.restore_controller()
        for broker in self.brokers:
            broker.properties["log.retention.check.interval.ms"] = "50"

    def test_a_lost_retention_is_kept_by_a_rebuild(self):
        self.lose_a_longer_retention()
        self.assert_rebuild_serves_all()

    def test_a_lost_retention_is_shown_and_repeated_before_the_brokers_start(self):
        self.lose_a_longer_retention()
        self.assertFalse(starts(self.brokers[0]))
        self.assertIn(f"retention.ms=-1 of {TOPIC}", self.brokers[0].log_tail(5))
        shown = offline_command(self.brokers[0], "drop-metadata", "--dry-run", *named_options(self.brokers[0]))
        self.assertIn(f"Setting retention.ms of topic {TOPIC} to -1 (was 1)", shown.stdout)
        self.set_retention(-1)
        for broker in self.brokers:
            join_later(broker)
        self.records.assert_all_served()

    def test_a_controller_that_was_copied_before_its_broker_stopped_loses_nothing(self):
        leader = self.records.leader()
        self.controller.stop()
        shutil.copytree(self.controller.data, self.controller.folder / "backup")
        self.controller.start()
        leader.stop()
        kill_all(self.brokers)
        restore([self.controller])
        self.controller.start()
        self.assert_drop_is_refused(leader)
        self.assert_rebuild_serves_all()

    def test_a_log_that_lacks_only_no_ops_has_all_changes(self):
        take_snapshot(self.controller)
        wait_for_no_ops(self.brokers[0])
        kill_all(self.brokers)
        restore([self.controller])
        compared = compare(self.controller, self.brokers[:1])
        self.assertIn(f"{self.controller.data} has all changes of the longest log", compared)
        self.assertTrue(longest_log(compared).endswith("node-101"), compared)

    def test_a_controller_with_an_empty_volume_takes_a_brokers_log(self):
        kill_all(self.cluster.nodes())
        shutil.rmtree(self.controller.data)
        self.controller.format()
        self.controller.start()
        wait_until(lambda: b"metadata.version" in self.metadata_of(self.controller), 30, "it begins a new log")
        self.assert_rebuild_serves_all()

    def test_changes_of_both_logs_are_listed_and_given_up_only_on_request(self):
        copy_volume(self.controller)
        self.restore_controller()
        self.set_retention(12345678)
        self.controller.kill()
        compared = compare(self.controller, self.brokers[:1])
        for words in ("Creating topic last", f"retention.ms of topic {TOPIC} to 12345678", "No log has all changes"):
            self.assertIn(words, compared)
        source = ["--from", self.brokers[0].data, "--yes"]
        refused = offline_command(self.controller, "recover", *source)
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, "(?s)to 12345678.*--give-up-changes")
        self.assertIn("to 12345678", offline_command(self.controller, "recover", *source, "--give-up-changes").stdout)
        start(*self.cluster.nodes())
        self.records.assert_all_served()
        self.assertIn("last", self.cluster.topics())


if __name__ == "__main__":
    unittest.main()
