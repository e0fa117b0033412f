# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""KafkaShareConsumer on three nodes of which one is killed; share state in a directory that changes hands.

SHARE_MIXED=1 adds a cluster of both kinds, in which either's partitions have their state with the other.
"""

import os
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import clients, maven, wire  # noqa: E402
from lib.cluster import Cluster  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.sharing import ACCEPT, REJECT, RELEASE, Queue, configure  # noqa: E402

PARTITIONS, RECORDS = 6, 100
PROPERTIES = {
    "share.coordinator.state.topic.num.partitions": "3",
    "share.coordinator.snapshot.update.records.per.snapshot": "2",
    "group.share.heartbeat.interval.ms": "500",
    "group.share.min.heartbeat.interval.ms": "500",
}


def setUpModule():
    maven.libraries()


class ShareGroups(unittest.TestCase):
    def consume_through_a_kill(self, kinds):
        properties = {**PROPERTIES, "share.coordinator.state.topic.replication.factor": "3"}
        cluster = self.enterContext(Cluster(kinds, properties))
        configure(cluster.nodes[0], "jobs", share_auto_offset_reset="earliest")
        cluster.create("jobs", PARTITIONS)
        for partition in range(PARTITIONS):
            for _ in range(RECORDS // 10):
                cluster.leader("jobs", partition).produce("jobs", partition, wire.record_batch([(None, b"job")] * 10))
        source = Path(__file__).resolve().parent / "Sharer.java"
        command, output = clients.java_program(source, cluster.bootstrap, "jobs"), cluster.nodes[0].folder / "out"
        with output.open("w") as file:
            consumer = self.enterContext(subprocess.Popen(command, stdout=file))
        self.addCleanup(consumer.kill)

        def accepted():
            self.assertIsNone(consumer.poll(), "the consumer has ended")
            confirmed = {}
            for partition, offset, is_confirmed in map(str.split, output.read_text().split("\n")[:-1]):
                self.assertFalse(confirmed.get((partition, offset)), f"{offset} of {partition} came again")
                confirmed[partition, offset] = is_confirmed == "true"
            return len(confirmed)

        wait_until(lambda: accepted() >= RECORDS, 180, "the first records are accepted")
        cluster.nodes[0].kill()
        wait_until(lambda: accepted() == PARTITIONS * RECORDS, 180, lambda: f"only {accepted()} are accepted", 0.2)

    def test_every_record_is_accepted_and_none_comes_again_though_a_node_is_killed(self):
        self.consume_through_a_kill(None)

    if os.environ.get("SHARE_MIXED"):

        def test_the_same_with_nodes_of_both_kinds(self):
            self.consume_through_a_kill(["castellan", "castellan", "kafka"])

    def test_either_kind_goes_on_with_the_state_of_the_other(self):
        node = self.enterContext(Node(properties=PROPERTIES))
        queue = Queue(node, "carried")
        queue.feed(9)
        turns = [
            ("kafka", [(0, 8, 1)], [(0, 0, ACCEPT), (1, 1, RELEASE), (2, 2, REJECT), (3, 3, ACCEPT)]),
            (node.kind, [(1, 1, 2), (4, 8, 1)], [(1, 1, RELEASE), (4, 4, ACCEPT), (6, 6, REJECT), (7, 7, ACCEPT)]),
        ]
        for next_kind, delivered, acknowledgements in turns:
            with queue.member() as member:
                self.assertEqual(member.take(), delivered)
                self.assertEqual({member.acknowledge(batch) for batch in acknowledgements}, {0})
                node.kill()
            node.restart(next_kind)
        queue.wait_done(6)
        with queue.member() as member:
            self.assertEqual(member.take(), [(1, 1, 3), (5, 5, 1), (8, 8, 1)])


if __name__ == "__main__":
    unittest.main()
