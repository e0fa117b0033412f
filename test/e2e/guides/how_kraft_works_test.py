# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""doc/how-kraft-works.md: its commands print what it shows, and its functions are in the files that it names."""

import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.guide import Guide
from lib.node import wait_until
from lib.paths import ROOT
from lib.ports import free_ports
from lib.shell import TIMEOUT, Shell

OFFSETS_AND_EPOCHS = r'^\d+(?= [A-Z])|(?<="brokerEpoch":)\d+|(?<=HighWatermark: )\d+|(?<=snapshot )\d+-\d+'
ALL_NUMBERS = r"\d+"


def consecutive_ports(count):
    while True:
        ports = free_ports(count)
        if ports == list(range(ports[0], ports[0] + count)):
            return ports


def has_lines(printed, shown, varying=OFFSETS_AND_EPOCHS):
    """The shown lines were printed in that order, perhaps among others. `...` stands for any text."""
    remaining = (" ".join(line.split()) for line in printed.splitlines())
    for line in shown.splitlines():
        parts = re.split(varying, " ".join(line.split()))
        pattern = r"\d[\d-]*".join(map(re.escape, parts)).replace(re.escape("..."), ".*")
        if not any(re.fullmatch(pattern, candidate) for candidate in remaining):
            return False
    return True


def number(pattern, printed):
    return int(re.search(pattern, printed)[1])


class Commands(unittest.TestCase):
    def setUp(self):
        self.page = Guide("how-kraft-works")
        self.shell = self.enterContext(Shell(CASTELLAN_PORT=str(consecutive_ports(6)[0])))

    def run_next(self, words):
        return self.shell.run(self.page.next(words))

    def assert_shown(self, printed, varying=OFFSETS_AND_EPOCHS):
        shown = self.page.take("text")
        self.assertTrue(has_lines(printed, shown, varying), f"the page shows\n{shown}but the output is\n{printed}")

    def repeat_until_shown(self, words, varying=OFFSETS_AND_EPOCHS):
        block, shown = self.page.next(words), self.page.take("text")
        wait_until(
            lambda: has_lines(self.shell.run(block, check=False), shown, varying),
            TIMEOUT,
            lambda: f"{block}should print\n{shown}but prints\n{self.shell.printed()}",
            interval=0.5,
        )
        return self.shell.printed()

    def election(self):
        before = self.shell.run("quorum describe --status")
        after = self.run_next("kill -9")
        self.assert_shown(after, ALL_NUMBERS)
        self.assertNotEqual(number(r"LeaderId: +(\d+)", after), int(self.shell.run("echo $leader")))
        self.assertGreater(number(r"LeaderEpoch: +(\d+)", after), number(r"LeaderEpoch: +(\d+)", before))
        self.run_next("start $leader")
        self.repeat_until_shown("LeaderChange", ALL_NUMBERS)

    def commit(self):
        self.run_next("topics create")
        printed = self.repeat_until_shown("HighWatermark")
        self.assertGreater(number(r"HighWatermark: +(\d+)", printed), number(r"(\d+) PARTITION_RECORD", printed))

    def fencing(self):
        self.run_next("kill -STOP")
        printed = self.repeat_until_shown("PARTITION_CHANGE")
        self.assertEqual(number(r'"brokerEpoch":(\d+)', printed), number(r"(\d+) REGISTER_BROKER_RECORD", printed))
        self.repeat_until_shown("kill -CONT")

    def snapshot(self):
        self.assertNotIn("CHANGE_RECORD", self.repeat_until_shown(".checkpoint"))
        # Each controller writes its own snapshot, and any of them may be the leader.
        folders = list(self.shell.temporary.glob("*/[123]/__cluster_metadata-0"))
        self.assertEqual(len(folders), 3)
        wait_until(lambda: all(any(one.glob("*[1-9]*.checkpoint")) for one in folders), TIMEOUT, "three snapshots")
        self.run_next("start 6")
        self.repeat_until_shown("6.log")

    def voter_change(self):
        self.run_next("add-controller")
        self.repeat_until_shown("KRaftVoters")

    def upgrade(self):
        self.assert_shown(self.run_next("upgrade"))
        self.assertNotIn('"featureLevel":999', self.repeat_until_shown("FEATURE_LEVEL"))

    def test_each_command_prints_what_the_page_shows(self):
        self.run_next("mktemp")
        self.run_next("--initial-controllers")
        self.repeat_until_shown("list-endpoints")
        self.election()
        self.commit()
        self.fencing()
        self.snapshot()
        self.voter_change()
        self.upgrade()
        self.run_next("rm -r")
        self.assertEqual(self.shell.run("jobs -r"), "")
        self.assertEqual(list(self.shell.temporary.iterdir()), [])
        self.page.assert_finished()


class Functions(unittest.TestCase):
    def test_each_function_is_defined_in_the_named_file(self):
        page = (ROOT / "doc/how-kraft-works.md").read_text()
        tables = re.findall(r"\| Function \| File \|\n.*\n((?:\|.*\n)+)", page)
        self.assertEqual(len(tables), 6)
        for row in "".join(tables).splitlines():
            function, file = (cell.strip(" `") for cell in row.split("|")[2:4])
            with self.subTest(function):
                definition = rf"(?m)^\w[^(\n]* {re.escape(function)}\([^;]*\{{"
                self.assertTrue(re.search(definition, (ROOT / file).read_text()), f"{file} does not define it")


if __name__ == "__main__":
    unittest.main()
