# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan dev` with a copied, moved or edited data folder: it leaves other folders unchanged."""

import shutil
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.dev import RECORDS, DevCase

SMALL = "--override", "offsets.topic.num.partitions=1"


def files_in(folder):
    return {path: (path.stat().st_mtime_ns, path.stat().st_mode) for path in [folder, *folder.rglob("*")]}


class OtherFolders(DevCase):
    def setUp(self):
        super().setUp()
        self.other = self.folder / "other"
        self.file = self.data / "server.properties"

    def fill(self, *options):
        dev = self.start("--data", self.data, "--topic", "t", *SMALL, *options)
        self.assert_serves(dev)
        self.assertEqual(dev.stop(), (0, "", ""))

    def assert_has_the_record(self, folder):
        """Returns the messages of the run."""
        dev = self.start("--data", folder, *SMALL)
        with dev.connect() as connection:
            self.assertEqual(connection.read_all("t", 0), RECORDS)
        return dev.stop()[2]

    def append(self, line):
        self.file.write_text(f"{self.file.read_text()}{line}\n")

    def assert_refused_unchanged(self, words, folder):
        before = files_in(folder)
        self.assert_refused(words, "--data", folder)
        self.assertEqual(files_in(folder), before)

    def test_a_copy_uses_its_own_log_bucket_and_cache(self):
        self.fill("--tiered")
        self.append(f"rsm.config.fetch.chunk.cache.path={self.data}/cache")
        self.file.chmod(0o600)
        shutil.copytree(self.data, self.other)
        before = files_in(self.data)
        self.assertIn(f"copied or moved from {self.data}.", self.assert_has_the_record(self.other))
        self.assertEqual(files_in(self.data), before)
        copied = self.other / "server.properties"
        for name in "log", "bucket", "cache":
            self.assertIn(f"={self.other}/{name}\n", copied.read_text())
        self.assertEqual(copied.stat().st_mode & 0o777, 0o600)
        self.assertEqual(self.assert_has_the_record(self.other), "")

    def test_a_moved_folder_keeps_its_records_and_a_link_is_no_move(self):
        self.fill()
        self.data.rename(self.other)
        self.assertIn("copied or moved", self.assert_has_the_record(self.other))
        self.assertFalse(self.data.exists())
        self.data.symlink_to(self.other)
        self.assertEqual(self.assert_has_the_record(self.data), "")

    def test_a_copied_cluster_leaves_the_original_alone_although_one_log_is_lost(self):
        first = self.start("--data", self.data, "--nodes", 3, "--tiered", *SMALL)
        first.stop()
        shutil.copytree(self.data, self.other)
        shutil.rmtree(self.other / "node-1/log")
        before = files_in(self.data)
        copy = self.start("--data", self.other, *SMALL)
        self.assertEqual(copy.ready["clusterId"], first.ready["clusterId"])
        self.assertEqual(copy.stop()[2].count("copied or moved"), 3)
        self.assertEqual(files_in(self.data), before)

    def test_a_copy_that_would_share_a_directory_is_refused(self):
        self.fill()
        shutil.copytree(self.data, self.other)
        copied = self.other / "server.properties"
        for key, words in ("rsm.config.storage.root", "the tiered storage in"), ("metadata.log.dir", "the directory"):
            copied.write_text(f"{self.file.read_text()}{key}={self.folder}/shared\n")
            self.assert_refused_unchanged(f"{words} {self.folder}/shared", self.other)

    def test_an_outside_directory_is_used_only_if_the_folder_has_no_data(self):
        self.fill()
        shutil.copytree(self.data / "log", self.other / "log")
        self.append(f"log.dirs={self.other}/log")
        self.assert_refused_unchanged(f"{self.other}/log, but its folder has data of its own in {self.data}", self.data)
        shutil.rmtree(self.data / "log")
        self.assertEqual(self.assert_has_the_record(self.data), "")

    def test_an_outside_directory_is_not_formatted_and_nothing_is_written(self):
        self.fill()
        shutil.rmtree(self.data / "log")
        (self.data / ".node.lock").unlink()
        for path in self.other, self.data / "../other":
            self.append(f"log.dirs={path}")
            self.assert_refused_unchanged("which is not formatted and is outside", self.data)
            self.assertFalse(self.other.exists())


if __name__ == "__main__":
    unittest.main()
