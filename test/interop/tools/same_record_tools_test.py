# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The record tools behave like Apache Kafka's live tools, on a node of either kind. Only with ALL_COMMANDS=1."""

import os
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from e2e.tools import record_tools_test
from e2e.tools.record_tools_test import answers, ours, theirs


class SameRecordTools(unittest.TestCase):
    compare = record_tools_test.RecordTools.compare

    @unittest.skipUnless(os.environ.get("ALL_COMMANDS"), "needs ALL_COMMANDS=1")
    def test_answers_are_those_of_apache_kafkas_tools_on_either_kind_of_node(self):
        for kind in ("castellan", "kafka"):
            with self.subTest(kind):
                self.compare(answers(theirs, kind), answers(ours, kind))


if __name__ == "__main__":
    unittest.main()
