# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/runbooks/full-disk.md, by its commands, on three combined nodes with one small volume each."""

import itertools
import os
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from lib.cluster import Cluster
from lib.failing_disks import fill, mount_small_disk
from lib.node import Node, wait_until
from lib.paths import castellan_binary, skip, system_under_test

PAGE = Path(__file__).resolve().parents[3] / "doc/operations/runbooks/full-disk.md"
MEGABYTES = 16
KAFKA_STORAGE_ERROR = 56
TWO_HOURS_AGO = int(time.time() - 7200) * 1000
TOPIC_SETTINGS = {"segment.bytes": str(1 << 20), "min.insync.replicas": "1"}
PAYLOAD = os.urandom(100_000)


def setUpModule():
    if system_under_test() != "castellan":
        skip("Apache Kafka takes a full log directory offline")


def commands_with(word):
    """The page's block of commands that has the word."""
    blocks = [block for block in PAGE.read_text().split("\n\n") if block.startswith(" " * 7) and word in block]
    assert len(blocks) == 1, blocks
    return blocks[0]


class Runbook(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(start=False))
        for node in self.cluster.nodes:
            mount_small_disk(self, node.data, MEGABYTES)
            node.format()
        self.start_all()
        self.tools = self.cluster.nodes[0].folder / "bin"
        self.tools.mkdir()
        for tool in ("log-dirs", "configs", "delete-records", "topics", "reassign-partitions"):
            (self.tools / f"kafka-{tool}.sh").symlink_to(castellan_binary())
        self.acknowledged = {}
        self.numbers = itertools.count()
        self.create("orders", [1, 2, 3])
        self.create("kept", [2, 3, 1])
        self.write("kept")

    def start_all(self):
        for node in self.cluster.nodes:
            node.start(wait=False)
        for node in self.cluster.nodes:
            node.wait_ready()

    def run_commands(self, word, offset=0):
        script = commands_with(word).replace("HOST:PORT", self.cluster.bootstrap).replace("1000000", str(offset))
        environment = {**os.environ, "PATH": f"{self.tools}:{os.environ['PATH']}"}
        run = subprocess.run(
            ["sh", "-ec", script], cwd=self.tools, env=environment, capture_output=True, text=True, timeout=60
        )
        self.assertEqual(run.returncode, 0, f"{script}\n{run.stdout}{run.stderr}")
        return run.stdout

    def create(self, topic, replicas):
        self.cluster.ask(lambda c: c.create_topic(topic, configs=TOPIC_SETTINGS, replicas=[replicas]) == 0)
        self.acknowledged[topic] = {}

    def try_to_write(self, topic):
        value = b"%06d" % next(self.numbers) + PAYLOAD
        with self.cluster.leader(topic).connect(timeout=40) as connection:
            error, offset = connection.produce(topic, 0, wire.record_batch([(None, value)], timestamp=TWO_HOURS_AGO))
        if error == 0:
            self.acknowledged[topic][offset] = value
        return error

    def write(self, topic):
        wait_until(lambda: self.try_to_write(topic) == 0, 30, f"{topic} takes a record")

    def write_until_full(self, topic, nodes):
        def is_full():
            return self.try_to_write(topic) == KAFKA_STORAGE_ERROR and len(self.cluster.in_sync(topic)) == 1

        wait_until(is_full, 60, "the last replica refuses records", interval=0.001)
        for node in nodes:
            usage = shutil.disk_usage(node.data)
            self.assertTrue(0.04 < usage.free / usage.total < 0.15, usage)

    def restart_without_a_free_byte(self):
        for node in self.cluster.nodes:
            node.kill()
            fill(node.data)
        self.start_all()

    def grow(self, node):
        subprocess.run(["mount", "-o", f"remount,size={4 * MEGABYTES}m", node.data], check=True)

    def expect_recovered(self):
        wait_until(lambda: not self.run_commands("--under-replicated-partitions").strip(), 60, "whole ISRs", 0.2)
        self.write("kept")
        self.cluster.wait_all_in_sync()
        for topic, records in self.acknowledged.items():
            with self.cluster.leader(topic).connect() as connection:
                found = {offset: value for offset, _, value in connection.read_all(topic, 0, min(records))}
            self.assertEqual([offset for offset, value in records.items() if found.get(offset) != value], [], topic)

    def test_retention_and_deletion_of_records_free_all_replicas(self):
        self.write_until_full("orders", self.cluster.nodes)
        self.assertIn("orders-0", self.run_commands("kafka-log-dirs.sh"))
        middle = max(self.acknowledged["orders"]) // 2
        self.run_commands("kafka-delete-records.sh", offset=middle)
        self.acknowledged["orders"] = {k: v for k, v in self.acknowledged["orders"].items() if k >= middle}
        self.expect_recovered()

        self.write_until_full("orders", self.cluster.nodes)
        self.restart_without_a_free_byte()
        self.run_commands("--add-config")
        del self.acknowledged["orders"]
        # No producer tries, and the next periodic check is far off. A follower deletes only below the high watermark
        # that it knows, so it may keep some segments until that check once it has space again.
        for node in self.cluster.nodes:
            wait_until(lambda n=node: shutil.disk_usage(n.data).free > 0.08 * (MEGABYTES << 20), 20, node.log_tail)
        leader = self.cluster.leader("orders")
        wait_until(lambda: shutil.disk_usage(leader.data).free > MEGABYTES << 19, 20, leader.log_tail)
        self.expect_recovered()
        self.run_commands("--delete-config")

    def test_deleting_a_topic_after_a_restart_and_growing_the_volumes(self):
        self.create("scratch", [3, 1, 2])
        self.write_until_full("scratch", self.cluster.nodes)
        self.restart_without_a_free_byte()
        self.run_commands("--delete --topic")
        del self.acknowledged["scratch"]
        self.write("orders")
        self.expect_recovered()

        for node in self.cluster.nodes:
            (node.data / "filler").unlink()
        self.write_until_full("orders", self.cluster.nodes)
        for node in self.cluster.nodes:
            self.grow(node)
        self.expect_recovered()

    def test_moving_a_replica_away(self):
        self.write("orders")
        self.create("scratch", [1])
        self.grow(self.cluster.node(2))
        self.write_until_full("scratch", [self.cluster.node(1)])
        fill(self.cluster.node(1).data)
        self.run_commands("kafka-reassign-partitions.sh")
        wait_until(lambda: self.cluster.in_sync("scratch") == {2}, 30, "the replica has moved")
        self.write("orders")
        self.expect_recovered()


class MetadataLog(unittest.TestCase):
    def test_idle_records_do_not_use_up_the_reserve_of_a_volume_without_a_free_byte(self):
        node = self.enterContext(Node(start=False, properties={"metadata.max.idle.interval.ms": "1"}))
        mount_small_disk(self, node.data, 8)  # so castellan.reserve has 335 KB
        node.format()
        node.start()
        fill(node.data)

        def replaced_three_times():
            self.assertTrue(node.running(), node.log_tail())
            return node.log_text().count("has replaced the earlier files") >= 3

        wait_until(replaced_three_times, 90, node.log_tail)
        node.kill()
        node.start()


if __name__ == "__main__":
    unittest.main()
