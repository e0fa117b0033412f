# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Old segments go, compaction keeps the last value of each key, and kill -9 in the middle of either harms nothing."""
import os
import random
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.group_members import call  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402

SEED = int(os.environ.get("CRASH_SEED", time.time_ns() % 1000000))
KEYS = 50
HOUR = 3600000
POLICY_VIOLATION = 44


class Retention(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(properties={
            "log.retention.check.interval.ms": "200", "log.segment.delete.delay.ms": "100", "log.cleaner.backoff.ms": "100",
            "log.initial.task.delay.ms": "200", "log.cleaner.dedupe.buffer.size": str(8 << 20)}))

    def fill(self, topic, megabytes=4, timestamp=None):
        """Values of 10,000 bytes."""
        for i in range(megabytes * 10):
            self.node.produce(topic, 0, wire.record_batch([(None, b"%d" % i + b"x" * 10000)] * 10, timestamp=timestamp))

    def start_of(self, topic):
        with self.node.connect() as connection:
            error, offset = connection.list_offset(topic, 0, -2)
            return offset if error == 0 else 0

    def segments(self, topic):
        return sorted(p.name for p in (self.node.data / f"{topic}-0").glob("*.log"))

    def test_segments_older_than_the_time_go_and_the_active_one_too(self):
        topic = self.node.create_topic("aged", segment_bytes=1 << 20, retention_ms=3600000)
        self.fill(topic, timestamp=int(time.time() * 1000) - 7200000)
        wait_until(lambda: self.start_of(topic) == 400, 30, lambda: f"{self.start_of(topic)} {self.segments(topic)} {self.node.log_tail()}")
        wait_until(lambda: len(self.segments(topic)) == 1, 30, lambda: self.segments(topic))
        self.node.restart()
        wait_until(lambda: self.start_of(topic) == 400, 30, "the start stays")
        self.assertEqual(self.node.produce(topic, 0, wire.record_batch([(None, b"new")])), 400)

    def test_the_log_names_a_timestamp_in_the_future_that_stops_retention(self):
        topic = self.node.create_topic("early", retention_ms=100)
        self.node.produce(topic, 0, wire.record_batch([(None, b"v")], timestamp=int(time.time() * 1000) + HOUR // 2))
        wait_until(lambda: "0.log has a timestamp in the future" in self.node.log_text(), 30, self.node.log_tail)
        self.assertEqual(self.start_of(topic), 0)

    def test_segments_beyond_the_size_go_from_the_oldest(self):
        topic = self.node.create_topic("sized", segment_bytes=1 << 20, retention_bytes=2 << 20)
        self.fill(topic, 5)
        wait_until(lambda: self.start_of(topic) > 100, 30, lambda: f"{self.start_of(topic)} {self.segments(topic)} {self.node.log_tail()}")
        start = self.start_of(topic)
        with self.node.connect() as connection:
            records = connection.read_all(topic, 0, start)
            self.assertEqual([offset for offset, _, _ in records], list(range(start, 500)))
            self.assertEqual(connection.fetch(topic, 0, 0)[0], 1, "OFFSET_OUT_OF_RANGE")
        self.assertGreaterEqual(sum(len(value) for _, _, value in records), 2 << 20)

    def test_records_are_deleted_on_request_under_every_policy_but_compact_alone(self):
        connection = self.enterContext(self.node.connect(timeout=120))
        for number, policy in enumerate(("", "delete", "compact,delete", "compact")):
            with self.subTest(policy=policy):
                topic = self.node.create_topic(f"policy-{number}", cleanup_policy=policy)
                self.node.produce(topic, 0, wire.record_batch([(b"%d" % i, b"v") for i in range(5)]))
                error, _ = connection.delete_records(topic, 0, 3)
                expected = (POLICY_VIOLATION, 0) if policy == "compact" else (0, 3)
                self.assertEqual((error, self.start_of(topic)), expected)

    def compacted(self, name):
        return self.node.create_topic(name, cleanup_policy="compact", segment_bytes=1 << 20, min_cleanable_dirty_ratio="0.01", segment_ms="60000",
                                      delete_retention_ms="100")

    def write(self, topic, first, count, last):
        """count records over KEYS keys, big enough to roll a segment now and then; `last` learns each key's newest (offset, value)."""
        for i in range(first, first + count, 10):
            rows = [(b"key-%d" % ((i + j) % KEYS), b"%d-" % (i + j) + b"y" * 3000) for j in range(10)]
            base = self.node.produce(topic, 0, wire.record_batch(rows))
            for j, (key, value) in enumerate(rows):
                last[key] = (base + j, value)

    def assert_newest_values(self, topic, last):
        with self.node.connect() as connection:
            wait_until(lambda: connection.list_offset(topic, 0)[0] == 0, 30, "the partition serves")
            records = connection.read_all(topic, 0)
        offsets = [offset for offset, _, _ in records]
        self.assertEqual(offsets, sorted(set(offsets)), "in order, once")
        newest = {key: (offset, value) for offset, key, value in records}
        self.assertEqual(newest, last)
        return records

    def test_compaction_keeps_the_newest_value_of_each_key_at_its_offset(self):
        topic, last = self.compacted("compacted"), {}
        self.write(topic, 0, 2000, last)

        def clean():
            records = self.assert_newest_values(topic, last)
            return len(records) < 1000 and records
        records = wait_until(clean, 60, lambda: f"compacted {self.segments(topic)}\n{self.node.log_tail()}", interval=0.5)
        self.assertEqual(len({key for _, key, _ in records}), KEYS)
        self.node.restart()
        self.assert_newest_values(topic, last)
        with self.node.connect() as connection:
            self.assertEqual(connection.list_offset(topic, 0), (0, 2000))

    def wait_for_values(self, topic, expected):
        with self.node.connect(timeout=120) as connection:
            def values():
                return [value for _, _, value in connection.read_all(topic, 0)]
            wait_until(lambda: values() == expected, 120, lambda: f"{values()} in {self.segments(topic)}")

    def test_the_first_record_after_the_compaction_lag_rolls_the_segment_which_is_cleaned_whatever_the_ratio(self):
        topic = self.node.create_topic("lagging", cleanup_policy="compact", max_compaction_lag_ms=HOUR,
                                       min_cleanable_dirty_ratio=1)
        now = int(time.time() * 1000)

        def write(value, hours_ago):
            self.node.produce(topic, 0, wire.record_batch([(b"key", value)], timestamp=now - int(hours_ago * HOUR)))
        write(b"a", 5)
        write(b"b", 4.5)
        self.assertEqual(len(self.segments(topic)), 1, "within the lag")
        write(b"c", 3)
        self.wait_for_values(topic, [b"b", b"c"])
        write(b"d", 0)  # a part of the log is clean by now
        self.wait_for_values(topic, [b"c", b"d"])

    def test_a_deleted_topic_frees_its_space_while_a_long_compaction_goes_on(self):
        slow = self.node.create_topic("slow", cleanup_policy="compact", segment_ms=HOUR, min_cleanable_dirty_ratio=0)
        doomed, now = self.node.create_topic("doomed"), int(time.time() * 1000)
        self.node.produce(doomed, 0, wire.record_batch([(None, b"v")]))

        def write(key, value, hours_ago):
            self.node.produce(slow, 0, wire.record_batch([(key, value)], timestamp=now - hours_ago * HOUR))
        # Much that is clean and little that is not: the slow round soon begins to copy, and needs ten minutes for it.
        large = bytes(300000)
        for key, value in ((b"large", b"replaced"), (b"large", large), (b"small", b"a")):
            write(key, value, 4)
        write(b"small", b"b", 2)
        self.wait_for_values(slow, [large, b"a", b"b"])
        self.node.restart(properties={"log.cleaner.io.max.bytes.per.second": "500"})
        write(b"small", b"c", 0)

        def being_written():
            return list((self.node.data / f"{slow}-0").glob("*.log.cleaned"))
        wait_until(being_written, 120, self.node.log_tail)
        with self.node.connect(timeout=120) as connection:
            self.assertEqual(connection.delete_topic(doomed), 0)
        wait_until(lambda: not list(self.node.data.glob(f"{doomed}-*")), 120, "its folder is gone")
        self.assertTrue(being_written(), "the compaction is still under way")

    def test_kill_in_the_middle_of_compaction_and_retention_loses_no_newest_value(self):
        generator = random.Random(SEED)
        # Both kinds of files stay long enough to be seen between two writes.
        self.node.restart(properties={"log.cleaner.io.max.bytes.per.second": str(2 << 20)})
        compacted, last = self.compacted("crashed"), {}
        sized = self.node.create_topic("crashed-sized", segment_bytes=1 << 20, retention_bytes=1 << 20, file_delete_delay_ms=HOUR)
        written = {compacted: 0, sized: 0}

        def write_on():
            self.write(compacted, written[compacted], 10, last)
            written[compacted] += 10
            self.node.produce(sized, 0, wire.record_batch([(None, b"x" * 10000)] * 10))
            written[sized] += 10

        for round_number in range(int(os.environ.get("CRASH_ROUNDS", 12)) // 2 or 1):
            # A segment that is being written anew, or one that waits for its deletion, with more written behind it meanwhile.
            topic, suffix = generator.choice([(compacted, ".cleaned"), (sized, ".deleted")])
            for _ in range(generator.randint(1, 100)):
                write_on()
            wait_until(lambda: write_on() or list((self.node.data / f"{topic}-0").glob(f"*{suffix}")), 120,
                       lambda: f"{suffix} in {topic}, seed {SEED}\n{self.node.log_tail()}")
            self.node.kill()
            self.node.start()
            # The throttled cleaner reads its whole backlog before it writes a file, and a kill discards that work.
            wait_until(lambda: len(self.assert_newest_values(compacted, last)) < 2000, 120, f"compaction resumes, seed {SEED}", interval=0.5)
            with self.node.connect() as connection:
                wait_until(lambda: connection.list_offset(sized, 0) == (0, written[sized]), 30, lambda: f"seed {SEED} {self.node.log_tail()}")

        def unfinished():
            folder = self.node.data / f"{compacted}-0"
            return [path.name for path in folder.iterdir() if path.suffix in (".cleaned", ".swap")]

        # The cleaner takes up again what the kill has cut short, and has such files while it works.
        wait_until(lambda: not unfinished(), 30, lambda: f"nothing is left over: {unfinished()}, seed {SEED}")


class CommittedOffsets(unittest.TestCase):
    PARTITIONS = 20
    LARGE = "large".ljust(1000, "e")  # each tombstone has the group's name: together they are four batches' worth
    CHECK = "offsets.retention.check.interval.ms"

    def setUp(self):
        self.node = self.enterContext(Node(properties={
            "message.max.bytes": "5000", "offsets.topic.num.partitions": "1", self.CHECK: str(HOUR)}))
        self.node.create_topic("t", self.PARTITIONS)

    def commit(self, group, partition, retention_ms):
        topics = [{"Name": "t", "Partitions": [{"PartitionIndex": partition, "CommittedOffset": 1}]}]

        def committed():
            call(self.node, "FindCoordinator", 1, Key=group)
            answer = call(self.node, "OffsetCommit", 4, GroupId=group, RetentionTimeMs=retention_ms, Topics=topics)
            return answer["Topics"][0]["Partitions"][0]["ErrorCode"] == 0
        wait_until(committed, 120, f"a commit of partition {partition}")

    def counts(self):
        """How many offsets each group has; None while they are loaded."""
        groups = [{"GroupId": group, "Topics": None} for group in (self.LARGE, "small", "staying")]
        answers = call(self.node, "OffsetFetch", 8, Groups=groups)["Groups"]
        if any(answer["ErrorCode"] for answer in answers):
            return None
        return [sum(len(topic["Partitions"]) for topic in answer["Topics"]) for answer in answers]

    def test_more_offsets_than_fit_a_batch_expire_and_those_of_the_next_group_too(self):
        for partition in range(self.PARTITIONS):
            self.commit(self.LARGE, partition, retention_ms=1)
        self.commit("small", 0, retention_ms=1)
        self.commit("staying", 0, retention_ms=HOUR)
        self.assertEqual(self.counts(), [self.PARTITIONS, 1, 1])
        self.node.restart(properties={self.CHECK: "100"})  # so that one check finds them all
        wait_until(lambda: self.counts() == [0, 0, 1], 120, lambda: f"{self.counts()}\n{self.node.log_tail()}")
        self.commit("staying", 1, retention_ms=HOUR)  # acknowledged behind the tombstones
        self.node.restart(properties={self.CHECK: str(HOUR)})
        self.assertEqual(wait_until(self.counts, 120, "the offsets are loaded"), [0, 0, 2])


if __name__ == "__main__":
    unittest.main()
