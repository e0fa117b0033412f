# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Three combined nodes whose files have only their ids, roles, addresses and directories."""

from lib.cluster import Cluster
from lib.messages import ask
from lib.node import Node, wait_until
from lib.runbook import start

NEEDED = ("process.roles", "node.id", "controller.listener.names", "listeners", "advertised.listeners", "log.dirs")


class BareCluster(Cluster):
    def __init__(self, properties: dict[str, str] | None = None) -> None:
        """The nodes are not formatted yet."""
        super().__init__(["castellan"] * 3, start=False)
        voters = ",".join(f"{node.node_id}@127.0.0.1:{node.controller_port}" for node in self.nodes)
        for node in self.nodes:
            node.properties = {key: node.properties[key] for key in NEEDED}
            node.properties |= {"controller.quorum.voters": voters, **(properties or {})}
            node.initial = []

    def start(self) -> None:
        """Formats and starts the nodes, and creates the topic t without any number or setting."""
        for node in self.nodes:
            node.format()
        start(*self.nodes)
        self.ask(lambda connection: len(connection.metadata()[0]) == 3, what="three brokers")
        topics = [{"Name": "t", "NumPartitions": -1, "ReplicationFactor": -1}]
        with self.nodes[0].connect(timeout=30) as connection:
            (created,) = ask(connection, "CreateTopics", 5, Topics=topics)["Topics"]
        assert created["ErrorCode"] == 0, created
        wait_until(lambda: all((node.data / "t-0").exists() for node in self.nodes), 30, "each node has the topic")

    def followers(self) -> list[Node]:
        leader = self.leader("t")
        return [node for node in self.nodes if node is not leader]

    def reassign(self, *nodes: Node) -> None:
        """Returns when the partition has these replicas."""
        replicas = [node.node_id for node in nodes]
        topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}]
        self.ask(lambda c: not ask(c, "AlterPartitionReassignments", 0, TimeoutMs=30000, Topics=topics)["ErrorCode"])
        self.ask(lambda connection: connection.replicas(["t"])["t"][0][1] == replicas, what="the reassignment ends")

    def elect(self, node: Node) -> None:
        """Makes that node the preferred leader, and elects it."""

        def has_won(connection: object) -> bool:
            ask(connection, "ElectLeaders", 2, TopicPartitions=None, TimeoutMs=30000)
            return self.leader("t") is node

        self.reassign(node, *(other for other in self.nodes if other is not node))
        self.ask(has_won, what=f"node {node.node_id} leads")
