# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Three nodes hold every record three times: any one may die or be restarted, and nothing that was acknowledged is
lost.

KILLS sets how often a leader is killed.
"""

import os
import statistics
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster, Writer  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.node import wait_until  # noqa: E402

KILLS = int(os.environ.get("KILLS", 6))


def active_controller(cluster):
    def leader_id(connection):
        topics = [{"TopicName": "__cluster_metadata", "Partitions": [{}]}]
        return ask(connection, "DescribeQuorum", 0, Topics=topics)["Topics"][0]["Partitions"][0]["LeaderId"]

    return cluster.node(cluster.ask(leader_id))


def hand_to_active_controller(cluster, topic):
    """Returns that node, when it leads the topic's partition."""
    active = active_controller(cluster)
    replicas = [active.node_id, *(node.node_id for node in cluster.nodes if node is not active)]
    order = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Replicas": replicas}]}]

    def leads():
        with active.connect() as connection:
            ask(connection, "AlterPartitionReassignments", 0, Topics=order)
            ask(connection, "ElectLeaders", 2, TopicPartitions=[{"Topic": topic, "Partitions": [0]}])
        return cluster.leader(topic) is active

    wait_until(leads, 60, f"node {active.node_id} leads {topic}")
    return active


class Replication(unittest.TestCase):
    def test_leaders_are_killed_and_no_acknowledged_record_is_lost(self):
        self.kill_again_and_again("leaders", Cluster.leader)

    def test_nor_when_the_active_controller_dies_with_them(self):
        self.kill_again_and_again("leaders that were the active controller", hand_to_active_controller)

    def kill_again_and_again(self, what, pick):
        with Cluster() as cluster:
            cluster.create("t")
            writer = Writer(cluster, "t").start()
            gaps = []
            for _ in range(KILLS):
                cluster.wait_in_sync("t")
                leader = pick(cluster, "t")
                writer.wait_for_next()  # it knows that leader
                begun = time.monotonic()
                leader.kill()
                dying = time.monotonic() - begun
                gaps.append(dying + writer.wait_for_next())
                leader.start()
            cluster.wait_in_sync("t")
            writer.stop()
            records = writer.check()
            print(
                f"{KILLS} {what} killed, {records} records; the next acknowledged write after "
                f"{statistics.median(gaps) * 1000:.0f} ms (median), {max(gaps) * 1000:.0f} ms (worst)",
                flush=True,
            )
            self.assertLess(statistics.median(gaps), 2, "a dead broker is not waited for until its session ends")
            for node in cluster.nodes:
                self.assertNotIn("error partitions cannot be copied", node.log_text(), "that is for a warning")
            replicas = [cluster.log_bytes(node, "t") for node in cluster.nodes]
            self.assertTrue(
                replicas[0] and replicas[0] == replicas[1] == replicas[2], "all replicas hold the same bytes"
            )

    def test_nobody_waits_for_a_silent_controller_once_another_leads_not_even_that_one(self):
        def create_by(node):
            with node.connect(timeout=60) as connection:
                return connection.create_topic(f"by-{node.node_id}", timeout_ms=600000)

        with Cluster(properties={"request.timeout.ms": "600000"}) as cluster, ThreadPoolExecutor() as pool:
            silent = active_controller(cluster)
            silent.pause()
            errors = pool.map(create_by, [node for node in cluster.nodes if node is not silent])
            self.assertEqual(list(errors), [0, 0])

    def test_a_restarted_broker_joins_idle_partitions_without_sitting_out_a_fetch(self):
        long_waits = {"replica.fetch.wait.max.ms": "300000"}
        long_waits |= {"replica.lag.time.max.ms": "600000", "replica.socket.timeout.ms": "600000"}
        with Cluster(properties=long_waits) as cluster:
            cluster.create("idle", 6)
            cluster.wait_all_in_sync()
            cluster.nodes[0].restart()
            cluster.wait_all_in_sync()

    def test_a_rolling_restart_under_load_loses_and_doubles_nothing(self):
        with Cluster() as cluster:
            cluster.create("t")
            writer = Writer(cluster, "t").start()
            for node in cluster.nodes:
                cluster.wait_in_sync("t")
                begun = time.monotonic()
                self.assertEqual(node.stop(), 0)
                node.start()
                print(f"node {node.node_id} was away for {time.monotonic() - begun:.2f} s", flush=True)
            writer.wait_for_next()
            writer.stop()
            writer.check()


if __name__ == "__main__":
    unittest.main()
