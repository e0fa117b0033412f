# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The commands of doc/operations/backup.md restore snapshots that are seconds apart, and repair what they leave open.

The snapshots of nodes 4 and 1 are early, and those of nodes 2 and 3 are late. Each partition is on one of these pairs.
"""

import itertools
import time
import unittest

from lib import clients, wire
from lib.backup_page import BackupPage
from lib.cluster import Cluster
from lib.load_case import IDEMPOTENT_PRODUCERS, SECONDS_BETWEEN_SNAPSHOTS, TRANSACTIONAL_PRODUCERS, LoadCase
from lib.node import wait_until
from lib.transactions import GROUP, NEW, OLD, TRANSACTION, Client, Producer, node_of, read_committed

EARLY, LATE = [4, 1], [2, 3]
PROTOCOLS = {"old": OLD, "new": NEW}
# Where each transaction has its coordinator and its partition.
CASES = {"unknown": (EARLY, LATE), "completed": (LATE, EARLY), "behind": (EARLY, LATE), "open": (LATE, LATE)}


class SnapshotBackup(LoadCase):
    def start_cluster(self, replicas):
        properties = {"min.insync.replicas": "1", "offsets.topic.num.partitions": "2"}
        cluster = self.enterContext(Cluster(["castellan"] * 4, properties, start=False))
        *voters, broker = self.nodes = cluster.nodes
        listener = f"PLAINTEXT://{broker.bootstrap}"
        broker.properties |= {"process.roles": "broker", "listeners": listener, "advertised.listeners": listener}
        addresses = [f"127.0.0.1:{node.controller_port}" for node in voters]
        initial = ",".join(f"{n.node_id}@{at}:{n.directory_id}" for n, at in zip(voters, addresses, strict=True))
        for node in cluster.nodes:
            node.properties["controller.quorum.bootstrap.servers"] = ",".join(addresses)
            node.initial = ["--initial-controllers", initial] if node in voters else []
            node.format()
            node.start(wait=False)
        for node in cluster.nodes:
            node.wait_ready()
        self.cluster, self.replicas = cluster, replicas
        assignments = [EARLY[:replicas], LATE[:replicas]]
        for topic in ("__transaction_state", "__consumer_offsets"):
            self.create(topic, assignments, {"cleanup.policy": "compact"})
        self.start_load(cluster, IDEMPOTENT_PRODUCERS + TRANSACTIONAL_PRODUCERS, assignments)

    def name_at(self, kind, prefix, pair):
        """Returns a group or a transactional id whose coordinator is on that pair of nodes."""
        names = (f"{prefix}-{number}" for number in itertools.count())
        return next(name for name in names if node_of(self.nodes, (kind, name)).node_id in pair)

    def begin_transactions(self):
        """Each producer has a topic of its own, in which it has committed one record."""
        self.producers = {}
        self.early_group = self.name_at(GROUP, "early", EARLY)
        for (case, (coordinator, partition)), protocol in itertools.product(CASES.items(), PROTOCOLS):
            topic = f"{case}-{protocol}"
            self.create(topic, [partition[: self.replicas]])
            name = self.name_at(TRANSACTION, topic, coordinator)
            producer = self.producers[topic] = self.enterContext(Producer(self.nodes, name, PROTOCOLS[protocol]))
            producer.write(topic, 0, b"before")
            producer.send_offset(self.early_group, topic, 1)
            producer.end(commit=True)
            read_committed(self.nodes, topic)
            if case != "unknown":
                producer.write(topic, 0, b"open")
                producer.send_offset(self.early_group, topic, 2)

    def continue_transactions(self):
        for protocol in PROTOCOLS:
            self.producers[f"unknown-{protocol}"].write(f"unknown-{protocol}", 0, b"open")
            self.producers[f"completed-{protocol}"].end(commit=True)
            read_committed(self.nodes, f"completed-{protocol}")
            behind = self.producers[f"behind-{protocol}"]
            behind.end(commit=False)
            for _ in range(5):
                behind.start_anew()
            behind.write(f"behind-{protocol}", 0, b"open")

    def assert_transactions_are_aborted_and_their_ids_work(self):
        for topic, old in self.producers.items():
            with self.subTest(topic), Client(self.nodes) as client:
                self.assertEqual([key for key, _ in read_committed(self.nodes, topic)], [b"before"])
                self.assertEqual(client.stable_offset(self.early_group, topic), 1)
                with Producer(self.nodes, old.name, old.protocol) as producer:
                    producer.write(topic, 0, b"after")
                    producer.end(commit=True)
                self.assertEqual([key for key, _ in read_committed(self.nodes, topic)], [b"before", b"after"])

    def committed_offset(self, group):
        with Client(self.nodes) as client:
            return client.stable_offset(group, "consumed")

    def feed(self, group, count):
        """Writes records to an early partition, and waits until the group has committed them."""
        for _ in range(count):
            last = self.cluster.leader("consumed").produce("consumed", 0, wire.record_batch([(b"key", b"")]))
        wait_until(lambda: self.committed_offset(group) == last + 1, 60, f"{group} commits offset {last + 1}")

    def start_consumers(self):
        self.create("consumed", [EARLY[: self.replicas]])
        groups = self.name_at(GROUP, "behind", EARLY), self.name_at(GROUP, "ahead", LATE)
        members = [clients.client("confluent").member(self.cluster.bootstrap, "consumed", group) for group in groups]
        for group, member in zip(groups, members, strict=True):
            self.addCleanup(member.end)
            self.feed(group, 2)
        wait_until(lambda: self.committed_offset(groups[0]) == 4, 60, "both groups have committed")
        return groups, members

    def back_up_and_restore(self, replicas):
        self.start_cluster(replicas)
        self.begin_transactions()
        groups, members = self.start_consumers()
        page = self.enterContext(BackupPage([self.cluster.node(node_id) for node_id in EARLY + LATE]))

        def snapshot(node):
            self.take_snapshot(node)
            if node.node_id == EARLY[-1]:
                self.continue_transactions()
                self.feed(groups[1], 3)
                time.sleep(SECONDS_BETWEEN_SNAPSHOTS)  # This delay is the subject of the test.

        first_snapshot = time.monotonic()
        self.assertTrue(page.take_snapshots(snapshot))
        for member in members:
            member.end()
        self.return_to_snapshots(first_snapshot)

        aborted = page.restore(lambda nodes: [node.start(wait=False) for node in nodes])
        hanging = {f"{case}-{protocol}-0" for case in ("unknown", "completed", "behind") for protocol in PROTOCOLS}
        self.assertLessEqual(hanging | {"__consumer_offsets-0"}, set(aborted))
        self.assert_transactions_are_aborted_and_their_ids_work()
        self.assertEqual([self.committed_offset(group) for group in groups], [4, 4])
        self.workload.resume()
        self.wait_for_progress()
        self.assert_promised_records_are_read_once()

    def test_partitions_with_one_replica(self):
        self.back_up_and_restore(replicas=1)

    def test_partitions_with_two_replicas(self):
        self.back_up_and_restore(replicas=2)


if __name__ == "__main__":
    unittest.main()
