# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What an earlier program wrote and offered is there in this one (test/golden/earlier/README.md)."""

import struct
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import tiered, wire  # noqa: E402
from lib.cluster import Cluster  # noqa: E402
from lib.contents import contents  # noqa: E402
from lib.earlier import EARLIER, expected, unpack  # noqa: E402
from lib.group_members import COORDINATOR_ERRORS, call  # noqa: E402
from lib.node import Node, produce_by, wait_until  # noqa: E402
from lib.offers import offered  # noqa: E402
from lib.paths import ROOT, skip, system_under_test  # noqa: E402
from lib.sealed_segments import alarms, append, stored_keys  # noqa: E402
from lib.static_quorum import static_quorum  # noqa: E402

RELEASES = (".", "1.0.0", "1.1.0", "1.2.0")  # their folders


def setUpModule():
    if system_under_test() != "castellan":
        skip("it is our own past")


def wait_for_leaders(node, topics):
    """A broker takes up its partitions in slices, and responds between them."""
    partitions = [(topic, index) for topic, content in topics.items() for index in range(len(content["ends"]))]
    with node.connect(timeout=30) as connection:
        wait_until(lambda: all(connection.list_offset(*each)[0] == 0 for each in partitions), 30, node.log_tail)


class Directories(unittest.TestCase):
    maxDiff = 4000

    def test_a_nodes_directory_opens_whole(self):
        for name in (f"{release}/{ending}" for release in RELEASES for ending in ("stopped", "killed")):
            with self.subTest(name), Node(start=False) as node:
                unpack(name, node)
                node.start()
                before = expected(name)
                wait_for_leaders(node, before["topics"])
                self.assertEqual(contents(node, ["readers"]), before["topics"])
                last = [(None, b"7")]
                again = wire.record_batch(last, *before["producer"], base_sequence=7, timestamp=4_102_444_800_000)
                with node.connect() as connection:
                    self.assertEqual(connection.produce("once", 0, again), (0, 7), "the producer is known")
                self.assertEqual(
                    node.produce("codecs", 0, wire.record_batch(last)), before["topics"]["codecs"]["ends"][0][1]
                )
                self.assertEqual(node.create_topic("gone"), "gone")

    def test_a_gap_that_storage_format_3_has_marked_stays_known_and_a_compacted_log_raises_no_alarm(self):
        with Node(start=False) as node:
            unpack("marked", node)
            for _ in range(2):
                before = len(node.log_text()) if node.log_path.exists() else 0
                node.start()
                append(node, "lost", "z")
                self.assertEqual(stored_keys(node, "lost").rstrip("z"), "abcdij")
                self.assertEqual(stored_keys(node, "compacted"), "abcdefgxh")
                (alarm,) = alarms(node.log_text()[before:])
                self.assertRegex(alarm, "offsets 4 to 7 are missing .*lost-0")
                self.assertEqual(list(node.data.glob("*/*.gap")), [])
                node.stop()

    def test_a_quorums_directories_open_whole(self):
        for name in (f"{release}/quorum" for release in RELEASES):

            def prepare(node, name=name):
                node.format() if node.properties["process.roles"] == "broker" else unpack(name, node)

            with self.subTest(name), static_quorum(prepare=prepare) as quorum:
                quorum.wait_for_topics(expected(name)["topics"])
                quorum.create("one-more")


class Bucket(tiered.TieredCase):
    def test_that_of_1_1_0_is_served_and_its_cluster_stays_the_owner(self):
        self.continue_with("1.1.0/tiered")

    def test_that_of_1_2_0_is_served_and_its_cluster_stays_the_owner(self):
        self.continue_with("1.2.0/tiered")

    def continue_with(self, name):
        node = self.enterContext(Node(start=False))
        unpack(name, node)
        self.root = node.folder / "bucket"
        node.properties |= tiered.folder_settings(self.root)
        (owner,) = self.root.glob("**/owners/*")
        before = expected(name)
        self.written = [(offset, None, bytes.fromhex(value)) for offset, value in enumerate(before["values"])]
        self.timestamp = before["last_timestamp"]
        self.assertEqual(len(tiered.local_segments(node, "tiered")), 1)
        self.assert_serves(node.start(), "tiered")
        self.write_segments(node, "tiered", 2)
        self.wait_offloaded(node, "tiered")  # Only an owner uploads.
        self.assert_serves(node, "tiered")
        self.assertEqual(list(self.root.glob("**/owners/*")), [owner])


class GroupsInTheirFormerPartition(unittest.TestCase):
    """Earlier releases cleared the sign bit of a group's hash (doc/internals/formats/consumer-offsets.md)."""

    GROUP, HASH, TOPIC = "my-group", -1906497762, "__consumer_offsets"
    FORMER, PROPER = (HASH & 0x7FFFFFFF) % 3, abs(HASH) % 3
    PROPERTIES = {"offsets.topic.num.partitions": "3", "offsets.topic.replication.factor": "1"}

    def write_as_before(self, node):
        """Offsets 10 and 11 of t."""
        key, now = b"\0\1" + wire.string(self.GROUP) + wire.string("t"), int(time.time() * 1000)
        records = [(key + struct.pack(">i", p), struct.pack(">hqihq", 3, 10 + p, -1, 0, now)) for p in (0, 1)]
        with wire.Connection(node.port, client_id="__admin_client") as connection:
            produce_by(connection, self.TOPIC, self.FORMER, wire.record_batch(records))

    def first_offsets_told(self, node):
        def attempt():
            call(node, "FindCoordinator", 6, CoordinatorKeys=[self.GROUP])
            topics = [{"Name": "t", "PartitionIndexes": [0, 1]}]
            answer = call(node, "OffsetFetch", 7, GroupId=self.GROUP, Topics=topics)
            return answer["ErrorCode"] not in COORDINATOR_ERRORS and answer["Topics"][0]["Partitions"]

        return [partition["CommittedOffset"] for partition in wait_until(attempt, 60, "a coordinator", interval=0.001)]

    def test_one_node_moves_them_once_before_it_answers(self):
        node = self.enterContext(Node(properties=self.PROPERTIES))
        node.create_topic("t", 2)
        self.assertEqual(self.first_offsets_told(node), [-1, -1])
        self.write_as_before(node)
        for _ in range(2):
            self.assertEqual(self.first_offsets_told(node.restart()), [10, 11])
        self.assertEqual(node.log_text().count(f"moved group {self.GROUP}"), 1)

    def test_their_new_coordinator_waits_for_the_broker_that_has_them(self):
        cluster = self.enterContext(Cluster(properties=self.PROPERTIES))
        cluster.create("t", 2)
        cluster.ask(lambda c: not call(cluster.nodes[0], "FindCoordinator", 2, Key=self.GROUP)["ErrorCode"])
        former, proper = (cluster.leader(self.TOPIC, partition) for partition in (self.FORMER, self.PROPER))
        self.write_as_before(former)
        former.stop()
        proper.kill()
        former.start()
        wait_until(lambda: "wait to be moved" in former.log_text(), 60, former.log_tail)
        self.assertEqual(self.first_offsets_told(proper.start()), [10, 11])

    def test_another_broker_is_given_what_it_lacks_when_it_is_back(self):
        cluster = self.enterContext(Cluster(properties=self.PROPERTIES))
        cluster.create("t", 2)
        cluster.wait_all_in_sync()
        cluster.ask(lambda c: not call(cluster.nodes[0], "FindCoordinator", 2, Key=self.GROUP)["ErrorCode"])
        former, proper = (cluster.leader(self.TOPIC, partition) for partition in (self.FORMER, self.PROPER))
        self.assertIsNot(former, proper)
        self.assertEqual(self.first_offsets_told(proper), [-1, -1])
        topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 1, "CommittedOffset": 5}]}]
        call(proper, "OffsetCommit", 8, GroupId=self.GROUP, GenerationIdOrMemberEpoch=-1, Topics=topics)
        self.write_as_before(former)
        former.stop()
        proper.kill()
        former.start()
        wait_until(lambda: "wait to be moved" in former.log_text(), 60, former.log_tail)
        proper.start()
        wait_until(lambda: f"moved group {self.GROUP}" in former.log_text(), 60, former.log_tail)
        self.assertEqual(self.first_offsets_told(proper), [10, 5])


class PreviousRelease(unittest.TestCase):
    def test_the_release_notes_name_all_that_it_offered_and_is_gone(self):
        notes = (ROOT / "doc/reference/releases.md").read_text().split("\n## ")[1]
        gone = set((EARLIER / "offered.txt").read_text().splitlines()) - offered()
        self.assertEqual(sorted(line for line in gone if line.split()[-1] not in notes), [])


if __name__ == "__main__":
    unittest.main()
