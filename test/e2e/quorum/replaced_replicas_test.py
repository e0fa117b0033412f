# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The controller's copy lacks changes of a partition's leader. Brokers with later copies replace their replicas, and
start while the partition has no leader."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.quorum import offline_command
from lib.restore import copy_volume, named_options, restore, start_together, starts, take_snapshot
from lib.runbook import Records, Runbook, SeparateRoles


class ReplacedReplicas(unittest.TestCase):
    def setUp(self):
        self.quorum = self.enterContext(SeparateRoles())
        self.controller, self.brokers = self.quorum.controllers[0], self.quorum.brokers
        self.records = Records(self.brokers)
        self.records.write(2)

    def change_leader(self, times, brokers):
        for _ in range(times):
            self.records.leader().restart()
            self.records.wait_for_isr(*brokers)

    def follow_named_commands(self, broker):
        for _ in range(5):
            if starts(broker):
                return
            self.assertEqual(offline_command(broker, "drop-metadata", "--yes", *named_options(broker)).returncode, 0)
        self.fail(broker.log_tail())

    def lose_leader_changes(self, brokers):
        take_snapshot(self.controller)
        self.change_leader(6, brokers)
        self.records.write(2)

    def restore_and_fence(self, brokers):
        """Copies these brokers first. Broker 103 is fenced last, and so becomes the last known leader."""
        for broker in brokers:
            copy_volume(broker)
        restore([self.controller, *brokers])
        text = "Broker 103 at epoch"
        fencings = self.controller.log_text().count(text)
        self.controller.start()
        self.quorum.wait_for_log(text, fencings + 1)

    def start_on_new_disk(self, broker):
        shutil.rmtree(broker.data)
        broker.format()
        broker.start()

    def force_election(self):
        broker = next(broker for broker in self.brokers if broker.running())
        Runbook("offline-partitions").run("--election-type unclean --topic", {"HOST:PORT": broker.bootstrap})

    def assert_takes_records(self):
        self.records.assert_all_served()
        self.records.write(2)
        self.records.assert_all_served()
        logs = {(broker.data / "orders-0" / f"{0:020}.log").read_bytes() for broker in self.brokers if broker.running()}
        self.assertEqual(len(logs), 1)

    def start_later_copy_first(self, end):
        """Returns the records of the later copy."""
        *earlier, last = self.brokers
        for broker in earlier:
            copy_volume(broker)
        take_snapshot(self.controller)
        self.change_leader(4, self.brokers)
        self.records.write(8)
        copy_volume(last)
        later_values = list(self.records.values[0])
        del self.records.values[0][2:]
        restore(self.quorum.nodes())
        start_together([self.controller, *earlier])
        self.records.wait_for_isr(*earlier)
        self.records.write(1)
        self.change_leader(1, earlier)
        self.records.write(1)
        for broker in earlier:
            end(broker)
        self.follow_named_commands(last)
        start_together(earlier)
        return later_values

    def test_records_from_after_the_restore_win_after_their_brokers_have_crashed(self):
        self.start_later_copy_first(self.quorum.kill)
        self.quorum.wait_for_log("waits for an operator, because broker 103")
        self.force_election()
        self.assert_takes_records()
        self.assertEqual(len(list(self.brokers[2].data.glob("orders-0.*-stray"))), 1)

    def test_unmarked_replicas_without_their_folders_copy_an_elected_marked_log(self):
        self.records.values[0] = self.start_later_copy_first(self.quorum.kill)
        self.quorum.wait_for_log("waits for an operator, because broker 103")
        unmarked = self.brokers[:2]
        for broker in unmarked:
            self.quorum.kill(broker)
        self.force_election()
        for broker in unmarked:
            (broker.data / "orders-0").rename(broker.folder / "kept")
        start_together(unmarked)
        self.assert_takes_records()

    def test_records_from_after_the_restore_win_after_their_brokers_have_stopped(self):
        self.start_later_copy_first(lambda broker: broker.stop())
        self.assert_takes_records()

    def test_the_longest_of_the_later_copies_wins(self):
        self.lose_leader_changes(self.brokers)
        *others, last = self.brokers
        self.quorum.kill(last)
        self.records.wait_for_isr(*others)
        self.records.write(2)
        self.restore_and_fence(others)
        for broker in self.brokers:
            self.follow_named_commands(broker)
        self.assert_takes_records()
        self.assertIn("are raised above those of their logs", self.controller.log_text())

    def test_a_later_copy_beats_the_new_disk_of_the_last_leader(self):
        self.lose_leader_changes(self.brokers)
        self.restore_and_fence(self.brokers)
        self.start_on_new_disk(self.brokers[2])
        for broker in self.brokers[:2]:
            self.follow_named_commands(broker)
        self.assert_takes_records()

    def test_a_forced_election_chooses_a_later_copy(self):
        self.lose_leader_changes(self.brokers)
        self.restore_and_fence(self.brokers)
        for broker in self.brokers[:2]:
            self.follow_named_commands(broker)
        self.force_election()
        self.assert_takes_records()

    def test_an_outdated_replica_does_not_win_by_itself(self):
        outdated, later, last = self.brokers
        outdated.stop()
        self.records.wait_for_isr(later, last)
        self.records.write(2)
        self.lose_leader_changes([later, last])
        self.restore_and_fence([later, last])
        self.start_on_new_disk(last)
        outdated.start()
        self.follow_named_commands(later)
        self.quorum.wait_for_log("waits for an operator, because broker 102")
        outdated.stop()
        self.assertEqual(offline_command(outdated, "drop-metadata", "--yes", "--replace-replicas").returncode, 0)
        outdated.start()
        self.assert_takes_records()


if __name__ == "__main__":
    unittest.main()
