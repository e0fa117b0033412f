# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Feature levels go down and up under load, the upgrade guide works, and an unsupported level stops a node."""

import re
import shlex
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster, Writer
from lib.levels import (
    AUTHORIZED,
    acl_hosts_and_users,
    add_acls_and_user,
    features,
    finalized,
    raise_stored_level,
    wait_for_level,
)
from lib.messages import ask
from lib.node import Node, wait_until
from lib.paths import ROOT, castellan_binary, skip, system_under_test
from lib.quorum import Quorum


def setUpModule():
    if system_under_test() != "castellan":
        skip("Apache Kafka has no lossy downgrade")


def start_at(cluster, release):
    for node in cluster.nodes:
        node.initial += ["--release-version", release]
        node.format()
        node.start(wait=False)
    for node in cluster.nodes:
        node.wait_ready()


class FeatureLevels(unittest.TestCase):
    def test_down_to_the_lowest_level_and_up_again_twice_without_a_client_error(self):
        with Cluster(properties={**AUTHORIZED, "broker.heartbeat.interval.ms": "100"}) as cluster:
            first = cluster.nodes[0]
            cluster.create("load", 3)
            cluster.wait_in_sync("load", 3)
            writers = [Writer(cluster, "load", partition, pause=0.005).start() for partition in range(3)]
            errors_at_start = [dict(writer.errors) for writer in writers]
            highest = finalized(first)

            def clients_continue(topic):
                for writer in writers:
                    writer.wait_for_next()
                with first.connect() as connection:
                    self.assertEqual(connection.create_topic(topic), 0)
                    self.assertEqual(connection.delete_topic(topic), 0)

            def everything_is_registered():
                listed = features(first, "downgrade", "--release-version", "3.3", "--unsafe", "--dry-run", code=None)
                return all(f"{what} (3)" in listed for what in ("directory ids", "log directories", "registrations"))

            for turn in (1, 2):
                add_acls_and_user(first, "load")
                self.assertIn("carol", features(first, "downgrade", "--release-version", "3.3", "--unsafe"))
                wait_for_level(cluster.nodes, 7)
                for node in cluster.nodes:
                    self.assertEqual(acl_hosts_and_users(node), (["*"], []))
                    done = "the downgrade is complete"
                    wait_until(lambda n=node, t=turn, d=done: n.log_text().count(d) == t, 30, done)
                clients_continue(f"low-{turn}")
                features(first, "--upgrade-all")
                wait_for_level(cluster.nodes, 33)
                self.assertEqual(finalized(first), highest)
                wait_until(everything_is_registered, 30, "directories and controllers are registered again")
                clients_continue(f"high-{turn}")

            for writer in writers:
                writer.stop()
                writer.check()
            self.assertEqual([writer.errors for writer in writers], errors_at_start)
            self.assertEqual([line for node in cluster.nodes for line in node.last_errors()], [])

    def test_a_node_that_missed_a_downgrade_logs_the_level_of_its_snapshot(self):
        with Quorum(["castellan"]) as quorum:
            [controller] = quorum.controllers
            quorum.broker.stop()
            tool = [castellan_binary(), "features", "--bootstrap-controller", quorum.bootstrap_controllers]
            subprocess.run(
                [*tool, "downgrade", "--feature", "metadata.version=32"], capture_output=True, timeout=60, check=True
            )
            wait_until(lambda: "the downgrade is complete" in controller.log_text(), 30, "the old segments are gone")
            quorum.broker.start()
            self.assertRegex(quorum.broker.log_text(), r"has skipped to metadata snapshot .*metadata.version 4.4-IV1")

    def test_a_downgrade_names_the_running_groups_that_it_stops(self):
        def join():
            ask(connection, "FindCoordinator", 4, KeyType=0, CoordinatorKeys=["live"])
            member = {
                "MemberId": "m",
                "RebalanceTimeoutMs": 60000,
                "SubscribedTopicNames": ["t"],
                "TopicPartitions": [],
            }
            return ask(connection, "ConsumerGroupHeartbeat", 1, GroupId="live", **member)["ErrorCode"] == 0

        with Node() as node, node.connect() as connection:
            wait_until(join, 30, "the consumer has joined")
            release = ["downgrade", "--release-version", "3.9", "--unsafe"]
            for arguments in ([*release, "--dry-run"], ["disable", "--feature", "group.version"]):
                self.assertIn("These groups have members: live.", features(node, *arguments))

    def test_the_commands_of_the_upgrade_guide(self):
        commands = re.findall(
            r"^ {4,}kafka-([a-z-]+)\.sh (.*)$", (ROOT / "doc/operations/upgrade.md").read_text(), re.M
        )
        self.assertGreaterEqual(len(commands), 10)
        with Cluster(["castellan"], start=False) as cluster:
            start_at(cluster, "4.0")
            [node] = cluster.nodes
            seen = [finalized(node)]
            for tool, arguments in commands:
                words = shlex.split(arguments.replace("localhost:9092", node.bootstrap))
                self.assertEqual([word for word in words if ":" in word and word != node.bootstrap], [])
                subprocess.run(
                    [castellan_binary(), tool.removeprefix("metadata-"), *words],
                    capture_output=True,
                    timeout=60,
                    check=True,
                )
                if finalized(node) != seen[-1]:
                    seen.append(finalized(node))
            self.assertEqual([levels["metadata.version"] for levels in seen], [25, 33, 32, 32, 25])
            self.assertEqual(seen[-1], seen[0])

    def test_nodes_stop_at_a_level_that_they_do_not_support(self):
        with Quorum(["castellan"]) as quorum:
            for node in (quorum.broker, *quorum.controllers):
                node.stop()
                raise_stored_level(node)
                node.properties["unstable.feature.versions.enable"] = "true"
                node.start(wait=False)
                self.assertEqual(node.process.wait(15), 1)
                self.assertRegex(node.log_tail(1), r"metadata.version at level 34 \(4.5-IV0\).*Install a newer release")
                self.assertEqual("kafka-cluster.sh unregister" in node.log_tail(1), node is quorum.broker)


if __name__ == "__main__":
    unittest.main()
