# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The broker lease on real processes: silent controllers, a paused leader, a broken heartbeat connection."""

import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.node import wait_until  # noqa: E402
from lib.paths import skip, system_under_test  # noqa: E402
from lib.quorum import Broker, Quorum  # noqa: E402

LEADER_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER = 5, 6
BATCH = wire.record_batch([(None, b"value")])


def produce(node):
    with node.connect(timeout=30) as connection:
        return connection.produce("t", 0, BATCH, acks=1)[0]


def error_and_leader(node):
    with node.connect() as connection:
        return tuple(connection.metadata(["t"])[1]["t"][1][0][:2])


class Lease(unittest.TestCase):
    def start(self, session_ms, heartbeat_ms):
        """Only the controller is given the session timeout: the brokers have to ask for it."""
        if system_under_test() != "castellan":
            skip("Apache Kafka has no lease")
        quorum = Quorum(["castellan"], start=False, properties={"broker.session.timeout.ms": str(session_ms)})
        self.enterContext(quorum)
        self.controller, self.leader = quorum.controllers[0], quorum.broker
        self.follower = self.enterContext(Broker("castellan", 102))
        for broker in (self.leader, self.follower):
            broker.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
            broker.properties["broker.heartbeat.interval.ms"] = str(heartbeat_ms)
        quorum.start()
        self.follower.format()
        self.follower.start()
        with self.leader.connect() as connection:
            self.assertEqual(connection.create_topic("t", replicas=[[101, 102]]), 0)
        self.leader.produce("t", 0, BATCH)

    def wait_for_log(self, text):
        wait_until(lambda: text in self.leader.log_text(), 30, f"the leader logs '{text}'")

    def test_without_a_controller_records_are_accepted_as_long_as_the_follower_fetches(self):
        self.start(session_ms=2000, heartbeat_ms=200)
        self.wait_for_log("lasts 1100 ms")
        self.controller.pause()
        self.wait_for_log("has no lease")
        self.assertEqual(produce(self.leader), 0)
        self.follower.pause()
        wait_until(lambda: error_and_leader(self.leader) == (LEADER_NOT_AVAILABLE, -1), 30, "Metadata names no leader")
        self.assertEqual(produce(self.leader), NOT_LEADER_OR_FOLLOWER)
        with self.leader.connect() as connection:
            self.assertEqual(len(connection.read_all("t", 0)), 2)
        self.controller.process.send_signal(signal.SIGCONT)
        self.wait_for_log("holds its lease again")
        wait_until(lambda: produce(self.leader) == 0, 30, "the leader accepts records without its follower")

    def test_a_leader_that_was_paused_and_replaced_acknowledges_nothing(self):
        self.start(session_ms=2000, heartbeat_ms=200)
        self.wait_for_log("lasts 1100 ms")
        with self.leader.connect(timeout=30) as connection:
            self.leader.pause()
            wait_until(lambda: error_and_leader(self.follower) == (0, 102), 30, "the follower leads")
            self.controller.pause()  # so nobody tells the former leader
            connection.send_produce("t", 0, BATCH, acks=1)
            self.leader.process.send_signal(signal.SIGCONT)
            self.assertEqual(connection.produce_answer()[0], NOT_LEADER_OR_FOLLOWER)

    def test_a_broken_connection_ends_the_lease_without_waiting_for_a_heartbeat(self):
        self.start(session_ms=600_000, heartbeat_ms=200_000)
        self.wait_for_log("lasts 594000 ms")
        self.follower.pause()
        self.assertEqual(produce(self.leader), 0)
        self.controller.kill()
        self.wait_for_log("has no lease")
        self.assertEqual(produce(self.leader), NOT_LEADER_OR_FOLLOWER)


if __name__ == "__main__":
    unittest.main()
