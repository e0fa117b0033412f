# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Our consumer shares a group, as its leader and as a follower, and no record is read twice when partitions move.

The other member is Apache Kafka's under the cooperative assignor, and with ALL_COMMANDS=1 under all; else one of ours.
"""

import os
import unittest

from lib import kafka_tools, maven
from lib.node import Node, wait_until
from lib.record_tools import Running, command

ASSIGNOR = "--assignment-strategy org.apache.kafka.clients.consumer.{}Assignor"
QUICK = {"group.consumer.min.heartbeat.interval.ms": "100", "group.consumer.heartbeat.interval.ms": "100"}


def readings(member):
    """(time, value, whether the member says that it could not commit it)

    Java's cooperative member reads on while it joins, cannot commit meanwhile, and gives partitions up without another
    try (ConsumerCoordinator.onJoinComplete). Their next owner, of whatever make, reads those records again.
    """
    failed = False
    for event in reversed(member.events("")):
        if event["name"] == "offsets_committed":
            failed = not event["success"]
        elif event["name"] == "record_data":
            yield event["timestamp"], event["value"], failed


class SharedGroup(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(properties=QUICK))
        (cls.node.folder / "classic").write_text("heartbeat.interval.ms=100")

    def settle(self, *members):
        def even():
            shares = [member.held() for member in members]
            return len(set().union(*shares)) == 6 and all(len(share) == 6 // len(members) for share in shares)

        wait_until(even, 60, lambda: [(member.held(), member.errors) for member in members], 0.1)

    def share(self, name, java=False):
        self.node.create_topic(name, 6)
        how = (
            f"{ASSIGNOR.format(name)} --command-config {self.node.folder}/classic"
            if name != "consumer"
            else "--group-protocol consumer"
        )
        line = f"verifiable-consumer --topic {name} --group-id {name} --verbose {how}"
        theirs = ours = command(f"{line} --enable-autocommit", self.node.bootstrap)
        if java or os.environ.get("ALL_COMMANDS"):
            main = kafka_tools.MAIN_CLASSES["kafka-verifiable-consumer"]
            theirs = maven.java(main, *command(line, self.node.bootstrap)[2:])
        first = self.enterContext(Running(ours))
        self.settle(first)
        writing = f"verifiable-producer --topic {name} --throughput 100 --repeating-keys 50"
        producer = self.enterContext(Running(command(writing, self.node.bootstrap)))
        other = self.enterContext(Running(theirs))
        self.settle(first, other)
        before = other.held()
        third = self.enterContext(Running(ours))
        self.settle(first, other, third)
        if "Sticky" in name:
            self.assertLess(other.held(), before)
        for leaving, staying in ((third, [first, other]), (first, [other])):
            leaving.end()
            self.settle(*staying)
        last = self.enterContext(Running(ours))
        self.settle(other, last)
        producer.end()
        sent = {event["value"] for event in producer.events("producer_send_success")}

        def read():
            return sorted(one for member in (first, other, third, last) for one in readings(member))

        wait_until(lambda: {value for _, value, _ in read()} == sent, 30, "all is read")
        for _, value, commit_failed in read():
            self.assertIn(value, sent, "it is read a second time")
            if not commit_failed:
                sent.remove(value)

    def test_range(self):
        self.share("Range")

    def test_round_robin(self):
        self.share("RoundRobin")

    def test_sticky(self):
        self.share("Sticky")

    def test_cooperative_sticky(self):
        self.share("CooperativeSticky", java=True)

    def test_consumer_protocol(self):
        self.share("consumer")
