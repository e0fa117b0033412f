# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Partitions get a leader again without an operator, after a node or a folder has gone for good."""

import shutil
import socket
import unittest

from lib import wire
from lib.cluster import Cluster
from lib.messages import ask
from lib.node import Node, wait_until
from lib.ports import free_ports
from lib.runbook import SHORT_TIMEOUTS, TOPIC, Records, Runbook, SeparateRoles, start

OFFLINE = Runbook("offline-partitions")


class MissingNode(unittest.TestCase):
    def lose_a_node_in_an_outage(self, missing, min_isr):
        cluster = self.enterContext(Cluster(properties=SHORT_TIMEOUTS))
        records = Records(cluster.nodes, partitions=3, min_isr=min_isr)
        records.write(3)
        records.wait_for_isr(*cluster.nodes)
        for node in cluster.nodes:
            node.pause()  # No node may notice the end of another one.
        for node in cluster.nodes:
            node.kill()
        start(*(node for node in cluster.nodes if node.node_id != missing))
        records.assert_all_served()
        records.write(1)
        cluster.node(missing).start()
        records.assert_all_served()

    def test_two_nodes_serve_after_a_crash_of_all_three(self):
        self.lose_a_node_in_an_outage(missing=3, min_isr=1)

    def test_two_nodes_accept_records_that_need_two_copies_after_a_crash_of_all_three(self):
        self.lose_a_node_in_an_outage(missing=2, min_isr=2)

    def test_a_crashed_leader_does_not_wait_for_an_unregistered_broker(self):
        cluster = self.enterContext(SeparateRoles())
        first, second, third = cluster.brokers
        cluster.kill(third)
        records = Records([first, second], min_isr=1)
        cluster.kill(second)
        with first.connect() as connection:
            self.assertEqual(ask(connection, "UnregisterBroker", 0, BrokerId=102)["ErrorCode"], 0)
        records.write(3)
        cluster.kill(first)
        first.start()
        records.assert_all_served()
        self.assertNotIn("until a timeout", cluster.controllers[0].log_text())

    def test_a_load_balancer_for_clients_does_not_hide_a_crash(self):
        cluster = self.enterContext(SeparateRoles())
        broker = cluster.broker
        balancer = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        (port,) = free_ports(1)
        inside = f"PLAINTEXT://{broker.bootstrap}"
        broker.restart(
            properties={
                "listeners": f"OUTSIDE://127.0.0.1:{port},{inside}",
                "advertised.listeners": f"OUTSIDE://127.0.0.1:{balancer.getsockname()[1]},{inside}",
                "listener.security.protocol.map": "OUTSIDE:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
            }
        )
        balancer.settimeout(30)
        balancer.accept()[0].close()  # The controller has tried the new addresses.
        Records(cluster.brokers).write(1)
        cluster.kill(broker)
        self.assertRegex(cluster.controllers[0].log_text(), r"Broker 101 at epoch \d+ is fenced: it is gone")


def leaders(connection):
    return [leader for leader, _, _ in connection.replicas(["t"])["t"].values()]


class MissingFolders(unittest.TestCase):
    def test_a_topic_whose_folders_are_all_removed_is_empty(self):
        cluster = self.enterContext(SeparateRoles())
        records = Records(cluster.brokers, partitions=3)
        records.write(3)
        for broker in cluster.brokers:
            broker.stop()
            for folder in broker.data.glob(f"{TOPIC}-*"):
                shutil.rmtree(folder)
        start(*cluster.brokers)
        records.values = [[], [], []]
        records.assert_all_served()
        records.write(1)
        records.assert_all_served()
        self.assertEqual(cluster.counter("castellan_empty_replica_elections_total"), 3)

    def test_one_forced_election_replaces_the_folders_of_all_only_replicas(self):
        node = self.enterContext(Node("castellan"))
        node.create_topic("t", partitions=2)
        batch = wire.record_batch([(None, b"lost")])
        for partition in (0, 1):
            node.produce("t", partition, batch)
        node.stop()
        for folder in node.data.glob("t-*"):
            shutil.rmtree(folder)
        for end in (node.kill, node.stop):
            node.start()
            with node.connect() as connection:
                wait_until(lambda c=connection: leaders(c) == [-1, -1], 30, node.log_tail)
            end()
        node.start()
        self.assertIn("kafka-leader-election.sh --election-type unclean", node.log_text())
        self.assertEqual(list(node.data.glob("t-*")), [])
        OFFLINE.run("--all-topic-partitions", {"HOST:PORT": node.bootstrap})
        for partition in (0, 1):  # The leader may change once more, and the retry is then stored twice.
            node.produce("t", partition, wire.record_batch([(None, b"new")]))
            with node.connect() as connection:
                self.assertEqual(connection.read_all("t", partition)[0], (0, None, b"new"))


if __name__ == "__main__":
    unittest.main()
