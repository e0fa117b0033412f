# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Castellan and Apache Kafka as voters of one quorum, and each one's broker beside the other's controllers."""
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.decoded_log import assert_decoded_logs_agree  # noqa: E402
from lib.quorum import Quorum  # noqa: E402


class MixedQuorumTest(unittest.TestCase):
    def lead_in_turn(self, kinds, broker_kind):
        with Quorum(kinds, broker_kind) as quorum:
            names = []
            for controller in quorum.controllers:
                quorum.make_lead(controller)
                quorum.create(f"by-{controller.node_id}")
                controller.kill()
                quorum.create(f"after-{controller.node_id}", timeout=60)
                controller.start()
                names += [f"by-{controller.node_id}", f"after-{controller.node_id}"]
            quorum.wait_for_topics(names, timeout=60)
            quorum.broker.create_topic("through-the-broker")
            quorum.broker.produce("through-the-broker", 0, wire.record_batch([(None, b"value")]))
            ours, theirs = quorum.describe("--status"), quorum.describe("--status", kind="kafka")
            self.assertEqual(voters_of(ours), voters_of(theirs))
            assert_decoded_logs_agree(quorum)

    def test_two_of_ours_and_one_of_theirs(self):
        self.lead_in_turn(["castellan", "kafka", "castellan"], "castellan")

    def test_two_of_theirs_and_one_of_ours(self):
        self.lead_in_turn(["kafka", "castellan", "kafka"], "castellan")

    def test_voters_of_either_kind_are_changed_by_either_tool(self):
        with Quorum(["castellan"] * 3, "castellan") as quorum:
            theirs, ours = quorum.new_controller(4, "kafka"), quorum.new_controller(5, "castellan")
            for controller, how in ((theirs, {"kind": "castellan"}), (ours, {"kind": "kafka", "by_broker": True})):
                self.assertIn(f"Added controller {controller.node_id}", quorum.add_voter(controller, **how))
            self.assertEqual(quorum.voter_ids(), [1, 2, 3, 4, 5])
            leader = quorum.leader()
            other = ours if leader is theirs else theirs  # a new voter may have been elected
            for controller, how in ((leader, {"kind": "kafka"}), (other, {"by_broker": True})):
                self.assertIn(f"Removed KRaft controller {controller.node_id}", quorum.remove_voter(controller, **how))
                quorum.create(f"without-{controller.node_id}")
            self.assertEqual(len(quorum.voter_ids()), 3)
            assert_decoded_logs_agree(quorum)

    def test_their_leader_adds_and_removes_voters_of_either_kind_by_either_tool(self):
        with Quorum(["kafka"] * 3, "castellan") as quorum:
            ours, theirs = quorum.new_controller(4, "castellan"), quorum.new_controller(5, "kafka")
            self.assertIn("Added controller 4", quorum.add_voter(ours, kind="kafka"))
            self.assertIn("Added controller 5", quorum.add_voter(theirs, kind="castellan"))
            self.assertEqual(quorum.voter_ids(), [1, 2, 3, 4, 5])
            leader = quorum.leader()
            other = theirs if leader is ours else ours  # a new voter may have been elected
            for controller, how in ((leader, {"kind": "castellan"}), (other, {"kind": "kafka"})):
                self.assertIn(f"Removed KRaft controller {controller.node_id}", quorum.remove_voter(controller, **how))
                quorum.create(f"without-{controller.node_id}", timeout=60)
            self.assertEqual(len(quorum.voter_ids()), 3)
            assert_decoded_logs_agree(quorum)

    def test_a_removed_leader_goes_on_knowing_who_leads(self):
        with Quorum(["castellan"] * 3, "castellan") as quorum:
            for how in ({"kind": "kafka"}, {"kind": "castellan"}):
                leader = quorum.leader()
                quorum.remove_voter(leader, **how)
                # Asked at its own address alone, by a tool that keeps to the first node that answers.
                everybody, quorum.bootstrap_controllers = quorum.bootstrap_controllers, f"127.0.0.1:{leader.controller_port}"
                begun = time.monotonic()
                self.assertIn("Added controller", quorum.add_voter(leader, **how))
                self.assertLess(time.monotonic() - begun, 15)
                self.assertEqual(quorum.voter_ids(), [1, 2, 3])
                quorum.bootstrap_controllers = everybody

    def test_their_broker_beside_our_controllers(self):
        with Quorum(["castellan"] * 3, "kafka") as quorum:
            quorum.broker.create_topic("orders", 3)
            quorum.broker.produce("orders", 1, wire.record_batch([(None, b"value")]))
            leader = quorum.leader()
            leader.kill()
            quorum.create("after", timeout=60)
            quorum.wait_for_topics(["orders", "after"], timeout=60)
            self.assertEqual(quorum.broker.stop(), 143)

    def test_our_broker_beside_their_controllers(self):
        with Quorum(["kafka"] * 3, "castellan") as quorum:
            quorum.broker.create_topic("orders", 3)
            quorum.broker.produce("orders", 1, wire.record_batch([(None, b"value")]))
            leader = quorum.leader()
            leader.kill()
            quorum.create("after", timeout=60)
            quorum.broker.create_topic("through-the-new-leader")
            quorum.wait_for_topics(["orders", "after"], timeout=60)
            self.assertEqual(quorum.broker.stop(), 0)


def voters_of(status):
    return next(line for line in status.splitlines() if line.startswith("CurrentVoters:"))


if __name__ == "__main__":
    unittest.main()
