# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The test runner reads the reports of the GoogleTest versions of Debian 12 and 13, and those of the sanitizers."""

import contextlib
import io
import json
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from runner import kinds, sanitizers
from runner.jobs import Ended
from runner.tally import Tally


class GoogleTestReport(unittest.TestCase):
    def test_a_skipped_test_is_counted_with_its_reason_if_the_report_has_one(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        tests = [
            {"name": "Old", "result": "SKIPPED"},
            {"name": "New", "result": "SKIPPED", "skipped": [{"message": "a_test.cc:2\nneeds root\n"}]},
            {"name": "Bare", "result": "SKIPPED", "skipped": [{"message": "a_test.cc:3\n\n"}]},
            {"name": "Passed", "result": "COMPLETED"},
        ]
        (folder / "gtest.json").write_text(json.dumps({"testsuites": [{"name": "A", "testsuite": tests}]}))
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            tally = kinds.unit(Path("a_test"), 60).count(Ended("a_test", folder, 0, 60, ""))
        self.assertEqual((tally.passed, tally.failures, len(tally.skipped)), (1, [], 3))
        reasons = [line.partition(": ")[2] for line in printed.getvalue().splitlines()]
        self.assertEqual(reasons, ["skipped", "needs root", "skipped"])


class SanitizerReport(unittest.TestCase):
    def test_each_is_a_failure_unless_it_has_only_the_warning_of_an_interrupted_probe(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        warning = (
            "==7==WARNING: ptrace appears to be blocked (is seccomp enabled?). LeakSanitizer may hang.\n"
            "==7==Child exited with signal 120.\n"
        )
        leak = "==7==ERROR: LeakSanitizer: detected memory leaks\n"
        blocked = "==7==LeakSanitizer has encountered a fatal error.\n"
        for report, failures in (warning, 0), (leak, 1), (warning + leak, 1), (warning + blocked, 1), ("", 1):
            with self.subTest(report), contextlib.redirect_stdout(io.StringIO()):
                (folder / "report.7").write_text(report)
                tally = Tally()
                sanitizers.tell(folder, "a_test", tally)
                self.assertEqual(len(tally.failures), failures)


if __name__ == "__main__":
    unittest.main()
