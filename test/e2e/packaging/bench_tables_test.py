# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""bench/tables.py writes the benchmarks' tables, and never mixes the results of two commits."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT


class Tables(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in ("bench", "build/bench/results"):
            (self.top / folder).mkdir(parents=True)
        (self.top / "build/bench/keyed.svg").touch()
        (self.top / "README.md").write_text("<!-- table origin -->old<!-- end -->")
        self.store("keyed", "abc")

    def store(self, name, commit):
        row = {"question": "q", "unit": "s", "values": {"kafka": 12345, "castellan": 0.05}, "short_of_cpu": ["kafka"]}
        result = {"origin": {"commit": commit, "preset": "release", "machine": "m"}, "command": name, "rows": [row]}
        (self.top / f"build/bench/results/{name}.json").write_text(json.dumps(result))

    def write_table(self, name):
        (self.top / "bench/README.md").write_text(f"before\n<!-- table {name} -->\nold\n<!-- end -->\nafter")
        return subprocess.run([sys.executable, ROOT / "bench/tables.py", self.top], capture_output=True, text=True)

    def test_it_replaces_only_the_regions(self):
        self.assertEqual(self.write_table("keyed").returncode, 0)
        page = (self.top / "bench/README.md").read_text()
        self.assertRegex(page, r"(?s)^before\n.*\| q \(s\) \| 12,300 † \| 0.05 \|.*\nafter$")
        self.assertNotIn("old", page)
        self.assertIn("commit abc", (self.top / "README.md").read_text())

    def test_a_missing_partial_or_foreign_result_changes_nothing(self):
        self.store("idle", "def")
        for name, message in {"start": "is missing", "headlines": "lacks", "idle": "Run the older one"}.items():
            self.assertIn(message, self.write_table(name).stderr)
            self.assertIn("old", (self.top / "README.md").read_text())


if __name__ == "__main__":
    unittest.main()
