# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The tools that read in share groups: what they report, and that they warn only of records that are at stake."""

import collections
import json
import signal
import unittest

from lib import wire
from lib.node import Node, wait_until
from lib.record_tools import Running, command, run

GROUP_RESOURCE = 32


class ShareTools(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node(properties={"share.coordinator.state.topic.num.partitions": "1"}))
        self.node.create_topic("t", 2)

    def write(self, count):
        for partition in range(2):
            self.node.produce("t", partition, wire.record_batch([(None, b"x" * 10)] * (count // 2)))

    def events(self, options):
        line = f"verifiable-share-consumer --topic t --offset-reset-strategy earliest {options}"
        done = run(line, self.node.bootstrap)
        self.assertEqual((done.returncode, done.stderr), (0, b""))
        events = collections.defaultdict(list)
        for event in map(json.loads, done.stdout.splitlines()):
            events[event["name"]].append(event)
        return events

    def test_each_mode_reports_every_record_and_its_acknowledgement(self):
        self.write(8)
        for mode in ("auto", "sync", "async"):
            events = self.events(f"--group-id {mode} --acknowledgement-mode {mode} --max-messages 8 --verbose")
            self.assertEqual(events["offset_reset_strategy_set"][0]["offsetResetStrategy"], "earliest")
            self.assertEqual([event["value"] for event in events["record_data"]], ["x" * 10] * 8)
            for name in ("records_consumed", "offsets_acknowledged"):
                found = [(part["partition"], part["offsets"]) for event in events[name] for part in event["partitions"]]
                self.assertEqual(sorted(found), [(0, [0, 1, 2, 3]), (1, [0, 1, 2, 3])])
            self.assertEqual([event["success"] for event in events["offsets_acknowledged"]], [True] * 2)

    def test_a_renewed_record_comes_again_and_gets_the_next_item_of_the_pattern(self):
        self.write(6)
        events = self.events(
            "--group-id g --acknowledgement-mode sync --ack-pattern renew,reject,accept --max-messages 8"
        )
        counts = sum(
            (collections.Counter(event["ackTypeCounts"]) for event in events["offsets_acknowledged"]),
            collections.Counter(),
        )
        self.assertEqual(counts, {"RENEW": 2, "REJECT": 4, "ACCEPT": 2})

    def test_options_that_cannot_work_are_named(self):
        verifiable, perf = "verifiable-share-consumer --topic t --group-id g", "share-consumer-perf-test --topic t"
        for line, words in (
            (f"{verifiable} --ack-pattern accept", "requires --acknowledgement-mode"),
            (f"{verifiable} --acknowledgement-mode never", "auto, sync or async"),
            (f"{verifiable} --acknowledgement-mode sync --ack-pattern renew", "other than renew"),
            (f"{verifiable} --acknowledgement-mode sync --ack-pattern gap", "'gap' is none of"),
            (f"{verifiable} --offset-reset-strategy middle", "middle"),
            (f"{perf} --num-records 1 --threads 0", "--threads is 0"),
            (f"{perf} --num-records 1 --reporting-interval 0", "greater than 0"),
        ):
            self.assertIn(words, run(line, self.node.bootstrap).stderr.decode())

    def test_the_performance_test_counts_the_records_of_all_its_members(self):
        self.write(1000)
        with self.node.connect() as admin:
            admin.set_configs(GROUP_RESOURCE, "perf-share-consumer", {"share.auto.offset.reset": "earliest"})
        line = "share-consumer-perf-test --topic t --num-records 1000 --threads 2 --show-consumer-stats --timeout 30000"
        header, *members, total = run(line, self.node.bootstrap).stdout.decode().splitlines()
        self.assertEqual(dict(zip(header.split(", "), total.split(", "), strict=True))["data.consumed.in.nMsg"], "1000")
        self.assertEqual(sum(int(member.split(", ")[-2]) for member in members), 1000)
        self.assertIn("WARNING: Exiting", run(line.replace("30000", "200"), self.node.bootstrap).stdout.decode())

    def test_a_consumer_that_has_read_nothing_does_not_warn_of_redelivery(self):
        with Running(command("console-share-consumer --topic t --group g", self.node.bootstrap)) as tool:
            offsets = "share-groups --describe --group g"
            wait_until(lambda: b" t " in run(offsets, self.node.bootstrap).stdout, 30, "it has a share partition")
            self.node.kill()
            tool.wait_for("Connection to")
            tool.end(signal.SIGTERM)
        self.assertEqual([line for line in tool.errors if "again" in line], [])
