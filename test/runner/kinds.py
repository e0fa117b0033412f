# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The kinds of jobs, and how what they leave is counted."""

import json
import os
import re
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from lib.effort import effort
from runner.jobs import ROOT, Ended, Job
from runner.tally import Tally

SKIPPED = 77  # the exit code of a script that cannot do its work here
# The same seeds everywhere: five minutes of one core in a debug build, or a fifth of them.
SOAK_SEEDS = {
    "short": effort(500, 3_000),
    "replicas": effort(500, 2_000),
    "balance": effort(200, 2_000),
    "transactions": effort(400, 1_500),
    "cluster": effort(150, 2_000),
    "tiered": effort(30, 1_000),
}


def unit(program: Path, timeout_s: float, emulator: Sequence[Path] = ()) -> Job:
    """A gtest program; its tests are counted one by one, and a crash is a failure of its own."""

    def count(ended: Ended) -> Tally:
        tally = Tally()
        try:
            suites = json.loads((ended.folder / "gtest.json").read_text())["testsuites"]
        except (OSError, ValueError):
            suites = []
        for suite in suites:
            for test in suite["testsuite"]:
                name = f"{program.name} {suite['name']}.{test['name']}"
                if test.get("result") == "SKIPPED":
                    # GoogleTest 1.12 reports no reason. Later versions report the source line, and then the reason.
                    reasons = [one["message"].partition("\n")[2].strip() for one in test.get("skipped", [])]
                    tally.skip(name, "; ".join(reasons) or "skipped")
                elif test.get("failures"):
                    tally.fail(name)
                else:
                    tally.passed += 1
        if ended.code != 0 and not tally.failures:
            tally.fail(program.name, ended.why())
        if tally.failures:
            print(ended.output[-6000:], flush=True)
        return tally

    command: list[str | Path] = [*emulator, program, "--gtest_brief=1", "--gtest_output=json:{folder}/gtest.json"]
    return Job(program.name, command, count, timeout_s)


def script(name: str, command: Sequence[str | Path], timeout_s: float = 900, idle: bool = False) -> Job:
    """A program whose exit code says all; its last line is shown."""

    def count(ended: Ended) -> Tally:
        tally = Tally()
        last = (ended.output.strip().splitlines() or [""])[-1]
        if ended.code == 0:
            tally.passed += 1
            print(last, flush=True)
        elif ended.code == SKIPPED:
            tally.skip(name, last)
        else:
            print(ended.output[-6000:], flush=True)
            tally.fail(name, ended.why())
        return tally

    return Job(name, command, count, timeout_s, idle)


def soak(simulator: Path, profile: str) -> Job:
    """The simulator beside the tests that wait; with SOAK_SECONDS for so long, with seeds of the day.

    New seeds can still find something (doc/internals/simulator.md), so they are not for every run of the tests.
    """
    command: list[str | Path] = [simulator, "run", "--profile", profile, "--jobs", str(os.cpu_count() or 1), "--seeds"]
    if seconds := os.environ.get("SOAK_SECONDS"):
        first = int(time.time()) // 86400 * 1_000_000
        command += [f"{first}..{first + 999_999}", "--seconds", seconds]
    else:
        command += [f"1..{SOAK_SEEDS[profile]}"]
    return script(f"castellan-sim soak {profile}", command, timeout_s=3600 + float(seconds or 0), idle=True)


def python(path: Path, timeout_s: float) -> Job:
    """One file of test/e2e or test/interop, in a process of its own."""

    def count(ended: Ended) -> Tally:
        print(ended.output.rstrip(), flush=True)
        tally = Tally.read(ended.folder / "tally")
        if tally is None:
            tally = Tally()
            tally.fail(name, ended.why())
        return tally

    name = f"{path.parents[1].name}/{path.name}"
    return Job(name, [sys.executable, ROOT / "test/runner/python_file.py", path, "{folder}"], count, timeout_s)


def runs_alone(path: Path) -> bool:
    """The file says "# Runs alone: WHY" for itself."""
    return re.search(r"^# Runs alone: ", path.read_text(), re.MULTILINE) is not None
