# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A quorum was rebuilt without node 3. It has lost a partition's leader epoch, and gives it out again.

Node 3 has the later copy, with a record of that epoch. The commands that it names must replace its replica.
"""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import messages, wire
from lib.cluster import Cluster
from lib.node import wait_until
from lib.quorum import committed_offset, offline_command
from lib.rebuild import bring_back, compare, longest_log, recover_from
from lib.restore import IDLE_INTERVAL, named_options, restore, starts, take_snapshot
from lib.runbook import SHORT_TIMEOUTS


class LostLeaderEpoch(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(properties={**IDLE_INTERVAL, **SHORT_TIMEOUTS}))
        *self.earlier, self.last = self.cluster.nodes
        self.cluster.ask(lambda connection: connection.create_topic("orders", replicas=[[1, 2, 3]]) == 0)
        self.cluster.ask(lambda connection: connection.create_topic("single", replicas=[[3]]) == 0)
        self.cluster.wait_all_in_sync()
        self.produce("orders", 0, b"common")
        self.produce("single", 0, b"only copy")
        for node in self.earlier:
            take_snapshot(node)

    def produce(self, topic, partition, value):
        """Tries every node, because one that lags names an earlier leader."""
        batch = wire.record_batch([(None, value)])
        self.cluster.ask(lambda connection: connection.produce(topic, partition, batch)[0] == 0, what="a leader")

    def restart(self, node):
        node.restart()
        self.cluster.wait_all_in_sync()

    def add_partition(self):
        topics = [{"Name": "orders", "Count": 2, "Assignments": [{"BrokerIds": [1, 2, 3]}]}]
        with self.earlier[0].connect(timeout=30) as connection:
            response = messages.ask(connection, "CreatePartitions", 2, Topics=topics, TimeoutMs=20000)
        self.assertEqual(response["Results"][0]["ErrorCode"], 0)

    def reassign(self, replicas):
        topics = [{"Name": "orders", "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}]
        with self.last.connect(timeout=30) as connection:
            messages.ask(connection, "AlterPartitionReassignments", 0, Topics=topics, TimeoutMs=20000)
            wait_until(lambda: connection.replicas(["orders"])["orders"][0][1] == replicas, 30, "it is reassigned")

    def restore_all(self):
        take_snapshot(self.last)
        restore(self.cluster.nodes)
        first, second = self.earlier
        recover_from(first, longest_log(compare(first, [second])))
        first.start()
        bring_back(second, first)
        self.cluster.ask(self.force_elections)
        wait_until(lambda: self.cluster.in_sync("orders") == {1, 2}, 30, "the others serve")

    def force_elections(self, connection):
        topics = [{"Topic": "orders", "Partitions": [0]}]
        messages.ask(connection, "ElectLeaders", 1, ElectionType=1, TopicPartitions=topics, TimeoutMs=4000)
        return connection.replicas(["orders"])["orders"][0][0] >= 0

    def assert_replica_is_replaced(self, partition=0):
        last = self.last
        self.produce("orders", partition, b"after the restore")
        segments = [path.read_bytes() for path in last.data.glob(f"orders-{partition}/*.log")]
        # If both histories have used an epoch of the quorum, a message lists only the changes from that epoch on.
        for _ in range(5):
            if starts(last):
                break
            options, files = [*named_options(last), "--give-up-changes"], list(last.data.glob("orders-*/*"))
            self.assertEqual(offline_command(last, "drop-metadata", "--dry-run", *options).returncode, 0)
            self.assertEqual(list(last.data.glob("orders-*/*")), files)
            self.assertEqual(offline_command(last, "drop-metadata", "--yes", *options).returncode, 0)
        self.cluster.wait_all_in_sync()
        (replicated,) = {self.cluster.log_bytes(node, "orders", partition) for node in self.cluster.nodes}
        self.assertTrue(b"after the restore" in replicated and b"lost" not in replicated)
        self.assertIn(b"common", self.cluster.log_bytes(last, "orders"))
        self.assertEqual([path.read_bytes() for path in last.data.glob(f"orders-{partition}.*-stray/*.log")], segments)
        self.assertEqual(list(last.data.glob("single-*-stray")), [])
        self.assertEqual(self.cluster.ask(lambda connection: connection.read_all("single", 0))[0][2], b"only copy")

    def test_a_change_of_leader(self):
        for _ in range(2):  # The rebuilt quorum also changes the leader twice.
            self.restart(self.cluster.leader("orders"))
        self.produce("orders", 0, b"lost")
        self.restore_all()
        self.assert_replica_is_replaced()

    def test_a_change_of_leader_before_an_election_of_the_quorum(self):
        self.restart(self.cluster.leader("orders"))
        self.produce("orders", 0, b"lost")
        with wire.Connection(self.last.controller_port) as connection:
            active = wait_until(lambda: max(connection.active_controller(), 0), 30, "the quorum has a leader")
        self.restart(self.cluster.node(active))
        self.restore_all()
        self.assert_replica_is_replaced()

    def test_an_added_partition(self):
        self.add_partition()
        self.cluster.wait_in_sync("orders", partitions=2)
        self.produce("orders", 1, b"lost")
        self.restore_all()
        self.add_partition()
        self.assert_replica_is_replaced(partition=1)

    def test_a_reassignment_that_has_left_one_replica(self):
        self.reassign([2, 3])
        self.reassign([3])
        self.produce("orders", 0, b"lost")
        self.restore_all()
        self.assert_replica_is_replaced()

    def test_a_reassignment_that_only_a_snapshot_has(self):
        retention = {"metadata.max.retention.bytes": "1000", "internal.metadata.log.segment.bytes": "4096"}
        self.last.restart(properties={**retention, "metadata.log.max.record.bytes.between.snapshots": "2000"})
        self.cluster.wait_all_in_sync()
        self.reassign([2, 3])
        self.reassign([3])
        self.produce("orders", 0, b"lost")
        reassigned, log = committed_offset(self.last), self.last.metadata_log
        wait_until(lambda: min(int(path.stem) for path in log.glob("*.log")) > reassigned, 90, "retention deletes it")
        self.restore_all()
        self.assert_replica_is_replaced()


if __name__ == "__main__":
    unittest.main()
