# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Replicas whose disk is full or damaged make way for others and come back by themselves; salvage for the only one."""

import os
import subprocess
import unittest

from lib import failing_disks, wire
from lib.cluster import Cluster
from lib.messages import ask
from lib.node import Node, wait_until
from lib.paths import castellan_binary, need_program


class Replicas(unittest.TestCase):
    def test_a_disk_fills_and_is_freed_and_the_leader_is_killed_without_a_lost_record(self):
        cluster = self.enterContext(Cluster(start=False))
        full = cluster.nodes[0]
        failing_disks.mount_small_disk(self, full.data, 64)
        for node in cluster.nodes:
            node.format()
            node.start(wait=False)
        for node in cluster.nodes:
            node.wait_ready()
        for topic, replicas in (("led", [1, 2, 3]), ("followed", [2, 1, 3])):
            cluster.ask(lambda c, t=topic, r=replicas: c.create_topic(t, replicas=[r]) == 0)
            writer = failing_disks.fill_and_free_under_load(cluster, full, topic)
            leader = cluster.leader(topic)
            leader.kill()
            writer.wait_for_next()
            writer.stop()
            writer.check()
            leader.start()
            cluster.wait_all_in_sync()
            self.assertEqual(len({cluster.log_bytes(node, topic) for node in cluster.nodes}), 1)

    def test_two_replicas_that_are_damaged_in_different_places_end_up_whole(self):
        cluster = self.enterContext(Cluster())
        whole = failing_disks.create_and_write(cluster, "t", [1, 2])
        leader, follower = cluster.nodes[:2]
        follower.stop()
        failing_disks.damage(follower, "t", whole, 10)
        failing_disks.damage(leader, "t", whole, 50)  # only the scrub finds this one
        follower.start()
        failing_disks.wait_until_whole(cluster, "t", [1, 2], whole)

    def test_a_leader_repairs_itself_from_a_replica_that_was_salvaged(self):
        cluster = self.enterContext(Cluster())
        whole = failing_disks.create_and_write(cluster, "t", [1, 2])
        first, second = cluster.nodes[:2]
        for node in (second, first):
            node.stop()
        for node in (second, first):
            failing_disks.damage(node, "t", whole, 10)
            node.start(wait=False)
        wait_until(lambda: "damaged in the same place" in second.log_text(), 60, second.log_tail)
        cluster.wait_all_in_sync()
        first.stop()
        subprocess.run([castellan_binary(), "salvage", "--yes", first.data / "t-0"], check=True, capture_output=True)
        first.start()
        failing_disks.wait_until_whole(cluster, "t", [1, 2], cluster.log_bytes(first, "t"))

    def test_segments_that_are_gone_or_shorter_are_fetched_again_and_the_log_start_stays(self):
        cluster = self.enterContext(Cluster())
        losses = {
            "first": lambda folder: [path.unlink() for path in folder.glob(f"{0:020}.*")],
            "middle": lambda folder: [path.unlink() for path in folder.glob(f"{20:020}.*")],
            "shorter": lambda folder: os.truncate(folder / f"{20:020}.log", 170 * 5),
        }
        small = {"internal.segment.bytes": str(170 * 20)}
        logs = {topic: failing_disks.create_and_write(cluster, topic, [1, 2], small) for topic in losses}
        loser = cluster.nodes[0]
        loser.stop()
        for topic, lose in losses.items():
            self.assertTrue((loser.data / f"{topic}-0" / f"{20:020}.log").exists())
            lose(loser.data / f"{topic}-0")
        loser.start()
        for topic, whole in logs.items():
            failing_disks.wait_until_whole(cluster, topic, [1, 2], whole)


class OnlyReplica(unittest.TestCase):
    def salvage(self, *arguments):
        return subprocess.run([castellan_binary(), "salvage", *arguments], capture_output=True, text=True)

    def test_salvage_lets_a_damaged_offsets_partition_load_again(self):
        node = self.enterContext(Node(properties={"offsets.topic.num.partitions": "1"}))
        node.create_topic("t")

        def committed(group):
            with node.connect() as connection:
                response = ask(connection, "OffsetFetch", 7, GroupId=group, Topics=None)
            return response["ErrorCode"] or [t["Partitions"][0]["CommittedOffset"] for t in response["Topics"]]

        def commit(group):
            topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 7}]}]
            with node.connect() as connection:
                ask(connection, "FindCoordinator", 2, Key=group)
                response = ask(connection, "OffsetCommit", 8, GroupId=group, Topics=topics)
            return response["Topics"][0]["Partitions"][0]["ErrorCode"] == 0

        for group in ("a", "b", "c"):
            wait_until(lambda group=group: commit(group), 20, node.log_tail)
        folder = node.data / "__consumer_offsets-0"
        self.assertIn("another process has it", self.salvage(folder).stderr)
        node.stop()
        segment = folder / f"{0:020}.log"
        failing_disks.flip(segment, segment.stat().st_size // 2)
        node.start()
        wait_until(lambda: "castellan salvage" in node.log_text(), 20, node.log_tail)
        node.stop()
        listed = self.salvage(folder)
        self.assertEqual(listed.returncode, 1)
        self.assertIn("offsets 1 to 1", listed.stdout)
        self.assertEqual(self.salvage("--yes", folder).returncode, 0)
        self.assertIn("is not damaged", self.salvage(folder).stdout)
        node.start()
        wait_until(lambda: [committed(group) for group in "abc"] == [[7], [], [7]], 20, node.log_tail)
        for wrong, reason in (
            (node.data, "not a partition's folder"),
            (node.data / "__cluster_metadata-0", "metadata log"),
        ):
            self.assertIn(reason, self.salvage(wrong).stderr)

    def test_more_partitions_with_indexes_than_descriptors_are_served_after_a_restart(self):
        limit = (need_program("prlimit"), "--nofile=200:200")
        node = self.enterContext(Node())
        node.create_topic("wide", 300)
        batch = wire.record_batch([(None, bytes(5000))])
        with node.connect() as connection:
            for partition in list(range(300)) * 3:
                self.assertEqual(connection.produce("wide", partition, batch)[0], 0)
        for end in (node.stop, node.kill):
            end()
            node.start(prefix=limit)
            with node.connect() as connection:
                self.assertEqual({connection.list_offset("wide", partition) for partition in range(300)}, {(0, 3)})


if __name__ == "__main__":
    unittest.main()
