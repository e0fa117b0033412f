# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A program that does not know the manifest removes it, changes the segments, and hands them back without an alarm."""

import unittest

from lib import maven
from lib.node import Node, wait_until
from lib.sealed_segments import alarms, append, segment, stored_keys

QUICK_CLEANUP = {
    "log.cleaner.backoff.ms": "100",
    "log.retention.check.interval.ms": "200",
    "log.initial.task.delay.ms": "200",
    # Apache Kafka closes the connection of a fetch whose segment it deletes while it sends the response.
    "log.segment.delete.delay.ms": "5000",
}


class Handover(unittest.TestCase):
    def test_apache_kafka(self):
        maven.libraries()
        node = self.enterContext(Node("castellan", QUICK_CLEANUP))
        node.create_topic("events", segment_bytes=1 << 20)
        node.create_topic("table", segment_bytes=1 << 20, cleanup_policy="compact", min_cleanable_dirty_ratio=0)
        append(node, "events", "abcdefghij")
        append(node, "table", "abcxdefxg")
        wait_until(lambda: stored_keys(node, "table") == "abcdefxg", 60, "compaction")
        self.assertEqual(len(list(node.data.glob("*/*.manifest.deleted"))), 2)

        node.restart("kafka")
        append(node, "events", "klm")
        append(node, "table", "cxdh")
        self.assertEqual(list(node.data.glob("*/*.manifest*")), [])
        with node.connect() as connection:
            self.assertEqual(connection.delete_records("events", 0, 4), (0, 4))
        wait_until(lambda: not segment(node, "events", 0).exists(), 60, "retention")
        wait_until(lambda: stored_keys(node, "table") == "abefgcxdh", 60, "compaction")
        node.kill()

        before = len(node.log_text())
        node.restart("castellan")
        append(node, "events", "n")
        self.assertEqual((stored_keys(node, "events", 4), stored_keys(node, "table")), ("efghijklmn", "abefgcxdh"))
        wait_until(lambda: len(list(node.data.glob("*/*.manifest.deleted"))) == 2, 30, "new manifests")
        node.restart()
        self.assertEqual(alarms(node.log_text()[before:]), [])


if __name__ == "__main__":
    unittest.main()
