# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What became of the tests: counts, and the names of those that failed or did not run."""

import json
from collections.abc import Sequence
from pathlib import Path


class Tally:
    """One for each job, added up at the end. What it says goes to standard output, at once."""

    def __init__(self) -> None:
        self.passed = 0
        self.failures: list[str] = []
        self.skipped: list[str] = []
        self.durations: list[tuple[float, str]] = []  # seconds of wall time, and the job's name

    def fail(self, name: str, why: str = "", logged: Sequence[str] = ()) -> None:
        """The end of `why` is told again in the summary, which is all that some people see of a long run; and
        with it the end of `logged`, the errors of the test's nodes."""
        told = [*why.strip().splitlines()[-12:], *logged[-9:]]
        self.failures.append("\n      ".join([name, *(line[:300] for line in told)]))
        print("\n".join([f"FAILED {name} {why}".rstrip(), *logged]), flush=True)

    def skip(self, name: str, why: str) -> None:
        self.skipped.append(name)
        print(f"skipped {name}: {why}", flush=True)

    def add(self, other: "Tally") -> None:
        self.passed += other.passed
        self.failures += other.failures
        self.skipped += other.skipped
        self.durations += other.durations

    def write(self, path: Path) -> None:
        """For the process that started this one."""
        path.write_text(json.dumps([self.passed, self.failures, self.skipped]))

    @staticmethod
    def read(path: Path) -> "Tally | None":
        """None when the process ended before it wrote."""
        tally = Tally()
        try:
            tally.passed, tally.failures, tally.skipped = json.loads(path.read_text())
        except (OSError, ValueError):
            return None
        return tally

    def summary(self) -> str:
        lines = []
        slowest = [f"{seconds:6.1f} s  {name}" for seconds, name in sorted(self.durations, reverse=True)[:10]]
        for word, names in (("slowest:", slowest), ("skipped:", self.skipped), ("failed:", self.failures)):
            if names:
                lines += [word, *(f"  {name}" for name in names)]
        return "\n".join([*lines, f"{self.passed} passed, {len(self.failures)} failed, {len(self.skipped)} skipped"])
