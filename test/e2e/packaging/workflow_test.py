# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The GitHub workflow keeps the folders in which ccache and scripts/lint work, and fetches the history."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT, need_program

WORKFLOW = (ROOT / ".github/workflows/ci.yml").read_text()


def step(job, action):
    """Returns the words of the job's step that uses the action."""
    text = re.search(rf"(?ms)^  {job}:\n(.*?)(?=^  \w|\Z)", WORKFLOW)[1]
    [found] = [one for one in text.split("\n      - ") if one.startswith(f"uses: actions/{action}@")]
    return found.split()


def output_in_workflow(*command):
    variables = dict(re.findall(r"(?m)^  ([A-Z_]+): \"?([^\"#\n]*[^\"#\s])", WORKFLOW))
    return subprocess.check_output(command, cwd=ROOT, env=os.environ | variables, text=True, timeout=60).strip()


class Workflow(unittest.TestCase):
    def assert_kept(self, job, folder):
        self.assertIn(folder, step(job, "cache/restore"))
        self.assertIn(folder, step(job, "cache/save"))
        self.assertIn("always()", step(job, "cache/save"))

    def test_each_job_keeps_the_compiler_cache(self):
        folder = output_in_workflow(need_program("ccache"), "--get-config", "cache_dir")
        self.assert_kept("test", folder)
        self.assert_kept("clang", folder)

    def test_the_compiler_cache_outlasts_a_new_wrapper_of_the_same_compiler(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        ccache, wrapper = [need_program("ccache"), "--dir", folder], folder / "c++"
        wrapper.write_text(f'#!/bin/sh\nexec {need_program("c++")} "$@"\n')
        wrapper.chmod(0o755)
        (folder / "a.cc").write_text("int a;\n")
        for modified in (1, 2):
            os.utime(wrapper, (modified, modified))
            output_in_workflow(
                "env", f"CCACHE_DIR={folder}", ccache[0], wrapper, "-c", folder / "a.cc", "-o", folder / "a.o"
            )
        self.assertIn("cache_miss\t1", output_in_workflow(*ccache, "--print-stats").splitlines())

    def test_the_marks_of_the_lint_are_kept(self):
        script = "import runpy; print(runpy.run_path('scripts/lint')['MARKS'])"
        self.assert_kept("test", output_in_workflow(sys.executable, "-c", script))

    def test_the_tests_have_the_history(self):
        self.assertIn("fetch-depth: 0", " ".join(step("test", "checkout")))


if __name__ == "__main__":
    unittest.main()
