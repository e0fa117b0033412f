# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan quorum add`, `remove`, `replace` and `transfer-leadership`, and `castellan cluster nodes`."""

import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until
from lib.operating import castellan, history
from lib.quorum import Broker, Creator, Quorum
from lib.voter_commands import change_voters_under_load, replace_disk
from lib.watching import get, watched


class VoterCommands(unittest.TestCase):
    def setUp(self):
        self.quorum = self.enterContext(Quorum(["castellan"] * 3, start=False))
        watched(self.quorum.broker)
        self.quorum.start()
        self.at = f"-b {self.quorum.broker.bootstrap}"

    def test_voters_change_under_load_and_the_history_has_each_change(self):
        change_voters_under_load(self, self.quorum)
        changes = [one for one in history(f"controller {self.at}") if one["property"] == "voter" and one["principal"]]
        self.assertEqual([bool(one["new"]) for one in changes], [False, True, True, False])
        self.assertEqual([one["resource"] for one in changes[:3]], ["3", "3", "4"])

    def test_each_voter_gets_the_leadership_under_load(self):
        with Creator(self.quorum, pause=0.02) as load:
            for node_id in (1, 2, 3, 1):
                self.assertIn(
                    f"Node {node_id} is the leader", castellan(f"quorum transfer-leadership {node_id} {self.at}")
                )
                self.assertEqual(self.quorum.leader().node_id, node_id)
                load.wait_for_more()
        self.assertIn("Would ask", castellan(f"quorum transfer-leadership 2 --dry-run {self.at}"))
        self.quorum.controllers[2].kill()
        self.assertIn("Voter 3 does not run", castellan(f"quorum transfer-leadership 3 --timeout 1 {self.at}", 1))
        self.assertEqual(self.quorum.leader().node_id, 1)

    def test_a_node_that_cannot_be_a_voter_is_named(self):
        self.assertIn("has not registered as a controller", castellan(f"quorum add 101 --timeout 1 {self.at}", 1))
        self.assertIn("Node 9 does not fetch", castellan(f"quorum add 9 --dry-run {self.at}", 1))
        self.assertIn("give the node.id", castellan(f"quorum add three {self.at}", 1))
        unknown = f"quorum remove-controller -i 9 -d {self.quorum.controllers[0].directory_id} --dry-run {self.at}"
        self.assertIn("There is no voter 9", castellan(unknown.replace("-d ", "-d="), 1))

    def test_a_voter_is_not_replaced_by_a_broker_with_its_node_id(self):
        self.quorum.controllers[2].kill()
        broker = self.enterContext(Broker("castellan", 3))
        broker.properties["controller.quorum.bootstrap.servers"] = self.quorum.bootstrap_controllers
        broker.format()
        broker.start()
        self.assertIn("Node 3 is no running controller", castellan(f"quorum replace 3 --timeout 5 {self.at}", 1))
        self.assertEqual(len(self.quorum.voter_ids()), 3)

    def test_the_tools_show_a_half_replaced_controller(self):
        third = self.quorum.controllers[2]
        replace_disk(third)
        castellan(f"quorum replace 3 --dry-run {self.at}")
        self.assertRegex(castellan(f"doctor {self.at}", 2), f"(?s){third.written_directory_id()}.*quorum replace 3")
        nodes = {one["id"]: one for one in json.loads(castellan(f"cluster nodes --json {self.at}"))}
        self.assertEqual(nodes[3]["quorum"], "voter with a new disk")
        self.assertEqual({(one["program"], one["state"]) for one in nodes.values()}, {("Castellan", "up")})
        self.assertEqual([nodes[1]["roles"], nodes[101]["roles"]], ["controller", "broker"])
        self.assertIn(nodes[101]["release"], castellan("version"))
        self.assertIn("tolerates no failure", castellan(f"quorum remove 3 {self.at}"))
        self.assertRegex(castellan(f"doctor {self.at}", 2), "(?s)Controller 3 runs, but is no voter.*quorum add 3")

    def test_a_running_broker_is_unregistered_only_by_force_and_is_then_not_ready(self):
        for at in (self.at, f"--bootstrap-controller {self.quorum.bootstrap_controllers}"):
            self.assertIn("Stop it first, or add --force", castellan(f"cluster unregister --id 101 {at}", 1))
        castellan(f"cluster unregister --id 101 --force {self.at}")
        wait_until(lambda: get(self.quorum.broker, "/ready")[0] == 503, 30, "it is not ready")
        self.assertIn("unregistered. Restart it", str(get(self.quorum.broker, "/ready")))


if __name__ == "__main__":
    unittest.main()
