# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The disk of the power failure tests really loses data and really fills up. Otherwise those tests could not fail."""

import errno
import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.loop_disk import LoopDisk


class LoopDiskTest(unittest.TestCase):
    def setUp(self):
        self.disk = LoopDisk(self.enterContext(tempfile.TemporaryDirectory()), megabytes=32)
        self.addCleanup(self.disk.close)
        self.file = self.disk.path / "file"

    def test_a_power_failure_keeps_only_what_was_synced(self):
        with open(self.file, "wb", buffering=0) as file:
            file.write(b"s" * 8192)
            os.fsync(file.fileno())
            file.write(b"u" * 8192)
        self.disk.shut_down()
        self.disk.remount()
        self.assertEqual(self.file.read_bytes(), b"s" * 8192)

    def test_a_full_disk_refuses_writes_until_it_is_freed(self):
        self.disk.fill(leave_bytes=100_000)
        self.file.write_bytes(bytes(50_000))
        with self.assertRaises(OSError) as refusal:
            self.file.write_bytes(bytes(200_000))
        self.assertEqual(refusal.exception.errno, errno.ENOSPC)
        self.disk.free()
        self.file.write_bytes(bytes(200_000))

    def test_a_replaced_disk_is_empty(self):
        self.file.write_bytes(b"old")
        self.disk.replace()
        self.assertFalse(self.file.exists())


if __name__ == "__main__":
    unittest.main()
