# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Nodes with 1 GiB serve the largest requests that doc/reference/request-limits.md promises."""

import itertools
import unittest

from lib import wire
from lib.api_stage import succeed
from lib.cluster import Cluster
from lib.effort import only_in_full
from lib.messages import ask
from lib.node import Node, wait_until
from lib.paths import sanitized
from lib.watching import metrics, watched

ONE_GIB = ("prlimit", f"--data={1 << 30}")


@unittest.skipIf(sanitized(), "a sanitizer has its own use of memory")
class PromisedSizesTest(unittest.TestCase):
    def test_one_request_gets_the_offsets_of_10000_groups(self):
        node = self.enterContext(Node(properties={"castellan.log.sync.enable": "false"}, start=False))
        node.format()
        node.start(prefix=ONE_GIB)
        node.create_topic("t", 10)
        connection = self.enterContext(node.connect(timeout=60))
        ask(connection, "FindCoordinator", 1, Key="group-0")  # creates the offsets topic
        groups = [f"group-{number}" for number in range(10_000)]
        partitions = [{"PartitionIndex": index, "CommittedOffset": 7} for index in range(10)]
        for group in groups:
            succeed(connection, "OffsetCommit", 8, GroupId=group, Topics=[{"Name": "t", "Partitions": partitions}])
        response = ask(connection, "OffsetFetch", 8, Groups=[{"GroupId": group, "Topics": None} for group in groups])
        offsets = [
            partition["CommittedOffset"]
            for group in response["Groups"]
            for topic in group["Topics"]
            for partition in topic["Partitions"]
        ]
        self.assertEqual(offsets, [7] * 100_000)

    @only_in_full
    def test_a_broker_describes_and_replicates_50000_topics_and_keeps_a_session_of_100000_partitions(self):
        properties = {"num.replica.fetchers": "1", "castellan.metrics.max.series": "0"}
        cluster = self.enterContext(Cluster(["castellan"] * 3, properties, start=False))
        for node in cluster.nodes:
            watched(node)
            node.format()
            node.start(wait=False, prefix=ONE_GIB)
        for node in cluster.nodes:
            node.wait_ready()
        leader, follower, _ = cluster.nodes
        names = [f"topic-{number}" for number in range(50_000)]
        assignments = [{"PartitionIndex": 0, "BrokerIds": [leader.node_id, follower.node_id]}]
        layout = {"NumPartitions": -1, "ReplicationFactor": -1, "Assignments": assignments}
        connection = self.enterContext(leader.connect(timeout=300))
        for some in itertools.batched(names, 2500, strict=True):
            topics = [{"Name": name, **layout} for name in some]
            created = ask(connection, "CreateTopics", 4, Topics=topics, timeoutMs=300_000)["Topics"]
            self.assertEqual({topic["ErrorMessage"] for topic in created if topic["ErrorCode"]}, set())


        def isr_sizes():
            self.assertTrue(leader.running(), leader.log_tail())
            return {len(partitions[0][2]) for partitions in connection.replicas().values()}

        last = (names[-1], 0)
        wait_until(lambda: connection.produce(*last, wire.record_batch([(None, b"v")]))[0] == 0, 600, "a commit", 1)
        # The first Fetch of a follower that starts has all partitions.
        follower.stop(timeout=600)
        wait_until(lambda: isr_sizes() == {1}, 300, "the follower has left", 1)
        follower.start(prefix=ONE_GIB, timeout=600)
        wait_until(lambda: isr_sizes() == {2}, 600, "the follower is in sync", 1)
        resources = [{"ResourceType": 2, "ResourceName": name, "ConfigurationKeys": None} for name in names]
        results = ask(connection, "DescribeConfigs", 4, Resources=resources)["Results"]
        self.assertEqual([result["ErrorCode"] for result in results], [0] * len(names))

        # So many replicas would exceed the limit of stored state, so each second partition is unknown.
        partitions = [{"Partition": index, "CurrentLeaderEpoch": -1, "PartitionMaxBytes": 1 << 20} for index in (0, 1)]
        topics = [{"Topic": name, "Partitions": partitions} for name in names]
        follower.kill()
        fetched = ask(connection, "Fetch", 12, ReplicaId=follower.node_id, SessionEpoch=0, Topics=topics)
        self.assertNotEqual(fetched["SessionId"], 0)
        self.assertEqual(sum(len(topic["Partitions"]) for topic in fetched["Responses"]), 100_000)
        self.assertFalse(any(value for name, value in metrics(leader).items() if "request_limit_exceeded" in name))

        def create_more(number):
            partitions = [{"PartitionIndex": index, "BrokerIds": [leader.node_id]} for index in range(2500)]
            topic = {"Name": f"more-{number}", **layout, "Assignments": partitions}
            return ask(connection, "CreateTopics", 4, Topics=[topic], timeoutMs=300_000)["Topics"][0]["ErrorMessage"]

        refusal = next(filter(None, map(create_more, range(20))), "100,000 replicas were accepted")
        self.assertIn("memory", refusal)


if __name__ == "__main__":
    unittest.main()
