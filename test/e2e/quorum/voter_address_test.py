# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A voter that moved to another port tells the leader, which writes the new address down once it has answered there (KIP-853)."""
import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until  # noqa: E402
from lib.ports import free_ports  # noqa: E402
from lib.quorum import Quorum  # noqa: E402
from lib.watching import answered, get, watched  # noqa: E402


class VoterAddressTest(unittest.TestCase):
    def endpoints(self, quorum):
        return {voter["id"]: voter["endpoints"] for voter in json.loads(quorum.status()["CurrentVoters"])}

    def test_an_address_enters_the_voters_once_it_answers(self):
        with Quorum(start=False) as quorum:
            for controller in quorum.controllers:
                watched(controller)
            quorum.start()
            leader = quorum.leader()
            mover = next(c for c in quorum.controllers if c is not leader)
            before = self.endpoints(quorum)[mover.node_id]
            new, closed = free_ports(2)

            # It tells others an address at which nobody answers: the entry stays as it is.
            mover.kill()
            mover.controller_port = new
            mover.properties["listeners"] = f"CONTROLLER://127.0.0.1:{new}"
            mover.properties["advertised.listeners"] = f"CONTROLLER://127.0.0.1:{closed}"
            mover.start()
            wait_until(lambda: answered(leader, "UpdateRaftVoter") > 0, 30, "the leader has looked for it there")
            quorum.create("after-the-answer")  # and after the record, if there were one
            self.assertEqual(self.endpoints(quorum)[mover.node_id], before)
            for path in ("/ready", "/in-sync"):
                status, text = get(mover, path)
                self.assertEqual(status, 503)
                self.assertIn("advertised address", text)

            mover.kill()
            mover.properties["advertised.listeners"] = f"CONTROLLER://127.0.0.1:{new}"
            mover.start()
            wanted = [f"CONTROLLER://127.0.0.1:{new}"]
            wait_until(lambda: self.endpoints(quorum)[mover.node_id] == wanted, 40, lambda: f"the new address: {quorum.status()}", interval=0.2)
            # There it votes.
            other = next(c for c in quorum.controllers if c not in (leader, mover))
            other.kill()
            quorum.create("by-the-leader-and-the-moved-one")

    def test_a_fast_roll_to_new_addresses_keeps_the_quorum(self):
        with Quorum(start=False) as quorum:
            for controller in quorum.controllers:
                watched(controller)
            quorum.start()
            leader = quorum.leader()
            for mover in sorted(quorum.controllers, key=lambda controller: controller is leader):
                mover.stop()
                mover.controller_port = free_ports(1)[0]
                for key in ("listeners", "advertised.listeners"):
                    mover.properties[key] = f"CONTROLLER://127.0.0.1:{mover.controller_port}"
                quorum.bootstrap_controllers = ",".join(f"127.0.0.1:{c.controller_port}" for c in quorum.controllers)
                mover.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
                mover.start()
                wait_until(lambda: get(mover, "/ready")[0] == 200, 30, lambda: get(mover, "/ready")[1])
                self.assertEqual(self.endpoints(quorum)[mover.node_id], [mover.properties["listeners"]])
            quorum.create("after-the-roll")


if __name__ == "__main__":
    unittest.main()
