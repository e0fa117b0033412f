# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan balance` on disks that fill, fail or are unmounted."""

import json
import shutil
import subprocess
import unittest

from lib import wire
from lib.balancing import BalanceCase
from lib.loop_disk import LoopDisk
from lib.messages import ask
from lib.node import wait_until

MEBIBYTE = 1 << 20


class SmallDisks(BalanceCase):
    """Broker 13 has two disks of about 56 MiB. They are at their limit with 8.4 MiB free."""

    def configure(self):
        self.small = self.brokers[13]
        self.disks = [LoopDisk(self.small.folder / name, 64) for name in "ab"]
        for disk in self.disks:
            self.addCleanup(disk.close)
        self.addCleanup(lambda: self.small.running() and self.small.kill())
        self.small.properties["log.dirs"] = ",".join(str(disk.path / "data") for disk in self.disks)
        self.small.properties["metadata.log.dir"] = str(self.small.data)

    def create(self, replicas, megabytes):
        self.assertEqual(self.admin.create_topic("big", replicas=[replicas]), 0)
        for _ in range(2 * megabytes):
            self.brokers[replicas[0]].produce("big", 0, wire.record_batch([(None, bytes(500_000))]))

    def used_disk(self):
        (disk,) = (one for one in self.disks if (one.path / "data/big-0").exists())
        return disk

    def create_idle(self):
        """Returns the disk of the leader, which has no more reason to touch it."""
        self.create([13, 14], 1)
        checkpoint = self.used_disk().path / "data/replication-offset-checkpoint"
        wait_until(lambda: checkpoint.exists() and "big 0 2" in checkpoint.read_text(), 60, "the checkpoint is written")
        return self.used_disk()

    def leader(self):
        return self.admin.replicas(["big"])["big"][0][0]

    def leave_free(self, mebibytes):
        for disk in self.disks:
            disk.free()
            with open(disk.path / "filler", "wb") as filler:
                filler.write(bytes(shutil.disk_usage(disk.path).free - mebibytes * MEBIBYTE))

    def test_a_copy_must_fit_into_one_volume_before_and_during_the_move(self):
        self.create([11, 12, 14], 8)
        self.leave_free(14)
        self.assertRegex(self.balance("status", 2), r"\n13 +- +running +0 +0 B +7\d %")
        self.balance("drain --brokers 14", 2, "big-0: No disk has room")
        self.leave_free(30)
        tool = self.begin_slowly("drain --brokers 14")
        self.leave_free(10)
        self.assertIn("would fill a disk of broker 13 beyond its limit", tool.communicate(timeout=60)[0])
        self.assertEqual((tool.returncode, self.moving(), sorted(self.placement("big")[0])), (2, [], [11, 12, 14]))

    def test_a_copy_between_directories_is_cancelled_when_its_disk_fills(self):
        self.create([13], 12)
        (folder,) = self.small.folder.glob("?/data/big-0")
        command = self.command(f"drain --brokers 13 --log-dir {folder.parent} --throttle 1000")
        tool = self.enterContext(subprocess.Popen(command, stderr=subprocess.PIPE, text=True))
        self.addCleanup(tool.kill)
        wait_until(lambda: any(self.small.folder.glob("?/data/big-0*future")), 60, "the copy begins")
        self.leave_free(10)
        self.assertIn("big-0: No other disk of broker 13 has room", tool.communicate(timeout=60)[1])
        wait_until(lambda: list(self.small.folder.glob("?/data/big-0*")) == [folder], 30, "the copy is removed")

    def test_a_replica_on_a_full_disk_does_not_make_a_stop_safe(self):
        self.create([14, 13], 1)
        self.balance("can-stop --brokers 14")
        self.leave_free(2)
        self.balance("can-stop --brokers 14", 2, "big-0: The partition needs its replica on broker 13")
        self.set_balancer("exclude.topics=big")
        self.balance("can-stop --brokers 14", 2)
        self.balance("can-stop --brokers 14 --exclude-topics big")

    def test_a_stop_is_not_safe_if_the_next_leader_has_a_full_disk(self):
        self.create([14, 13, 12], 1)
        self.assertEqual(self.admin.set_configs(2, "big", {"min.insync.replicas": "1"}), 0)
        self.leave_free(2)
        self.balance("can-stop --brokers 12")
        self.balance("can-stop --brokers 14", 2, "big-0: The partition needs its replica on broker 13")

    def test_a_replica_on_a_full_disk_is_neither_elected_nor_kept(self):
        self.create([14, 13], 1)
        topics = [{"Name": "big", "Partitions": [{"PartitionIndex": 0, "Replicas": [13, 14]}]}]
        ask(self.admin, "AlterPartitionReassignments", 0, TimeoutMs=30_000, Topics=topics)
        wait_until(lambda: self.placement("big") == [[13, 14]], 30, "broker 13 is preferred")
        self.used_disk().fill(2 * MEBIBYTE)
        self.balance("replication-factor --topics big --to 2")
        self.assertEqual(self.leader(), 14)
        self.balance("replication-factor --topics big --to 1")
        self.assertEqual(self.placement("big"), [[14]])

    def test_no_replica_is_created_on_the_mount_point_of_an_unmounted_disk(self):
        used = self.create_idle()
        (other,) = (one for one in self.disks if one is not used)
        other.detach()
        self.balance(f"drain --brokers 13 --log-dir {used.path}/data", 2, "has no other directory that accepts")
        self.assertEqual(self.admin.create_topic("new", replicas=[[13]]), 0)
        self.small.produce("new", 0, wire.record_batch([(None, b"kept")]))
        self.assertEqual(list(other.path.iterdir()), [])
        self.assertIn(f"{other.path}/data is offline", self.small.log_text())

    def test_a_large_read_from_a_failed_disk_moves_the_leader(self):
        disk = self.create_idle()
        with self.small.connect(timeout=60) as connection:
            connection.read_all("big", 0)
            disk.shut_down()
            self.assertRaisesRegex(ValueError, "error (56|6)", connection.read_all, "big", 0)
        wait_until(lambda: self.leader() == 14, 30, "the other replica leads")

    def test_an_idle_replica_on_a_failed_disk_is_not_relied_on(self):
        disk = self.create_idle()
        self.balance("can-stop --brokers 14")
        disk.shut_down()
        self.balance("can-stop --brokers 14", 2, "big-0: Fewer in-sync replicas")
        wait_until(lambda: self.leader() == 14, 30, "the check has taken the directory offline")
        self.balance("replication-factor --topics big --to 1")
        self.assertEqual(self.placement("big"), [[14]])

    def test_a_moved_replica_that_waits_for_its_removal_counts_as_free_space(self):
        def capacity():
            return json.loads(self.balance("status --json", 2))["brokers"][2]["capacity"]

        self.create([13], 12)
        before = capacity()
        self.balance("drain --brokers 13")
        self.assertTrue(any(self.small.folder.glob("?/data/big-0*delete")))
        self.assertAlmostEqual(capacity(), before, delta=MEBIBYTE)


if __name__ == "__main__":
    unittest.main()
