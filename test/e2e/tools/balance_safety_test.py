# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan balance` beside other actors, and before an operator removes a disk or a node."""

import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from lib import wire
from lib.balancing import BROKER, FOLLOWER_LIST, FOLLOWER_RATE, LEADER_LIST, LEADER_RATE, TOPIC, BalanceCase
from lib.messages import ask
from lib.node import Node, wait_until
from lib.paths import castellan_binary


class CombinedNode(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node("castellan", start=False))
        self.second = Path(f"{self.node.data}2")
        self.node.properties["log.dirs"] = f"{self.node.data},{self.second}"
        self.node.format()
        self.node.start()
        self.node.create_topic("t", 4)
        for partition in range(4):
            self.node.produce("t", partition, wire.record_batch([(None, b"kept")]))

    def command(self, words):
        where = ["--brokers", str(self.node.properties["node.id"]), "--bootstrap-server", self.node.bootstrap]
        return [castellan_binary(), "balance", *words.split(), *where]

    def balance(self, words, code, says):
        done = subprocess.run(self.command(words), capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(says, done.stdout + done.stderr)
        self.assertEqual("has no replicas" in done.stdout, code == 0)

    def test_a_directory_with_an_offline_replica_or_a_stray_is_not_empty(self):
        self.node.stop()
        folder = min(self.second.glob("t-*"))
        (segment,) = folder.glob("*.log")
        saved = segment.rename(self.node.folder / "segment")
        segment.symlink_to(segment)  # not even root can open it
        self.node.start()
        drain = f"drain --log-dir {self.second}"
        self.balance(drain, 2, f"{folder.name}: The folder is still in")
        saved.replace(segment)
        self.node.restart()
        stray = self.second / f"old-0.{'a' * 32}-stray"
        stray.mkdir()
        self.balance(drain, 2, f"{stray.name}: The stray folder")
        stray.rmdir()
        self.balance(drain, 0, f"is in {self.node.data}")

    def test_the_metadata_log_is_named_and_moves_as_the_manual_says(self):
        self.balance(f"drain --log-dir {self.node.data} --dry-run", 2, "holds the metadata log")
        self.balance(f"drain --log-dir {self.node.data}", 2, "holds the metadata log")
        self.node.stop()
        old = self.node.data.rename(self.node.folder / "old disk")
        shutil.copytree(old / "__cluster_metadata-0", self.node.data / "__cluster_metadata-0")
        shutil.copy(old / "meta.properties", self.node.data)
        self.node.start()
        for partition in range(4):
            self.assertEqual(self.node.produce("t", partition, wire.record_batch([(None, b"next")])), 1)

    def test_a_second_directory_drain_keeps_the_lower_throttle_of_the_first(self):
        folder = min(self.second.glob("t-*"))
        for _ in range(20):
            self.node.produce("t", int(folder.name[2:]), wire.record_batch([(None, bytes(500_000))]))
        self.node.stop()
        third = Path(f"{self.node.data}3")
        third.mkdir()
        identity = (self.second / "meta.properties").read_text()
        (third / "meta.properties").write_text(re.sub(r"directory.id=.*\n", "", identity))
        self.node.properties["log.dirs"] += f",{third}"
        self.node.start()
        self.balance(f"drain --log-dir {third}", 0, "")  # Its cordon keeps the copies out.
        first = self.enterContext(subprocess.Popen(self.command(f"drain --log-dir {self.second} --throttle 1000")))
        self.addCleanup(first.kill)
        wait_until(lambda: any(self.node.data.glob(f"{folder.name}*future")), 60, "the copy begins")
        first.kill()
        for _ in range(2):  # The second run shows that the first one has not removed the throttle.
            self.balance(f"drain --log-dir {third}", 0, "to 1000 B/s")

    def test_a_voter_is_not_decommissioned(self):
        self.balance("decommission", 2, "remove-controller")


class OtherActors(BalanceCase):
    def test_a_single_replica_accepts_writes_after_its_move_gets_another_target(self):
        self.create_large("one", [14], **{"min.insync.replicas": "2"})
        for id in (12, 13):
            self.brokers[id].stop()
        leader = self.enterContext(self.brokers[14].connect(timeout=60))
        for offset, target in enumerate(([13], [12], [12, 13], [13], None), 100):
            topics = [{"Name": "one", "Partitions": [{"PartitionIndex": 0, "Replicas": target}]}]
            ask(self.admin, "AlterPartitionReassignments", 0, TimeoutMs=30_000, Topics=topics)
            replicas = [*(target or []), 14]
            wait_until(lambda replicas=replicas: leader.replicas(["one"])["one"][0][1] == replicas, 20, self.moving)
            self.assertEqual(leader.produce("one", 0, wire.record_batch([(None, b"x")]), acks=-1)[:2], (0, offset))

    def test_a_single_replica_accepts_writes_while_it_is_copied_and_status_shows_it(self):
        self.create_large("one", [14], **{"min.insync.replicas": "2"})
        tool = self.begin_slowly("drain --brokers 14")
        with self.brokers[14].connect(timeout=60) as leader:
            wait_until(lambda: len(leader.replicas(["one"])["one"][0][1]) == 2, 30, "the leader knows the move")
            self.assertEqual(leader.produce("one", 0, wire.record_batch([(None, b"x")]), acks=-1)[:2], (0, 100))
        status = self.balance("status", 2)
        self.assertRegex(status, r"\n14 +- +cordoned +1 +9.5 MiB")
        self.assertRegex(status, r"\none-0 +13 .* 9.5 MiB +command")
        tool.kill()
        self.balance("drain --brokers 14")
        self.assertEqual(self.brokers[13].produce("one", 0, wire.record_batch([(None, b"y")])), 101)

    def test_cancel_ends_a_running_command(self):
        tool = self.begin_slowly("drain --brokers 12 --max-moves 2")
        self.balance("cancel")
        self.assertIn("has cancelled the move, so this command stops", tool.communicate(timeout=60)[0])
        self.assertEqual((tool.returncode, self.counts()[12]), (2, 8))
        self.assertEqual((self.moving(), self.all_settings()), ([], {12: {"cordoned.log.dirs": "*"}}))

    def test_a_removed_throttle_is_set_again_and_a_replaced_list_ends_the_command(self):
        tool = self.begin_slowly("drain --brokers 12 --timeout 90")
        self.assertEqual(self.admin.set_configs(BROKER, "11", {LEADER_RATE: None, FOLLOWER_RATE: None}), 0)
        self.wait_for_line(tool, "Someone else has removed the throttle of broker 11")
        wait_until(lambda: self.all_settings()[11].get(LEADER_RATE) == "1000", 30, self.all_settings)
        self.assertEqual(self.admin.set_configs(TOPIC, "t", {LEADER_LIST: "0:11"}), 0)
        self.wait_for_line(tool, f"Someone else has replaced {LEADER_LIST}")
        self.assertEqual((tool.wait(60), self.moving(), self.all_settings()["t"]), (2, [], {LEADER_LIST: "0:11"}))

    def test_a_directory_drain_sets_a_removed_throttle_again(self):
        rate = "replica.alter.log.dirs.io.max.bytes.per.second"
        self.create_large("one", [11])
        (folder,) = self.first.folder.glob("*/one-0")
        # The large replica moves first, and the others still wait when its copy has ended.
        command = self.command(f"drain --brokers 11 --log-dir {folder.parent} --throttle 1000 --max-moves 1")
        tool = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(tool.kill)

        def wait_for_rate(value):
            wait_until(lambda: self.settings(self.first, BROKER, 11).get(rate) == value, 30, self.all_settings)

        wait_until(lambda: any(self.first.folder.glob("*/one-0*future")), 60, "the copy begins")
        wait_for_rate("1000")
        tool.send_signal(signal.SIGSTOP)
        self.assertEqual(self.admin.set_configs(BROKER, "11", {rate: None}), 0)
        wait_for_rate(None)
        tool.send_signal(signal.SIGCONT)
        wait_for_rate("1000")

    def test_a_command_does_not_await_cancel_or_speed_up_the_controllers_repair(self):
        self.create_large("repaired", [11, 14])
        self.set_balancer("mode=repair broker.failure.ms=0 throttle.bytes.per.second=1000")
        self.brokers[14].stop()
        repair = wait_until(self.moving, 60, "the repair begins")
        self.balance("replication-factor --topics t --to 1 --timeout 60")
        command = self.command("replication-factor --topics t --to 3 --throttle 50MB --timeout 90")
        tool = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(tool.kill)
        self.wait_for_line(tool, "has set the throttle of broker 11 to 1000 B/s")
        tool.send_signal(signal.SIGINT)
        self.assertEqual((tool.wait(60), self.moving()), (2, repair))
        self.assertIn(FOLLOWER_LIST, self.settings(self.first, TOPIC, "repaired"))
        self.assertEqual(self.nodes[0].log_text().count("The balancer moves repaired-0"), 1)


if __name__ == "__main__":
    unittest.main()
