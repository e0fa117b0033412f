# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The examples of doc/operations/test-fixtures.md pass, and leave no data behind."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import fixture_examples
from lib.paths import castellan_binary


class Fixtures(unittest.TestCase):
    def assert_passes(self, command_in, summary):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("bin", "project", "tmp"):
            (folder / name).mkdir()
        (folder / "bin/castellan").symlink_to(castellan_binary().resolve())
        variables = {**os.environ, "PATH": f"{folder}/bin:{os.environ['PATH']}", "TMPDIR": str(folder / "tmp")}
        command = command_in(folder / "project")
        done = subprocess.run(
            command, cwd=folder / "project", env=variables, capture_output=True, text=True, timeout=600
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn(summary, done.stdout)
        self.assertEqual(list(folder.glob("tmp/castellan-dev-*")), [])

    def test_pytest(self):
        self.assert_passes(fixture_examples.pytest_command, "1 passed")

    def test_junit(self):
        self.assert_passes(fixture_examples.junit_command, "1 tests successful")

    def test_go(self):
        self.assert_passes(fixture_examples.go_command, "--- PASS: TestAGroupReadsAnOrder")


if __name__ == "__main__":
    unittest.main()
