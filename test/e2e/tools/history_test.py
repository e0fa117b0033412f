# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan history`, and the metadata shell's --at."""

import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.history_case import HistoryCase
from lib.node import Node
from lib.operating import castellan, command_of, history


class History(HistoryCase):
    def test_each_change_is_there_once_with_its_principal(self):
        self.change_as_several_users(["castellan"] * 3)


class OneNode(unittest.TestCase):
    def setUp(self):
        settings = {"metadata.log.max.record.bytes.between.snapshots": "1000"}
        self.node = self.enterContext(Node("castellan", settings))
        self.at = f"-b {self.node.bootstrap}"
        castellan(f"topics create orders --config retention.ms=1000 {self.at}")

    def test_it_follows(self):
        line = f"history topic later --follow {self.at}"
        with subprocess.Popen(command_of(line), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as tool:
            self.addCleanup(tool.kill)
            self.assertIn("reaches back to", tool.stderr.readline())
            castellan(f"topics create later {self.at}")
            self.assertRegex(tool.stdout.readline(), "^TIME +OFFSET +PRINCIPAL +CHANGE")
            self.assertRegex(tool.stdout.readline(), "User:ANONYMOUS +topic later: created with 1 partition,")
            tool.kill()

    def test_the_shell_and_the_filters_take_a_time(self):
        castellan(f"configs alter orders --add-config retention.ms=2000 {self.at}")
        first, second = history(f"topic orders --kind settings {self.at}")
        self.assertEqual((second["old"], second["new"]), ("1000", "2000"))
        self.assertEqual(history(f"topic --since {second['time']} {self.at}"), [second])
        self.assertEqual(history(f"--kind setting --until {first['time']} {self.at}")[-1], first)
        segment = self.node.data / "__cluster_metadata-0" / f"{0:020}.log"
        copy = self.node.folder / "a" / "b" / segment.name
        copy.parent.mkdir(parents=True)
        copy.write_bytes(segment.read_bytes())
        for source in (f"-C 127.0.0.1:{self.node.controller_port}", f"-s {copy}"):
            shell = f"metadata-shell {source} cat /image/configs/TOPIC:orders/retention.ms --at"
            self.assertEqual(castellan(f"{shell} {first['time']}").strip(), "1000")
            self.assertEqual(castellan(f"{shell} 0s").strip(), "2000")
            self.assertRegex(castellan(f"{shell} 2020-01-01", 1), "reaches back only to 20|has no record from 2020")
            self.assertIn("invalid choice", castellan(f"metadata-shell {source} fly", 1))

    def test_a_directory_has_the_same_history(self):
        self.assertEqual(history(f"topic --directory {self.node.data}"), history(f"topic {self.at}"))

    def test_mistakes_are_named(self):
        for words, expected in {
            "orders": "orders is no type of resource. Give one of: cluster, topic",
            "--kind colour": "colour is no kind of change",
            "--since yesterday": "argument --since: 'yesterday' is not a time",
            "--partition 1": "--partition needs a topic",
            "topic a b": "give one type and one name",
        }.items():
            self.assertIn(expected, castellan(f"history {words} {self.at}", 1))
        self.assertIn("has no segment", castellan(f"history --directory {self.node.folder}", 1))


if __name__ == "__main__":
    unittest.main()
