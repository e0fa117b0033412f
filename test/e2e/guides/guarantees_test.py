# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Runs each row of the table in doc/operations/guarantees.md on three nodes with default settings."""

import os
import re
import unittest

from lib.bare_cluster import BareCluster
from lib.cluster import Writer
from lib.failing_disks import flip
from lib.loop_disk import LoopDisk, cut_power
from lib.node import wait_until
from lib.paths import ROOT
from lib.runbook import start

CORRUPT_MESSAGE = 2
ROWS = set()


def row(text):
    def register(test):
        ROWS.add(text)
        return test

    return register


class Table(unittest.TestCase):
    def test_each_row_has_a_test(self):
        page = (ROOT / "doc/operations/guarantees.md").read_text()
        self.assertEqual(set(re.findall(r"(?m)^\| ([^|]+) \| yes \|", page)), ROWS)


class GuaranteeCase(unittest.TestCase):
    def start(self, has_disks=False):
        self.cluster = BareCluster()
        self.addCleanup(self.cluster.__exit__)
        self.disks = {}
        for node in self.cluster.nodes if has_disks else []:
            self.disks[node] = LoopDisk.under(node, megabytes=256)
            self.addCleanup(self.disks[node].close)
            self.addCleanup(node.close)
        self.cluster.start()
        self.writer = Writer(self.cluster, "t", pause=0.01).start()
        self.addCleanup(setattr, self.writer, "going", False)

    def cut_power(self, *nodes):
        cut_power([(node, self.disks[node]) for node in nodes])

    def replace_disk(self, node):
        self.disks[node].replace()
        node.format()

    def recover(self):
        """Starts the stopped nodes, and waits until all are in sync and a further record is acknowledged."""
        start(*(node for node in self.cluster.nodes if not node.running()))
        self.writer.wait_for_next()
        self.cluster.wait_all_in_sync()

    def check(self):
        self.recover()
        self.writer.finish()
        self.writer.check()


class Processes(GuaranteeCase):
    @row("The leader stops, or is replaced by an election or a reassignment")
    def test_the_leader_changes_as_planned(self):
        self.start()
        self.cluster.leader("t").stop()
        self.recover()
        self.cluster.elect(self.cluster.followers()[0])
        self.cluster.reassign(*self.cluster.followers())
        self.cluster.reassign(*self.cluster.nodes)
        self.check()

    @row("The leader crashes or pauses")
    def test_the_leader_crashes_and_the_next_one_pauses(self):
        self.start()
        self.cluster.leader("t").kill()
        self.recover()
        leader, (follower, _) = self.cluster.leader("t"), self.cluster.followers()
        leader.pause()
        with follower.connect() as connection:
            wait_until(lambda: connection.replicas(["t"])["t"][0][0] != leader.node_id, 60, "another leader")
        leader.resume()
        self.check()

    @row("The leader is cut off from the controllers, or receives no metadata")
    def test_the_leader_reaches_no_other_node(self):
        self.start()
        leader, others = self.cluster.leader("t"), self.cluster.followers()
        for node in others:
            node.pause()
        wait_until(lambda: "has no lease" in leader.log_text(), 60, leader.log_tail)
        leader.kill()
        for node in others:
            node.resume()
        self.writer.wait_for_next()
        self.check()

    @row("All processes crash, and the machines keep running")
    def test_all_processes_crash(self):
        self.start()
        for node in self.cluster.nodes:
            node.pause()
        for node in self.cluster.nodes:
            node.kill()
        self.check()

    @row("Stored bytes of one replica are damaged")
    def test_a_record_of_the_leader_is_damaged(self):
        self.start()
        self.writer.wait_for_next()
        self.writer.finish()
        leader = self.cluster.leader("t")
        (segment,) = (leader.data / "t-0").glob("*.log")
        whole = segment.read_bytes()
        os.sync()
        with leader.connect() as connection:
            # A fetch that waits at the end lets the bytes become older than those of a consumer that keeps up.
            connection.fetch("t", 0, len(self.writer.acknowledged), max_wait_ms=2500)
            flip(segment, 12 + int.from_bytes(whole[8:12]) - 2)
            self.assertEqual(connection.fetch("t", 0, 0)[::2], (CORRUPT_MESSAGE, b""))
        wait_until(lambda: self.cluster.log_bytes(leader, "t") == whole, 60, leader.log_tail)
        self.writer.check()


class OneDisk(GuaranteeCase):
    @row("A follower crashes, pauses, loses power or loses its disk")
    def test_a_follower_fails(self):
        self.start(has_disks=True)
        follower = self.cluster.followers()[0]
        follower.kill()
        self.recover()
        follower.pause()
        wait_until(lambda: "fenced" in "".join(node.log_tail(5) for node in self.cluster.nodes), 60, "it is fenced")
        follower.resume()
        self.recover()
        self.cut_power(follower)
        self.recover()
        follower.kill()
        self.replace_disk(follower)
        self.check()

    @row("The leader loses power or its disk")
    def test_the_leader_loses_power_and_the_next_one_its_disk(self):
        self.start(has_disks=True)
        self.cut_power(self.cluster.leader("t"))
        self.recover()
        leader = self.cluster.leader("t")
        leader.kill()
        self.replace_disk(leader)
        self.check()

    @row("A disk is full")
    def test_the_disk_of_the_leader_is_full(self):
        self.start(has_disks=True)
        leader = self.cluster.leader("t")
        self.disks[leader].fill()
        wait_until(lambda: self.cluster.leader("t") is not leader, 60, leader.log_tail)
        self.writer.wait_for_next()
        self.disks[leader].free()
        self.check()


class PowerFailures(GuaranteeCase):
    @row("Two or all machines lose power")
    def test_two_and_then_all_lose_power(self):
        self.start(has_disks=True)
        self.cut_power(self.cluster.leader("t"), self.cluster.followers()[0])
        self.recover()
        self.cut_power(*self.cluster.nodes)
        self.check()

    @row("All machines lose power, and one disk is replaced during the outage")
    def test_all_lose_power_and_the_leader_its_disk(self):
        self.start(has_disks=True)
        leader = self.cluster.leader("t")
        self.cut_power(*self.cluster.nodes)
        self.replace_disk(leader)
        self.check()


if __name__ == "__main__":
    unittest.main()
