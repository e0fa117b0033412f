# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node whose stored state has reached the limit of its memory refuses new state, and serves the existing state."""

import itertools
import struct
import unittest

from lib import watching, wire
from lib.messages import ask
from lib.node import Node, wait_until

POLICY_VIOLATION, TOPIC_ALREADY_EXISTS = 44, 36
SMALL_NODE = ("prlimit", f"--data={256 << 20}")
PARTITIONS = 100


class StoredState(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(watching.watched(Node("castellan", {"castellan.reactors": "1"}, start=False)))
        self.node.format()
        self.node.start(prefix=SMALL_NODE)
        self.node.create_topic("t", PARTITIONS)
        self.client = self.enterContext(self.node.connect(timeout=60))
        ask(self.client, "FindCoordinator", 3, Key="old")
        wait_until(lambda: self.commit("old") == {0}, 30, "the coordinator is ready")

    def commit(self, group):
        offsets = [{"PartitionIndex": index, "CommittedMetadata": "m" * 4000} for index in range(PARTITIONS)]
        response = ask(self.client, "OffsetCommit", 8, GroupId=group, Topics=[{"Name": "t", "Partitions": offsets}])
        return {partition["ErrorCode"] for partition in response["Topics"][0]["Partitions"]}

    def fill_with_groups(self):
        for number in itertools.count():
            if self.commit(f"g{number}") == {POLICY_VIOLATION}:
                return [f"g{each}" for each in range(number)]
            self.assertLess(number, 600)

    def test_new_state_is_refused_until_some_is_deleted(self):
        producer = self.node.producer_id()
        groups = self.fill_with_groups()
        self.assertGreater(len(groups), 100)
        self.assertRegex(self.node.log_text(), "OffsetCommit request of User:ANONYMOUS .* stored_state: .* new groups")

        self.assertEqual(self.client.create_topic("new"), POLICY_VIOLATION)
        more = ask(self.client, "CreatePartitions", 1, Topics=[{"Name": "t", "Count": 101, "Assignments": None}])
        self.assertIn("refuses new topics and partitions", more["Results"][0]["ErrorMessage"])
        with wire.Connection(self.node.controller_port) as controller:
            self.assertEqual(controller.create_topic("new"), POLICY_VIOLATION)
        self.client.metadata(["on-demand"])
        self.assertRaisesRegex(ValueError, f"error {POLICY_VIOLATION}", self.client.init_producer_id)
        joined = ask(self.client, "ConsumerGroupHeartbeat", 0, GroupId="new", SubscribedTopicNames=["t"])
        self.assertIn("refuses new groups", joined["ErrorMessage"])

        self.assertEqual(self.client.create_topic("t"), TOPIC_ALREADY_EXISTS)
        self.assertEqual(self.commit("old"), {0})
        # The limit counts all memory in use, so passing work can fill the margin that running producers have.
        batch = wire.record_batch([(None, b"v")], *producer, 0)
        wait_until(lambda: self.client.produce("t", 0, batch) == (0, 0), 30, "a running producer may write")

        deleted = ask(self.client, "DeleteGroups", 2, GroupsNames=groups[::2])
        self.assertEqual({result["ErrorCode"] for result in deleted["Results"]}, {0})
        wait_until(lambda: self.client.create_topic("new") == 0, 30, "the memory is free")
        self.assertNotIn("on-demand", self.client.replicas())

    def test_existing_groups_cannot_grow_without_a_limit(self):
        groups = [f"g{number}" for number in range(600)]
        for group in groups:
            offset = [{"Name": "t", "Partitions": [{"PartitionIndex": 0}]}]
            ask(self.client, "OffsetCommit", 8, GroupId=group, Topics=offset)
        self.assertTrue(any(self.commit(group) == {POLICY_VIOLATION} for group in groups))
        joined = ask(self.client, "ConsumerGroupHeartbeat", 0, GroupId="old", SubscribedTopicNames=["t"])
        self.assertIn("refuses new members", joined["ErrorMessage"])
        self.assertEqual(self.commit("old"), {0})

    def test_requests_that_have_not_arrived_do_not_lift_the_limit(self):
        self.fill_with_groups()
        for _ in range(30):
            self.enterContext(self.node.connect()).send_raw(
                struct.pack(">ihh", 900_000, wire.PRODUCE, 3) + bytes(40_000)
            )
        for number in range(300):
            self.assertEqual(self.commit(f"later{number}"), {POLICY_VIOLATION})

    def test_producer_ids_that_a_client_invents_are_refused_a_little_later(self):
        self.fill_with_groups()
        for producer_id in range(10_000):
            batch = wire.record_batch([(None, b"v")], producer_id, 0, 0)
            data = [{"Name": "t", "PartitionData": [{"Index": i, "Records": batch} for i in range(PARTITIONS)]}]
            response = ask(self.client, "Produce", 7, Acks=1, TimeoutMs=30000, TopicData=data)
            if POLICY_VIOLATION in {each["ErrorCode"] for each in response["Responses"][0]["PartitionResponses"]}:
                break
        self.assertIn("refuses new producer ids", self.node.log_text())
        self.assertEqual(self.client.produce("t", 0, wire.record_batch([(None, b"v")], 0, 0, 1))[0], 0)


if __name__ == "__main__":
    unittest.main()
