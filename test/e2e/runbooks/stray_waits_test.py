# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""An election waits for an operator if a stray may have the only copy of records, and the runbook ends that wait."""

import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until
from lib.paths import castellan_binary
from lib.runbook import Records, Runbook, SeparateRoles

WAIT = "waits for an operator, because broker 102"
SEGMENT = f"{0:020}.log"


class StrayWaits(unittest.TestCase):
    def setUp(self):
        self.quorum = self.enterContext(SeparateRoles())
        self.leader, self.follower, third = self.quorum.brokers
        third.stop()
        self.folder = self.follower.data / "orders-0"

    def write_and_stop_follower(self, min_isr=1):
        self.records = Records([self.leader, self.follower], min_isr=min_isr)
        self.records.write(8)
        self.follower.stop()
        self.records.wait_for_isr(self.leader)

    def mark_follower(self):
        self.mark(self.follower)

    def mark(self, broker):
        for folder in broker.data.glob("orders-*"):
            (folder / "castellan.lost-history").touch()

    def make_stray(self, digit):
        """Does what a start with the wrong metadata log does."""
        (self.follower.data / ".castellan_partitions").unlink()
        return self.folder.rename(self.folder.with_name(f"orders-0.{digit * 32}-stray"))

    def make_two_strays(self):
        latest = self.make_stray("a")
        return shutil.copytree(latest, latest.with_name(f"orders-0.{'b' * 32}-stray"))

    def start_eligible_follower_beside_two_strays(self):
        self.write_and_stop_follower(min_isr=2)
        journal = self.follower.data / ".castellan_partitions"
        folders = journal.read_bytes()
        self.make_two_strays()
        journal.write_bytes(folders)  # The broker remembers a later folder, which is lost.
        self.leader.stop()
        self.follower.start()
        self.assertIn("Move all but one of them", self.follower.log_text())

    def shorten_leaders_log(self):
        self.quorum.kill(self.leader)
        segment = self.leader.data / "orders-0" / SEGMENT
        segment.write_bytes(segment.read_bytes()[: segment.stat().st_size // 2])
        for name in ("recovery-point", "replication"):
            (self.leader.data / f"{name}-offset-checkpoint").unlink(missing_ok=True)

    def tool(self, name, *options):
        broker = self.leader if self.leader.running() else self.follower
        command = [castellan_binary(), name, "--bootstrap-server", broker.bootstrap, *options]
        return subprocess.check_output(command, text=True, timeout=60)

    def alter(self, *options):
        self.tool("configs", "--alter", *options)

    def describe(self):
        return self.tool("topics", "--describe", "--topic", "orders")

    def copy_first_records(self):
        """Starts the follower with a throttle that ends its copy after the first batch. Returns its stray."""
        self.follower.properties["replica.fetch.max.bytes"] = "1"
        self.alter("--topic", "orders", "--add-config", "follower.replication.throttled.replicas=*")
        self.alter("--broker-defaults", "--add-config", "follower.replication.throttled.rate=1")
        self.follower.start()
        segment = self.folder / SEGMENT
        wait_until(lambda: segment.exists() and segment.stat().st_size > 0, 60, self.follower.log_tail)
        stray = min(self.follower.data.glob("orders-0.*-stray"))
        self.assertLess(segment.stat().st_size, (stray / SEGMENT).stat().st_size)
        return stray

    def end_throttle(self):
        self.alter("--topic", "orders", "--delete-config", "follower.replication.throttled.replicas")

    def replace_leaders_disk(self):
        self.quorum.kill(self.leader)
        shutil.rmtree(self.leader.data)
        self.leader.format()
        self.leader.start()
        self.end_throttle()

    def use_stray(self, stray):
        self.quorum.wait_for_log(WAIT)
        self.assertRegex(self.quorum.controllers[0].log_text(), "beside a stray.*stray-replicas.md")
        self.follower.stop()
        page, directory = Runbook("stray-replicas"), {"/data": self.follower.data}
        page.run("/backup", {**directory, "/backup": self.follower.folder})
        page.run("HEX-stray", {**directory, "orders-0.HEX-stray": stray.name})
        page.run(".kafka_cleanshutdown", directory)
        self.follower.start()
        self.records.assert_all_served()

    def test_a_partial_copy_does_not_replace_a_lost_history(self):
        self.write_and_stop_follower()
        self.mark_follower()
        stray = self.copy_first_records()
        self.replace_leaders_disk()
        self.quorum.wait_for_log(WAIT)
        self.follower.stop()
        self.mark_follower()  # The command for another partition's wait marks this copy too.
        self.follower.start()
        self.quorum.wait_for_log("from before a loss of metadata, beside a stray")
        self.use_stray(stray)

    def test_a_partial_copy_does_not_replace_an_unmarked_stray_also_after_a_restart(self):
        self.write_and_stop_follower()
        self.make_stray("a")
        stray = self.copy_first_records()
        self.follower.restart()
        self.replace_leaders_disk()
        self.use_stray(stray)

    def test_a_forced_election_chooses_the_partial_copy(self):
        self.write_and_stop_follower()
        self.mark_follower()
        stray = self.copy_first_records()
        self.replace_leaders_disk()
        self.quorum.wait_for_log(WAIT)
        Runbook("offline-partitions").run("--election-type unclean --topic", {"HOST:PORT": self.leader.bootstrap})
        self.records.wait_for_isr(self.leader, self.follower)
        self.assertEqual(self.records.read(0)[0], self.records.values[0][0])
        self.assertTrue(stray.exists())

    def test_the_last_leader_with_its_log_needs_no_operator(self):
        self.write_and_stop_follower()
        self.mark_follower()
        self.copy_first_records()
        self.quorum.kill(self.leader)
        self.leader.start()
        self.end_throttle()
        self.records.assert_all_served()

    def test_a_stray_causes_no_wait_once_the_copy_has_been_in_the_isr(self):
        self.write_and_stop_follower()
        self.make_stray("a")
        self.follower.start()
        self.records.assert_all_served()
        wait_until(lambda: any(self.follower.data.glob("*-stray/castellan.superseded")), 30, self.follower.log_tail)
        self.quorum.kill(self.follower)
        self.quorum.kill(self.leader)
        shutil.rmtree(self.leader.data)
        self.leader.format()
        self.leader.start()
        self.follower.start()
        self.records.assert_all_served()

    def test_an_older_copy_of_the_last_leader_does_not_win_beside_several_strays(self):
        self.write_and_stop_follower()
        self.mark_follower()
        other = self.make_two_strays()
        self.shorten_leaders_log()
        self.follower.start()
        self.leader.start()
        self.quorum.wait_for_log(WAIT)
        other.rename(self.follower.folder / other.name)
        self.follower.restart()
        self.quorum.wait_for_log("That can be the wrong choice after a loss of metadata")
        self.leader.stop()
        self.mark(self.leader)
        self.leader.start()
        self.records.assert_all_served()

    def test_an_eligible_replica_beside_several_strays_stays_eligible_without_a_leader(self):
        self.write_and_stop_follower(min_isr=2)
        self.make_two_strays()
        self.shorten_leaders_log()
        self.follower.start()
        self.leader.start()
        wait_until(lambda: re.search(r"Leader: none.*\sElr: 102\s", self.describe()), 30, self.describe)

    def test_an_eligible_replica_beside_several_strays_copies_the_next_leaders_log(self):
        self.start_eligible_follower_beside_two_strays()
        self.leader.start()
        self.records.assert_all_served()
        self.follower.stop()
        self.quorum.kill(self.leader)
        self.follower.start()
        self.assertIs(self.records.leader(), self.follower, "after the copy, a clean stop keeps the replica eligible")

    def test_it_does_so_also_if_that_leader_was_elected_while_it_was_down(self):
        self.start_eligible_follower_beside_two_strays()
        self.follower.stop()
        self.leader.start()
        self.follower.start()
        self.records.assert_all_served()

    def test_it_is_not_elected_before_it_has_caught_up(self):
        self.start_eligible_follower_beside_two_strays()
        self.follower.stop()
        self.leader.start()
        self.copy_first_records()
        self.leader.stop()
        wait_until(lambda: "Leader: none" in self.describe(), 30, self.describe)
        self.leader.start()
        self.end_throttle()
        self.records.assert_all_served()


if __name__ == "__main__":
    unittest.main()
