# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A voter that does not fetch, and a broker whose disk hangs, are reported while everything else responds."""

import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from lib.doctor import format_node
from lib.loop_disk import LoopDisk
from lib.node import Node, wait_until
from lib.quorum import Quorum
from lib.watching import get, metrics, watched


class Voters(unittest.TestCase):
    def test_a_voter_whose_disk_was_replaced_and_not_added_again(self):
        quorum = self.enterContext(Quorum(["castellan"] * 3, start=False))
        for controller in quorum.controllers:
            watched(controller)
        quorum.start()
        leader = quorum.leader()
        replaced = next(controller for controller in quorum.controllers if controller is not leader)
        age = f'castellan_voter_last_fetch_age_seconds{{voter="{replaced.node_id}"}}'
        wait_until(lambda: get(leader, "/in-sync")[0] == 200, 30, "all voters fetch")
        self.assertLess(metrics(leader)[age], 10)
        self.assertNotIn(age, metrics(replaced))

        replaced.kill()
        shutil.rmtree(replaced.data)
        format_node(replaced, "--no-initial-controllers")
        replaced.start()
        wait_until(lambda: "has not become a voter" in get(replaced, "/in-sync")[1], 30, "it knows the voters")
        wait_until(lambda: metrics(quorum.leader()).get(age, 0) > 10, 60, "the leader misses it", interval=0.2)
        status, text = get(quorum.leader(), "/in-sync")
        self.assertEqual(status, 503)
        self.assertIn(f"voter {replaced.node_id} has not fetched for", text)
        self.assertEqual(get(quorum.leader(), "/in-sync?scope=node")[0], 200)


class FrozenDisk(unittest.TestCase):
    def test_the_routes_respond_and_say_what_hangs(self):
        node = self.enterContext(watched(Node("castellan", start=False)))
        node.properties["metadata.log.dir"] = str(node.folder / "metadata")
        disk = LoopDisk.under(node)
        self.addCleanup(disk.close)
        node.format()
        node.start()
        node.create_topic("t")
        batch = wire.record_batch([(None, b"x")])
        node.produce("t", 0, batch)
        self.assertEqual(metrics(node)["castellan_broker_unresponsive_seconds"], 0)

        fsfreeze = shutil.which("fsfreeze", path="/usr/sbin:/sbin:/usr/bin")
        subprocess.run([fsfreeze, "--freeze", disk.path], check=True)
        try:
            with node.connect(timeout=0.5) as client, self.assertRaises(OSError):
                client.produce("t", 0, batch)
            wait_until(lambda: "has not responded" in get(node, "/ready")[1], 30, "the node is not ready")
            for path, expected in ("/ready", 503), ("/ready?scope=node", 503), ("/in-sync", 503), ("/live", 200):
                status, text = get(node, path)
                self.assertEqual(status, expected, path)
                self.assertIn(f"the file system of {node.data} hangs", text)
            self.assertGreaterEqual(metrics(node)["castellan_broker_unresponsive_seconds"], 3)
            wait_until(lambda: "event loop has not responded" in node.log_text(), 30, node.log_tail)
        finally:
            subprocess.run([fsfreeze, "--unfreeze", disk.path], check=True)
        wait_until(lambda: get(node, "/ready")[0] == 200, 60, "the node is ready again")
        self.assertEqual(get(node, "/live"), (200, "live\n"))


if __name__ == "__main__":
    unittest.main()
