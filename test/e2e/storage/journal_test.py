# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node with default settings on a file system that loses its power, and on a disk whose syncs are slow."""

import subprocess
import unittest

from lib import wire
from lib.loop_disk import LoopDisk, cut_power
from lib.node import Node, wait_until
from lib.paths import castellan_binary
from lib.slow_journal import with_slow_journal

PARTITIONS = 8


class Journal(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node("castellan", start=False))
        self.written = [[] for _ in range(PARTITIONS)]

    def write(self, rounds):
        with self.node.connect() as connection:
            for partition in [*range(PARTITIONS)] * rounds:
                value = b"%d" % len(self.written[partition])
                error = connection.produce("t", partition, wire.record_batch([(None, value)]), acks=-1)[0]
                self.assertEqual(error, 0)
                self.written[partition].append(value)

    def read(self):
        with self.node.connect() as connection:
            return [[value for _, _, value in connection.read_all("t", index)] for index in range(PARTITIONS)]

    def doctor(self):
        command = [castellan_binary(), "doctor", "--bootstrap-server", self.node.bootstrap]
        return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False).stdout

    def test_power_failures_lose_no_acknowledged_record_and_a_clean_stop_removes_the_journal(self):
        disk = LoopDisk.under(self.node)
        self.addCleanup(disk.close)
        self.addCleanup(self.node.close)
        self.node.format()
        self.node.start()
        self.node.create_topic("t", PARTITIONS)
        replays = 0
        while replays < 2:  # The segments may have been written back by chance.
            self.assertLess(len(self.written[0]), 1000, "no power failure has shortened a segment")
            self.write(50)
            cut_power([(self.node, disk)])
            stored = sum(path.stat().st_size for path in self.node.data.glob("t-*/*.log"))
            self.node.start()
            # The high watermark passes the replayed records when they are synced.
            wait_until(lambda: self.read() == self.written, 30, lambda: f"each record, but {self.read()}")
            replays += sum(path.stat().st_size for path in self.node.data.glob("t-*/*.log")) > stored
        self.assertNotIn("Unclean", self.node.log_text())
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual(list(self.node.data.glob("castellan.journal*")), [])

    def test_the_doctor_warns_of_a_disk_that_is_too_slow(self):
        self.node.format()
        self.node.start(prefix=with_slow_journal(self.node))
        self.node.create_topic("t", PARTITIONS)
        self.write(2)
        self.assertNotIn("slow-syncs", self.doctor())
        (self.node.folder / "slow").touch()
        wait_until(lambda: self.write(2) or "warning [slow-syncs]" in self.doctor(), 90, self.doctor)


if __name__ == "__main__":
    unittest.main()
