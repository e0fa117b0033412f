# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A new broker of Apache Kafka has no voter set. It exits if a voter names a leader without its address."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until
from lib.quorum import Quorum


class LostLeader(unittest.TestCase):
    def test_a_new_kafka_broker_survives_a_voter_that_has_lost_its_leader(self):
        with Quorum(["castellan"] * 3, "kafka", start=False) as quorum:
            for node in quorum.nodes():
                node.format()
            for controller in quorum.controllers:
                controller.start()
            quorum.wait_until_the_leader_is_named()
            leader_id = int(quorum.status()["LeaderId"])
            survivor, other, leader = sorted(quorum.controllers, key=lambda node: node.node_id == leader_id)
            other.kill()
            leader.kill()

            broker = quorum.broker.start(wait=False)
            state = broker.data / "__cluster_metadata-0" / "quorum-state"

            def has_heard():
                self.assertTrue(broker.running(), broker.log_tail())
                return state.exists() and f'"leaderId":{leader_id}' in state.read_text()

            wait_until(has_heard, 90, f"the broker hears of the leader from voter {survivor.node_id}")
            other.start()
            leader.start()
            broker.wait_ready(90)


if __name__ == "__main__":
    unittest.main()
