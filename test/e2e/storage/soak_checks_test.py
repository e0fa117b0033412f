# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The soak's checks find each kind of broken promise, and excuse only what is not promised."""

import struct
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from soak.promises import Barrier, History, Promises
from soak.replica_files import Copy, Record, read_replica
from soak.workload import RETENTION_BYTES, Journal, Producer, Topic

NAME = "java-p"


def found(*views, mode="idempotent", history=None, size=None, transaction=None, **topic):
    """The producer has delivered the records 0 to 2 at the times 0 to 2. Each view lists the numbers in a replica."""
    topic = Topic("t", **topic)
    common = {"producer": NAME, "partition": "t-0", "transaction": 0, "offset": -1}
    journal = Journal([{**common, "number": n, "key": f"k{n % 2}", "sent": n, "time": n} for n in range(3)])
    journal.committing = [common] if transaction else []
    journal.committed = [common] if transaction == "committed" else []
    copies = [Copy("a", [Record(n, f"k{n % 2}", NAME, n) for n in numbers], size) for numbers in views]
    promises = Promises([Producer("java", "p", mode, (topic,))], journal, history or History())
    return " ".join(promises.violations([topic], {"t-0": copies}))


class Checks(unittest.TestCase):
    def test_a_lost_repeated_or_reordered_record(self):
        self.assertEqual(found([0, 1, 2], [0, 1, 2]), "")
        self.assertIn("is lost", found([0, 1, 2], [0, 2]))
        self.assertIn("duplicate or out of order", found([0, 1, 1, 2]))
        self.assertIn("duplicate or out of order", found([1, 0, 2]))

    def test_a_power_failure_excuses_only_unsynced_records_of_its_time(self):
        history = History(losses=[(1.5, 9)])
        self.assertEqual(found([0, 1], history=history, synced=False), "")
        self.assertIn("is lost", found([0], history=history, synced=False))
        self.assertIn("is lost", found([0, 1], history=history))
        self.assertIn("differs", found([0, 1], [0, 1, 2], history=history, synced=False))
        history.has_holes = True
        self.assertEqual(found([0, 1], [0, 1, 2], history=history, synced=False), "")

    def test_acks_1_is_promised_only_without_a_change_of_leader(self):
        for last_epoch, is_lost in ((4, True), (5, False)):
            history = History([Barrier(-2, -1, {"t-0": 4}), Barrier(3, 4, {"t-0": last_epoch})])
            self.assertEqual("is lost" in found([0, 1], mode="acks1", history=history), is_lost)

    def test_compaction_keeps_the_last_record_of_each_key(self):
        self.assertEqual(found([1, 2], [0, 1, 2], compacted=True), "")
        self.assertIn("is lost", found([0, 2], compacted=True))

    def test_retention_removes_only_the_start_of_a_log_that_is_large_enough(self):
        self.assertEqual(found([1, 2], [2], expires=True, size=RETENTION_BYTES), "")
        self.assertIn("is lost", found([0, 2], expires=True, size=RETENTION_BYTES))
        self.assertIn("is lost", found([1, 2], expires=True, size=RETENTION_BYTES - 1))

    def test_a_transaction_is_visible_whole_or_not_at_all(self):
        self.assertIn("is lost", found([], mode="transactional", transaction="committed"))
        self.assertIn("never committed", found([0, 1, 2], mode="transactional"))
        self.assertEqual(found([], mode="transactional", transaction="committing"), "")
        self.assertIn("is lost", found([0], mode="transactional", transaction="committing"))


class ReplicaFiles(unittest.TestCase):
    def read(self, *batches):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        placed = (struct.pack(">q", offset) + batch[8:] for offset, batch in enumerate(batches))
        (folder / "0.log").write_bytes(b"".join(placed))
        return [record.number for record in read_replica("a", folder).records]

    @staticmethod
    def data(number):
        return wire.record_batch([(b"k", b"p:%d:" % number)], producer_id=1, transactional=True)

    @staticmethod
    def marker(commits):
        batch = wire.record_batch([(struct.pack(">hh", 0, commits), b"")], producer_id=1)
        checked = struct.pack(">h", 0x30) + batch[23:]
        return batch[:17] + struct.pack(">I", wire.crc32c(checked)) + checked

    def test_markers_decide_what_is_committed(self):
        self.assertEqual(self.read(self.data(0), self.marker(False), self.data(1), self.marker(True)), [1])
        with self.assertRaisesRegex(AssertionError, "without a marker from offset 0"):
            self.read(self.data(0))

    def test_a_damaged_batch_is_reported(self):
        with self.assertRaisesRegex(AssertionError, "invalid batch at byte 0"):
            self.read(self.data(0)[:-1] + b"x")


if __name__ == "__main__":
    unittest.main()
