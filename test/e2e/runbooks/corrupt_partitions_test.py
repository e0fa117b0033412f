# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/operations/runbooks/corrupt-partitions.md and the procedures of doc/operations/recovery.md that it names."""

import unittest

from lib.doctor import doctor
from lib.node import Node
from lib.runbook import Runbook
from lib.sealed_segments import alarms, append, flip_byte, segment, stored_keys

RUNBOOK = Runbook("corrupt-partitions")
RECOVERY = Runbook("../recovery")
FOLDER = "/var/lib/kafka/__consumer_offsets-7"
KEYS = "abcdefghij"


class OnlyReplica(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node())
        self.node.create_topic("t", segment_bytes=1 << 20)
        append(self.node, "t", KEYS)
        self.node.stop()
        self.segment = segment(self.node, "t", 4)
        self.backup = self.segment.read_bytes()
        flip_byte(self.segment, 300_000)
        self.node.start()
        with self.assertRaisesRegex(ValueError, "at 5: error 2$"):
            stored_keys(self.node, "t")
        self.assertRegex(RUNBOOK.run("kafka-dump-log.sh", {"SEGMENT.log": self.segment}), r"\AbaseOffset: 5 .*\n\Z")

    def start_and_expect(self, keys):
        before = len(self.node.log_text())
        self.node.start()
        append(self.node, "t", "z")
        self.assertEqual(stored_keys(self.node, "t"), keys + "z")
        self.assertEqual(alarms(self.node.log_text()[before:]), [])

    def test_a_segment_is_restored_from_a_backup(self):
        self.node.stop()
        found = doctor("--offline", self.node.write_properties()).stdout
        self.assertRegex(found, rf"damaged-log.*{self.segment}")
        self.segment.write_bytes(self.backup)
        for suffix in (".index", ".timeindex"):
            self.segment.with_suffix(suffix).unlink()
        self.start_and_expect(KEYS)

    def test_a_salvage_gives_up_only_the_damaged_batch_also_after_a_crash(self):
        self.node.kill()
        self.node.start()
        self.node.stop()
        with self.assertRaisesRegex(AssertionError, "(?s)-> 1.*offsets 5 to 5"):
            RECOVERY.run("salvage /", {FOLDER: self.segment.parent})
        self.assertIn("Given up", RECOVERY.run("salvage --yes", {FOLDER: self.segment.parent}))
        self.start_and_expect(KEYS.replace("f", ""))


if __name__ == "__main__":
    unittest.main()
