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

    def store(self, name, commit, *questions):
        row = {"unit": "s", "values": {"kafka": 12345, "castellan": 0.05}, "short_of_cpu": ["kafka"]}
        rows = [{"question": question, **row} for question in questions or ["q"]]
        self.store_rows(name, commit, rows)

    def store_rows(self, name, commit, rows):
        origin = {"commit": commit, "preset": "release", "machine": "2 cores of m"}
        result = {"origin": origin, "command": name, "rows": rows}
        (self.top / f"build/bench/results/{name}.json").write_text(json.dumps(result))

    def store_figures(self, name, *figures):
        rows = [{"question": text, "unit": "ms", "values": values, "short_of_cpu": []} for text, values in figures]
        self.store_rows(name, "abc", rows)

    def write_table(self, name):
        (self.top / "bench/README.md").write_text(f"before\n<!-- table {name} -->\nold\n<!-- end -->\nafter")
        return subprocess.run([sys.executable, ROOT / "bench/tables.py", self.top], capture_output=True, text=True)

    def test_it_replaces_only_the_regions(self):
        self.assertEqual(self.write_table("keyed").returncode, 0)
        page = (self.top / "bench/README.md").read_text()
        self.assertRegex(page, r"(?s)^before\n.*\| Q \(s\) \| 12,300 \(short of CPU\) \| 0.05 \|.*\nafter$")
        self.assertNotIn("old", page)
        self.assertIn("commit abc", (self.top / "README.md").read_text())

    def test_a_headline_names_its_rate_its_cores_a_cold_jvm_and_the_figure_without_syncs(self):
        crashes = ("kill -9 of a leader to the next write", "kill -9 of the active controller to a new topic")
        questions = {
            "keyed": ["100 partitions, keys: p99 at 2,000 records/s"],
            "replication": ["produced, acks=all", *crashes, "JIT compilers' share, warm-up cut short"],
            "distance": ["librdkafka, keys, round trip 10 ms"],
            "start": ["first start"],
            "idle": ["resident memory"],
        }
        for name, texts in questions.items():
            self.store(name, "abc", *texts)
            self.store_figures(f"{name}-unsynced", *((text, {"castellan": 7}) for text in texts))
        (self.top / "build/bench/keyed-panel.svg").touch()
        self.assertEqual(self.write_table("headlines").stderr, "")
        page = (self.top / "bench/README.md").read_text()
        self.assertIn("| Servers and clients on 2 cores | Apache Kafka 4.4 | Castellan | Castellan without syncs", page)
        self.assertRegex(page, r"\| p99 .* at 2,000 keyed records/s.* \| 12,300 \(short of CPU\) \| 0.05 \| 7 \|")
        self.assertRegex(page, r"\| Large batches .* \| 12,300 \(short of CPU, warm-up cut short\) \| 0.05 \|")
        self.store("keyed-unsynced", "abc", "100 partitions, keys: p99 at 4,000 records/s")
        self.assertIn("keyed-unsynced.json lacks", self.write_table("headlines").stderr)

    def test_a_figure_that_a_script_reports_twice_stands_once(self):
        alone = ("CPU time of a record with 3,000 partitions", {"castellan": 2})
        target = ("CPU of an idle node with 6000, %", {"castellan": 7})
        self.store_figures("partitions", alone, target, ("CPU time of a record", {"kafka": 5, "castellan": 2}))
        self.assertEqual(self.write_table("partitions").stderr, "")
        page = (self.top / "bench/README.md").read_text()
        self.assertIn("---: |\n| CPU time of a record with 3,000 partitions (ms) | 5 | 2 |\n\n", page)
        self.store_figures("partitions", alone, ("CPU time of a record", {"kafka": 5, "castellan": 3}))
        self.assertIn("has two figures", self.write_table("partitions").stderr)

    def test_a_row_names_the_load_of_the_rows_before_it(self):
        backlog = "highest measured rate without a backlog"
        rows = [("a: p99", 1), (backlog, 2), ("b: p99", 3), (backlog, 4)]
        self.store_figures("keyed", *((text, {"castellan": value}) for text, value in rows))
        self.assertEqual(self.write_table("keyed").stderr, "")
        self.assertIn(f"| B: {backlog} (ms) | 4 |", (self.top / "bench/README.md").read_text())

    def test_a_table_with_a_plot_needs_its_picture(self):
        self.store("distance", "abc")
        self.assertIn("distance.svg is missing", self.write_table("distance").stderr)
        (self.top / "build/bench/distance.svg").write_text("picture")
        self.assertEqual(self.write_table("distance").returncode, 0)
        self.assertIn("](distance.svg)", (self.top / "bench/README.md").read_text())
        self.assertEqual((self.top / "bench/distance.svg").read_text(), "picture")

    def test_a_missing_partial_or_foreign_result_changes_nothing(self):
        self.store("idle", "def")
        self.store("start", "abc")
        for name, message in {"small": "is missing", "headlines": "lacks", "idle": "Run the older one"}.items():
            self.assertIn(message, self.write_table(name).stderr)
            self.assertIn("old", (self.top / "README.md").read_text())


if __name__ == "__main__":
    unittest.main()
