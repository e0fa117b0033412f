# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Consumer, share and streams groups on the raw wire: what needs the broker around their coordinator."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.group_members import Member, call, settle, topology  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402

UNKNOWN_PARTITION, UNSUPPORTED_VERSION, INVALID_REQUEST, NOT_EMPTY, NOT_FOUND = 3, 35, 42, 68, 69
UNSUPPORTED_ASSIGNOR, INVALID_TOPOLOGY, INVALID_TOPOLOGY_EPOCH = 112, 130, 131
KINDS = ("Consumer", "Share", "Streams")
PROPERTIES = {
    "share.coordinator.state.topic.num.partitions": "2",
    "group.streams.initial.rebalance.delay.ms": "0",
    "group.consumer.assignors": "org.apache.kafka.coordinator.group.assignor.RangeAssignor,com.example.Own",
    **{f"group.{kind.lower()}.assignment.interval.ms": "0" for kind in KINDS},
}


class GroupProtocols(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node(properties=PROPERTIES))
        cls.node.create_topic("t", 2)
        cls.node.produce("t", 0, wire.record_batch([(None, b"v")] * 5))

    def test_a_bad_heartbeat_is_told_why_and_leaves_no_group(self):
        common = [{"GroupId": " "}, {"MemberId": ""}, {"RackId": ""}, {"MemberEpoch": -2}]
        own = {
            "Consumer": [{"InstanceId": ""}, {"TopicPartitions": None}, {"SubscribedTopicNames": None}],
            "Share": [{"MemberId": "m" * 37}, {"SubscribedTopicNames": []}],
            "Streams": [{"RebalanceTimeoutMs": -1}, {"Topology": None}, {"WarmupTasks": None}],
        }
        cases = [(kind, fields, INVALID_REQUEST) for kind in KINDS for fields in common + own[kind]]
        cases += [(kind, {"GroupId": "g" * 32767, "MemberEpoch": 1, "Topology": None}, NOT_FOUND) for kind in KINDS]
        cases += [("Streams", {"TaskOffsets": [{}, {}]}, INVALID_REQUEST)]
        cases += [("Consumer", {"ServerAssignor": "uniform"}, UNSUPPORTED_ASSIGNOR)]
        cases += [("Streams", {"Topology": {"Epoch": -1}}, INVALID_TOPOLOGY_EPOCH)]
        for changelog in ({"Name": "a b"}, {"Name": "__consumer_offsets"}, {"Partitions": 2}):
            cases += [("Streams", {"Topology": topology("bad", **changelog)}, INVALID_TOPOLOGY)]
        for kind, fields, code in cases:
            member = Member(self.node, kind, "bad", "m")
            answer = member.beat(**fields)
            self.assertEqual(answer["ErrorCode"], code, (kind, fields))
            self.assertTrue(answer["ErrorMessage"])
        self.assertEqual(member.described()["ErrorCode"], NOT_FOUND)

    def test_the_longest_names_and_a_kill_cost_no_member_its_epoch(self):
        members = [Member(self.node, kind, kind.ljust(32767, "g"), "m", Topology=topology("long")) for kind in KINDS]
        settle(*members)
        before = [member.described() for member in members]
        self.node.kill()
        self.node.start()
        settle(*members)
        self.assertEqual([member.described() for member in members], before)
        protocols = [{"Name": "range"}]
        join = {"GroupId": "classic", "SessionTimeoutMs": 30000, "ProtocolType": "p", "Protocols": protocols}
        join["GroupInstanceId"] = "i" * 32767
        wait_until(lambda: not call(self.node, "JoinGroup", 9, **join)["ErrorCode"], 60, "a member id that fits")

    def test_a_streams_member_hears_why_its_topic_is_not_created(self):
        member = Member(self.node, "Streams", "few", "m", Topology=topology("few", ReplicationFactor=3))
        wait_until(lambda: "few-changelog (INVALID_REPLICATION_FACTOR" in str(member.beat()["Status"]), 60, "a reason")
        self.assertEqual(member.described()["GroupState"], "NotReady")

    def test_share_offsets_are_altered_described_and_deleted(self):
        def change(api):
            partitions = [{"PartitionIndex": index, "StartOffset": 2} for index in (0, 9)]
            return call(self.node, api, 0, GroupId="q", Topics=[{"TopicName": "t", "Partitions": partitions}])

        def start_and_lag():
            groups = [{"GroupId": "q", "Topics": [{"TopicName": "t", "Partitions": [0, 9]}]}]
            topics = call(self.node, "DescribeShareGroupOffsets", 1, Groups=groups)["Groups"][0]["Topics"]
            return [(partition["StartOffset"], partition["Lag"]) for partition in topics[0]["Partitions"]]

        member = Member(self.node, "Share", "q", "m")
        settle(member)
        self.assertEqual(change("AlterShareGroupOffsets")["ErrorCode"], NOT_EMPTY)
        member.leave()
        altered = change("AlterShareGroupOffsets")["Responses"][0]["Partitions"]
        self.assertEqual([partition["ErrorCode"] for partition in altered], [0, UNKNOWN_PARTITION])
        self.assertEqual(start_and_lag(), [(2, 3), (-1, -1)])
        for code in (0, UNKNOWN_PARTITION):
            self.assertEqual(change("DeleteShareGroupOffsets")["Responses"][0]["ErrorCode"], code)
        self.assertEqual(start_and_lag(), [(-1, -1)] * 2)
        change("AlterShareGroupOffsets")
        self.assertEqual(call(self.node, "DeleteGroups", 2, GroupsNames=["q"])["Results"][0]["ErrorCode"], 0)
        self.assertEqual(start_and_lag(), [(-1, -1)] * 2)

    def test_a_protocol_can_be_switched_off(self):
        with Node(properties={"group.coordinator.rebalance.protocols": "classic,streams"}) as node:
            updates = [{"Feature": f"{name}.version", "UpgradeType": 2} for name in ("share", "streams")]
            self.assertEqual(call(node, "UpdateFeatures", 2, FeatureUpdates=updates)["ErrorCode"], 0)
            for kind in KINDS:
                member = Member(node, kind, "g", "m")
                self.assertEqual(member.beat()["ErrorCode"], UNSUPPORTED_VERSION)
                self.assertEqual(member.described()["ErrorCode"], UNSUPPORTED_VERSION)


if __name__ == "__main__":
    unittest.main()
