# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A topic is deleted while one of its brokers is down."""

import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster
from lib.failing_disks import create_and_write
from lib.node import wait_until
from lib.paths import castellan_binary, skip, system_under_test
from lib.watching import metrics, watched


class Strays(unittest.TestCase):
    def test_the_deleted_replica_is_reported_and_removed_and_an_unknown_one_is_kept(self):
        if system_under_test() != "castellan":
            skip("the metric and the doctor are ours")
        cluster = self.enterContext(Cluster())
        node = cluster.node(3)
        create_and_write(cluster, "deleted", [1, 2, 3])
        node.stop()
        cluster.ask(lambda c: c.delete_topic("deleted") == 0)
        unknown = shutil.copytree(node.data / "deleted-0", node.data / "unknown-0")
        (unknown / "partition.metadata").write_text("version: 0\ntopic_id: AAAAAAAAAAcAAAAAAAAABw")
        watched(node).start()
        self.assertEqual(metrics(node)["castellan_stray_replicas"], 2)
        command = [castellan_binary(), "doctor", "--offline", node.write_properties()]
        report = subprocess.run(command, capture_output=True, text=True, timeout=60).stdout
        for folder in node.data.glob("*-stray"):
            self.assertIn(str(folder), report)

        node.restart(properties={"log.segment.delete.delay.ms": "100"})
        wait_until(lambda: not list(node.data.glob("deleted-0*")), 20, node.log_tail)
        self.assertEqual(len(list(node.data.glob("unknown-0.*-stray"))), 1)
        self.assertEqual(metrics(node)["castellan_stray_replicas"], 1)


if __name__ == "__main__":
    unittest.main()
