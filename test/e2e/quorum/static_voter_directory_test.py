# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A voter of a static quorum counts by its node id, also after its metadata log has moved to another directory."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.static_quorum import static_quorum  # noqa: E402


class StaticVoterDirectory(unittest.TestCase):
    def test_a_voter_with_a_new_directory_id_is_a_follower_of_the_same_leader(self):
        with static_quorum() as quorum:
            leader = quorum.leader()
            moved, other = (controller for controller in quorum.controllers if controller is not leader)
            quorum.wait_caught_up()
            epoch = leader.newest_epoch()
            moved.kill()
            shutil.rmtree(moved.data)
            moved.format()
            moved.start()
            quorum.create("after-the-move")
            quorum.wait_caught_up(moved)
            roles = [row[6].strip() for row in quorum.replication() if int(row[0]) == moved.node_id]
            self.assertEqual(roles, ["Follower"])
            self.assertIn(f"voter {moved.node_id} fetches with another directory id", leader.log_text())
            other.kill()
            quorum.create("by-the-leader-and-the-moved-one")
            self.assertEqual(leader.newest_epoch(), epoch)


if __name__ == "__main__":
    unittest.main()
