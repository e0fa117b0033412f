# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The controller compares the logs after a crash of all brokers, also between this release and the previous one."""

import os
import unittest

from lib import wire
from lib.cluster import Cluster
from lib.node import wait_until
from lib.previous_release import previous_binary

PROPERTIES = {"broker.session.timeout.ms": "4000", "broker.heartbeat.interval.ms": "500"}


class LogComparison(unittest.TestCase):
    def begin(self, programs=(None,) * 4, **properties):
        """Brokers 1 to 3 have topic t, and node 4 is the controller. None stands for the program under test."""
        self.cluster = self.enterContext(Cluster(["castellan"] * 4, PROPERTIES | properties, start=False))
        *self.brokers, self.controller = self.cluster.nodes
        for node, program in zip(self.cluster.nodes, programs, strict=True):
            node.program = program
            node.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{self.controller.controller_port}"
            node.initial = ["--standalone"] if node is self.controller else []
            if node is not self.controller:
                listener = f"PLAINTEXT://{node.bootstrap}"
                node.properties |= {"process.roles": "broker", "listeners": listener, "advertised.listeners": listener}
            node.format()
        self.start(self.controller, *self.brokers)
        self.cluster.ask(lambda c: c.create_topic("t", replicas=[[1, 2, 3]]) == 0)
        self.write(b"first", acks=-1)

    def start(self, *nodes):
        for node in nodes:
            node.start(wait=False)
        for node in nodes:
            node.wait_ready()

    def kill_in_turn(self, *nodes):
        for node in nodes:
            node.kill()
            with self.controller.connect() as connection:
                wait_until(lambda gone=node.node_id: gone not in connection.metadata()[0], 60, "the broker is fenced")

    def write(self, value, acks=1):
        self.cluster.ask(lambda c: c.produce("t", 0, wire.record_batch([(None, value)]), acks=acks)[0] == 0)

    def wait_for_values(self, *values):
        self.cluster.ask(lambda c: tuple(r[2] for r in c.read_all("t", 0)) == values, 60, self.controller.log_tail)

    def test_uncommitted_records_of_two_later_epochs_do_not_beat_a_committed_one(self):
        self.begin()
        first, second, third = self.brokers
        third.stop()
        second.stop()
        self.write(b"committed later")
        first.stop()
        for _ in range(2):
            second.start()
            self.write(b"never committed")
            second.stop()
        self.start(first, third)
        self.wait_for_values(b"first", b"committed later")
        self.kill_in_turn(third, first)
        self.start(*self.brokers)
        self.cluster.wait_all_in_sync()
        self.wait_for_values(b"first", b"committed later")

    def test_a_last_leader_that_has_lost_synced_records_is_not_elected_by_the_timeout(self):
        self.begin(**{"castellan.unclean.recovery.timeout.ms": "0"})
        first, second, third = self.brokers
        third.stop()
        self.write(b"second", acks=-1)
        self.kill_in_turn(second)
        first.stop()
        second.start()  # It leaves the ELR.
        second.stop()
        self.controller.restart()  # It forgets that report.
        for segment in (first.data / "t-0").glob("*.log"):
            segment.unlink()
        self.start(first, third)
        expected = "waits for broker 2: replica 1 ends at offset 0 in epoch -1 and has lost records"
        wait_until(lambda: expected in self.controller.log_text(), 60, self.controller.log_tail)
        second.start()
        self.wait_for_values(b"first", b"second")

    def lose_the_last_leaders_tail(self, programs):
        self.begin(programs)
        segment = self.brokers[0].data / "t-0" / f"{0:020}.log"
        synced_bytes = segment.stat().st_size
        self.write(b"unsynced", acks=-1)
        self.kill_in_turn(*reversed(self.brokers))
        os.truncate(segment, synced_bytes)
        self.start(*self.brokers)
        self.cluster.wait_all_in_sync()
        self.wait_for_values(b"first", b"unsynced")

    def test_this_controller_compares_the_reports_of_both_releases(self):
        self.lose_the_last_leaders_tail([None, previous_binary(), previous_binary(), None])

    def test_the_previous_controller_compares_the_reports_of_both_releases(self):
        self.lose_the_last_leaders_tail([previous_binary(), None, None, previous_binary()])


if __name__ == "__main__":
    unittest.main()
