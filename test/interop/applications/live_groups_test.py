# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A directory with live consumer, share and streams groups goes to Apache Kafka and back, without a rebalance.

With ALL_COMMANDS=1 Apache Kafka's tools are asked on both as well, and have to print the same. OLDER_KAFKA names
releases, such as 4.0.0,4.2.0, whose directories are tried too.
"""

import os
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import kafka_tools  # noqa: E402
from lib.group_members import Member, call, settle  # noqa: E402
from lib.live_groups import KINDS, LONG_SESSIONS  # noqa: E402
from lib.node import Node  # noqa: E402

PROPERTIES = {
    "broker.rack": "east",  # is part of the metadata hash
    "offsets.topic.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    "group.streams.num.standby.replicas": "1",
    **LONG_SESSIONS,
}


def ordered(value):
    if isinstance(value, dict):
        return {key: ordered(part) for key, part in value.items()}
    return sorted(map(ordered, value), key=str) if isinstance(value, list) else value


def printed(node):
    commands = ["kafka-groups --list"]
    for kind in KINDS:
        tool = f"kafka-{kind.lower()}-groups"
        commands += [f"{tool} --list --state"]
        commands += [f"{tool} --describe --group {kind} --verbose --{part}" for part in ("state", "members", "offsets")]
    outputs = {line: kafka_tools.run(*line.split(), "--bootstrap-server", node.bootstrap) for line in commands}
    return {line: sorted(output.splitlines()) for line, output in outputs.items()}


class LiveGroups(unittest.TestCase):
    maxDiff = None

    def test_members_keep_their_epochs_and_their_work(self):
        node = self.enterContext(Node("castellan", PROPERTIES))
        node.create_topic("t", 30)
        node.create_topic("other", 3)
        for kind in KINDS:  # Apache Kafka is strict about the order of tombstones
            gone = Member(node, kind, f"gone-{kind}", "m", SubscribedTopicRegex="o.*")
            settle(gone)
            gone.leave()
            self.assertEqual(call(node, "DeleteGroups", 2, GroupsNames=[gone.group])["Results"][0]["ErrorCode"], 0)
        members = [Member(node, kind, kind, "static", InstanceId="i", RackId="west") for kind in KINDS]
        members.append(Member(node, "Consumer", "matching", "m", SubscribedTopicRegex="o.*"))

        def picture():
            settle(*members)
            # Apache Kafka describes what it has worked out of a loaded topology only after its shard's next write.
            call(node, "OffsetCommit", 8, GroupId="plain", Topics=[{"Name": "t", "Partitions": [{}]}])
            return [ordered(m.described()) for m in members], os.environ.get("ALL_COMMANDS") and printed(node)

        for successor in ("kafka", "castellan"):
            members += [Member(node, kind, kind, f"before-{successor}") for kind in KINDS]
            before = picture()
            node.restart(successor)
            self.assertEqual(picture(), before, successor)

    @unittest.skipUnless(os.environ.get("OLDER_KAFKA"), "OLDER_KAFKA names no release")
    def test_members_of_older_releases_keep_their_work(self):
        for release in os.environ["OLDER_KAFKA"].split(","):
            with self.subTest(release), Node(f"kafka-{release}", PROPERTIES) as node:
                node.create_topic("t", 30)
                kinds = KINDS if release >= "4.2" else KINDS[:1]
                members = [Member(node, kind, kind, name) for kind in kinds for name in "ab"]
                members.append(Member(node, "Consumer", "matching", "m", InstanceId="i", SubscribedTopicRegex="t.*"))
                for member in members:
                    member.version = 0 if member.kind == "Streams" else 1
                settle(*members)
                before = [ordered({**m.state, "MemberEpoch": None}) for m in members]
                node.restart("castellan")
                settle(*members)
                self.assertEqual([ordered({**m.state, "MemberEpoch": None}) for m in members], before)


if __name__ == "__main__":
    unittest.main()
