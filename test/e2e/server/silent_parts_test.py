# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A voter that does not fetch, and a broker whose disk hangs, are reported while everything else responds."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.doctor import format_node
from lib.node import wait_until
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


if __name__ == "__main__":
    unittest.main()
