# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The command line and the guards of `castellan storage adopt`. The runbooks' tests use it on real strays."""

import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from lib.node import Node
from lib.paths import castellan_binary, skip, system_under_test


def setUpModule():
    if system_under_test() != "castellan":
        skip("the command is ours")


class Adopt(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node())
        self.node.create_topic("orders")
        self.node.produce("orders", 0, wire.record_batch([(None, b"kept")]))
        self.node.stop()
        self.stray = (self.node.data / "orders-0").rename(self.node.data / f"orders-0.{'a' * 32}-stray")

    def castellan(self, *arguments):
        command = [castellan_binary(), *arguments]
        return subprocess.run(command, cwd=self.node.folder, capture_output=True, text=True, timeout=60)

    def adopt(self, *arguments, code=0):
        done = self.castellan("storage", "adopt", "--config", self.node.write_properties(), *arguments)
        self.assertEqual(done.returncode, code, done)
        return done.stdout + done.stderr

    def files(self):
        return {path: path.is_file() and path.read_bytes() for path in self.node.data.rglob("*")}

    def assert_refused(self, arguments, words):
        before = self.files()
        self.assertIn(words, self.adopt(*arguments, code=1))
        self.assertEqual(self.files(), before)

    def test_a_dry_run_changes_nothing_and_a_second_run_succeeds(self):
        before = self.files()
        self.assertIn(f"Would adopt {self.stray} as orders-0", self.adopt("--all", "--dry-run"))
        self.assertEqual(self.files(), before)
        self.assertIn(f"Adopted {self.stray}", self.adopt(f"data/{self.stray.name}/"))
        self.assertIn("adopted already", self.adopt(self.stray.name))
        with self.node.start().connect() as connection:
            self.assertEqual(self.node.produce("orders", 0, wire.record_batch([(None, b"new")])), 1)
            self.assertEqual([value for _, _, value in connection.read_all("orders", 0)], [b"kept", b"new"])
        self.assertIn("adopt needs a stopped node", self.adopt("--all", code=1))

    def test_it_displaces_no_folder_whose_last_records_the_journal_has(self):
        shutil.copytree(self.stray, self.node.data / "orders-0")
        self.node.start()
        for _ in range(50):  # The first ones are flushed while the journal grows.
            self.node.produce("orders", 0, wire.record_batch([(None, b"new")]))
        self.node.kill()
        self.assert_refused([self.stray], "Start the broker, stop it with SIGTERM")
        self.assertEqual(self.node.start().stop(), 0)
        self.assertIn(f"Adopted {self.stray}", self.adopt(self.stray))

    def test_several_strays_of_a_partition_need_a_name(self):
        other = shutil.copytree(self.stray, self.stray.with_name(f"orders-0.{'b' * 32}-stray"))
        self.assertIn(f"Skipped {other}: 2 strays have records of orders-0", self.adopt("--all", code=2))
        self.assertIn(f"Adopted {other}", self.adopt(other.name))

    def test_it_refuses_wrong_arguments(self):
        backup = shutil.copytree(self.stray, self.node.folder / "backup" / self.stray.name)
        self.assert_refused([], "either STRAY or --all")
        self.assert_refused([self.stray, "--all"], "either STRAY or --all")
        self.assert_refused([backup], "in none of the node's log directories")
        self.assert_refused([self.stray, self.node.data / "orders-1"], "is not a stray")
        self.assert_refused([self.stray, self.node.data / "orders-1.abc-stray"], "is not a stray")

    def test_it_refuses_a_configuration_with_which_the_node_would_not_start(self):
        controller = f"CONTROLLER://127.0.0.1:{self.node.controller_port}"
        right = self.node.properties
        for wrong, words in (
            ({"log.dirs": f"{self.node.data},{self.node.folder}/unmounted"}, "Mount its disk"),
            ({"node.id": "2"}, "belongs to node 1"),
            ({"metadata.log.dir": self.node.folder / "other"}, "__cluster_metadata-0"),
            ({"process.roles": "controller", "listeners": controller, "advertised.listeners": None}, "not a broker"),
        ):
            with self.subTest(wrong):
                self.node.properties = right | wrong
                self.assert_refused(["--all"], words)

    def test_it_refuses_to_decide_by_corrupt_metadata(self):
        (segment,) = self.node.data.glob("__cluster_metadata-0/*.log")
        content = bytearray(segment.read_bytes())
        content[70] ^= 1
        segment.write_bytes(content)
        self.assert_refused(["--all"], "metadata cannot be read")

    def test_root_does_not_write_into_the_directory_of_another_user(self):
        if os.geteuid() != 0:
            self.skipTest("needs root")
        os.chown(self.node.data / "meta.properties", 12345, -1)
        self.assert_refused(["--all"], "Run this command as that user")

    def test_the_script_of_apache_kafka_has_no_such_command(self):
        self.assertIn("invalid choice: 'adopt'", self.castellan("kafka-storage.sh", "adopt").stderr)
        self.assertNotIn("adopt", self.castellan("kafka-storage.sh", "--help").stdout)
        self.assertNotIn("adopt", self.castellan("completion", "words", "--", "kafka-storage.sh").stdout)
        self.assertIn("adopt", self.castellan("completion", "words", "--", "castellan", "storage").stdout)


if __name__ == "__main__":
    unittest.main()
