# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The verdicts of scripts/proof. A copy of it runs in a temporary tree, with a stand-in for scripts/test."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT


class Proof(unittest.TestCase):
    def verdict(self, summary, exit_code):
        """The exit code of scripts/proof and its verdict, when scripts/test ends with this summary and exit code."""
        tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (tree / "scripts").mkdir()
        shutil.copy(ROOT / "scripts/proof", tree / "scripts")
        (tree / "scripts/test").write_text(f"#!/bin/sh\necho '{summary}'\nexit {exit_code}\n")
        (tree / "scripts/test").chmod(0o755)
        git = ["git", "-C", tree, "-c", "user.name=test", "-c", "user.email=test@localhost"]
        subprocess.run([*git, "init", "--quiet"], check=True)
        subprocess.run([*git, "commit", "--quiet", "--no-gpg-sign", "--allow-empty", "-m", "Empty"], check=True)
        done = subprocess.run([tree / "scripts/proof", "debian"], stdout=subprocess.PIPE, text=True, timeout=60)
        name, verdict, _, last_line = done.stdout.splitlines()[-1].strip("| ").split(" | ")
        self.assertEqual((name, last_line), ("debian", summary))
        return done.returncode, verdict

    def test_a_check_with_passed_tests_holds(self):
        self.assertEqual(self.verdict("10 passed, 0 failed, 1 skipped", 0), (0, "holds"))

    def test_a_check_with_a_failed_test_fails(self):
        self.assertEqual(self.verdict("0 passed, 1 failed, 0 skipped", 1), (1, "FAILED"))

    def test_a_check_whose_tests_all_skip_does_not_hold(self):
        self.assertEqual(self.verdict("0 passed, 0 failed, 1 skipped", 0), (1, "NOT RUN"))


if __name__ == "__main__":
    unittest.main()
