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
from lib.paths import ROOT, need_program


class Proof(unittest.TestCase):
    def verdict(self, summary, exit_code, skip_reason="needs ALL_COMMANDS=1"):
        """The exit code of scripts/proof and its verdict, when scripts/test prints one skip and this summary."""
        tree = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (tree / "scripts").mkdir()
        shutil.copy(ROOT / "scripts/proof", tree / "scripts")
        output = f"skipped some_test: {skip_reason}\n{summary}"
        (tree / "scripts/test").write_text(f"#!/bin/sh\necho '{output}'\nexit {exit_code}\n")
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
        self.assertEqual(self.verdict("0 passed, 1 failed, 1 skipped", 1), (1, "FAILED"))

    def test_a_check_whose_tests_all_skip_is_incomplete(self):
        self.assertEqual(self.verdict("0 passed, 0 failed, 1 skipped", 0), (1, "INCOMPLETE"))

    def test_a_check_that_lacks_a_prerequisite_is_incomplete(self):
        with self.assertRaises(unittest.SkipTest) as skipped:
            need_program("no-such-program")
        for reason in (skipped.exception, "needs Python packages from PyPI: timeout", "needs the right to mount"):
            self.assertEqual(self.verdict("10 passed, 0 failed, 1 skipped", 0, reason), (1, "INCOMPLETE"))


if __name__ == "__main__":
    unittest.main()
