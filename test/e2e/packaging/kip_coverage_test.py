# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Each row of doc/reference/kip-coverage.md names a test, and each test that it names exists."""

import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT  # noqa: E402


def rows():
    """(section, the words in backticks of its Test column)"""
    for line in (ROOT / "doc/reference/kip-coverage.md").read_text().splitlines():
        if line.startswith("| ") and not line.startswith("| Section "):
            cells = line.split("|")
            yield cells[1].strip(), re.findall(r"`([^`]+)`", cells[3])


def tests_in(path):
    return set(re.findall(r"(?m)(?:^TEST(?:_F|_P)?\(\w+,\s*|^    def (?=test_))(\w+)", path.read_text()))


class KipCoverage(unittest.TestCase):
    def test_each_row_names_tests_that_exist(self):
        self.assertGreater(len(list(rows())), 50)
        for section, words in rows():
            with self.subTest(section):
                self.assertTrue(words and "/" in words[0], "it names no test file")
                for word in words:
                    if "/" in word:
                        file = ROOT / word
                        self.assertTrue(file.is_file(), f"there is no file {word}")
                    else:
                        self.assertIn(word, tests_in(file), file)


if __name__ == "__main__":
    unittest.main()
