# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""An operator removes, empties, links or restores the files of real brokers."""

import os
import shutil
import tempfile
import unittest

from lib import failing_disks, wire
from lib.cluster import Cluster
from lib.loop_disk import LoopDisk
from lib.node import Node, wait_until
from lib.paths import skip, system_under_test

TEN_BATCHES_PER_SEGMENT = {"internal.segment.bytes": "1700"}


def segment(node, base):
    return node.data / "t-0" / f"{base:020}.log"


def wait_for_offsets(find_leader, offsets):
    def read():
        try:
            with find_leader().connect() as connection:
                return [offset for offset, _, _ in connection.read_all("t", 0)]
        except ValueError:  # The error may be retried.
            return None

    wait_until(lambda: read() == list(offsets), 60, lambda: f"{read()}\n{find_leader().log_tail()}")


class OperatorFiles(unittest.TestCase):
    def setUp(self):
        if system_under_test() != "castellan":
            skip("the repair is ours")

    def test_brokers_serve_the_rest_when_old_segments_are_removed_on_all_of_them(self):
        cluster = self.enterContext(Cluster())
        failing_disks.create_and_write(cluster, "t", [1, 2, 3], TEN_BATCHES_PER_SEGMENT)
        for node in cluster.nodes:
            node.restart()
            cluster.wait_all_in_sync()
        for node in cluster.nodes:
            for base in range(0, 50, 10):
                for file in segment(node, base).parent.glob(f"{base:020}.*"):
                    file.unlink()
        wait_for_offsets(lambda: cluster.leader("t"), range(50, 100))
        cluster.wait_all_in_sync()

    def test_an_emptied_segment_closes_no_connection(self):
        node = self.enterContext(Node())
        node.create_topic("t", **{"internal.segment.bytes": "40000"})
        for _ in range(3):
            node.produce("t", 0, wire.record_batch([(None, bytes(30000))]))
        wait_for_offsets(lambda: node, range(3))
        os.truncate(segment(node, 1), 0)
        wait_for_offsets(lambda: node, [0, 2])

    def test_a_follower_repairs_what_an_old_backup_has_overwritten(self):
        cluster = self.enterContext(Cluster())
        failing_disks.create_and_write(cluster, "t", [1, 2, 3], {"internal.segment.bytes": "5100"})
        follower = cluster.node(3)
        follower.stop()
        without_metadata = shutil.ignore_patterns("__cluster_metadata-0")
        backup = shutil.copytree(follower.data, follower.folder / "backup", ignore=without_metadata)
        follower.start()
        cluster.wait_all_in_sync()
        for _ in range(50):
            cluster.ask(lambda c: c.produce("t", 0, wire.record_batch([(None, bytes(100))]))[0] == 0)
        follower.stop()
        shutil.copytree(backup, follower.data, dirs_exist_ok=True)
        follower.start()
        failing_disks.wait_until_whole(cluster, "t", [1, 2, 3], cluster.log_bytes(cluster.node(1), "t"))

    def test_a_clean_shutdown_syncs_a_folder_on_another_disk(self):
        disk = LoopDisk(self.enterContext(tempfile.TemporaryDirectory()), megabytes=32)
        self.addCleanup(disk.close)
        node = self.enterContext(Node())
        node.create_topic("t", partitions=10)
        node.produce("t", 0, wire.record_batch([(None, b"a")]))
        node.stop()
        (node.data / "t-0").symlink_to(shutil.move(node.data / "t-0", disk.path))
        os.sync()
        node.start()
        node.produce("t", 0, wire.record_batch([(None, b"b")]))
        node.stop()
        disk.shut_down()
        disk.remount()
        node.start()
        wait_for_offsets(lambda: node, range(2))


if __name__ == "__main__":
    unittest.main()
