# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The timeline, and the record list with large records and many partitions, in a real browser."""

import json
import struct
import unittest

from lib import wire
from lib.browser import Browser
from lib.cluster import Cluster
from lib.node import wait_until
from lib.operating import castellan
from lib.page_case import HOSTILE, PageCase, url_of
from lib.watching import watched


class Pages(PageCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(Browser())
        cls.cluster = cls.enterClassContext(Cluster(["castellan"] * 3, start=False))
        for node in cls.cluster.nodes:
            node.properties["castellan.http.page.records.enable"] = "true"
            watched(node).format()
            node.start(wait=False)
        for node in cls.cluster.nodes:
            node.wait_ready()
        cls.node = cls.cluster.nodes[0]
        cls.at = f"-b {cls.node.bootstrap}"

    def open(self, path):
        self.browser.open("about:blank")
        self.browser.open(url_of(self.node) + path)

    def create(self, topic, partitions):
        castellan(f"topics create {topic} --replica-assignment {','.join(['1'] * partitions)} {self.at}")

    def write(self, topic, partition, *values):
        for value in values:
            self.node.produce(topic, partition, wire.record_batch([(None, value)]))

    def test_two_clicks_show_why_a_partition_has_changed_its_leader(self):
        castellan(f"topics create moved --replica-assignment 2:1:3,1:2:3 {self.at}")
        self.cluster.node(2).restart()
        self.open("#topics=moved")
        self.press("topics", "moved")
        self.see("topics", "History of this topic")
        self.browser.run("document.querySelector('#topics a[href*=\"partition=0\"]').focus()")
        self.browser.press_enter()
        wait_until(lambda: self.browser.run("Boolean(document.getElementById('changes'))"), 30, "the timeline")
        self.see(
            "changes", "partition 0: leader 2 -> 1, because broker 2 was shutting down.* created with 2 partitions"
        )
        self.assertIn("User:ANONYMOUS", self.text("changes"))
        self.see("reach", "The log reaches back to 20")
        self.assert_fits_a_phone()

    def test_the_timeline_continues_with_older_changes_and_shows_names_as_text(self):
        castellan(f"topics create {' '.join(f'many-{each}' for each in range(205))} --replication-factor 1 {self.at}")
        name = HOSTILE.replace("'", "").replace('"', "")
        castellan(f"configs alter --client '{name}' --add-config producer_byte_rate=5 {self.at}")
        self.open("history")
        self.see("changes", "<script>alert.*many-")
        self.see("more", "^200 changes")
        self.press("more", "Older")
        self.see("changes", "quorum leader")
        self.assertEqual(self.text("changes").count("topic many-"), 205)

    def test_large_records_are_not_skipped(self):
        self.create("large", 6)
        self.write("large", 1, *[b"small"] * 60)
        self.write("large", 0, *[b"large-%02d " % each + b"x" * 900_000 for each in range(20)])
        self.open("records#topic=large")
        self.see("records", "large-19")
        while "large-00" not in (shown := self.text("records")):
            self.assertNotIn("small", shown)
            self.press("more", "Older")
            wait_until(lambda shown=shown: self.text("records") != shown, 30, "further records")
        self.assertEqual(shown.count("large-"), 20)

    def test_a_search_covers_all_partitions_counts_each_record_once_and_finds_escaped_text(self):
        self.create("wide", 120)
        self.write("wide", 110, json.dumps({"name": "Zoë"}).encode())
        self.open("records#topic=wide&search=Zoë+")
        self.see("records", '"Zoë"')
        self.create("found", 2)
        for partition in (0, 1):
            self.write("found", partition, *[b"hit"] * 60)
        self.open("records#topic=found&search=hit")
        for count in (50, 100):
            self.see("more", f"^{count} matching records among {count} searched")
            self.press("more", "Search further")
        self.see("more", "^120 matching records among 120 searched")

    def test_a_link_opens_its_record(self):
        self.create("linked", 1)
        self.write("linked", 0, b"the wanted one", *[b"other"] * 60)
        self.open("records#topic=linked&open=0:0")
        self.see("records", "the wanted one")
        self.assertEqual(self.browser.run("document.querySelectorAll('#records [aria-expanded=true]').length"), 1)

    def test_live_keeps_its_rows_when_a_partition_is_added(self):
        self.create("live", 1)
        self.write("live", 0, b"before")
        self.open("records#topic=live&live=on")
        self.see("records", "before")
        castellan(f"topics alter live --partitions 2 --replica-assignment 1,1 {self.at}")
        self.write("live", 1, b"after")
        self.see("records", "after.*before")

    def test_numbers_bytes_and_groups_are_decoded(self):
        self.create("_schemas", 1)
        self.create("typed", 1)
        for number, schema in ((7, "bytes"), (100001, "long")):
            entry = {"subject": schema, "version": 1, "id": number, "schema": json.dumps(schema)}
            key = json.dumps({"keytype": "SCHEMA", "subject": schema, "version": 1}).encode()
            value = json.dumps(entry, separators=(",", ":")).encode()
            self.node.produce("_schemas", 0, wire.record_batch([(key, value)]))
        framed = [
            b"\0" + struct.pack(">i", 7) + b"\x06\x0a\x0b\x0c",
            b"\0" + struct.pack(">i", 100001) + b"\xc0\x9a\x0c",
        ]
        self.write("typed", 0, *framed, b"1234", b"\x0b\x10\x05\x0c\x18\x01")
        self.open("records#topic=typed")
        self.see("records", r"\b100000\b.*0x060a0b0c")
        self.open("records#topic=typed&format=number")
        self.see("records", str(int.from_bytes(b"1234")))
        self.open("records#topic=typed&format=protobuf")
        self.see("records", "{1: {2: 5}, 3: 1}")

    def test_z_without_a_quorum_no_topic_is_in_sync(self):
        self.create("stale", 1)
        self.open("#topics=stale")
        self.see("topics", "stale in sync")
        for node in self.cluster.nodes[1:]:
            node.kill()
        self.see("topics", "stale unknown")


if __name__ == "__main__":
    unittest.main()
