# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Processes side by side, each with its output kept together.

A job is one process with a folder of its own: its output, its tally and what sanitizers say lie there until it has
ended. Then everything that it said is printed at once. Jobs begin in the order that they are given in.
"""

import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from runner import sanitizers
from runner.tally import Tally

ROOT = Path(__file__).resolve().parents[2]
SECONDS_TO_CLEAN_UP = 20  # after SIGTERM a test ends its nodes


@dataclass
class Job:
    name: str
    command: Sequence[str | Path]  # {folder} in a word is the job's folder
    count: Callable[["Ended"], Tally]  # makes the tally of what the process left; may print
    timeout_s: float = 900
    idle: bool = False  # takes only the time that nothing else wants


@dataclass
class Ended:
    """A process that has ended, and what it left."""

    name: str
    folder: Path
    code: int | None  # None: it did not end in its time
    timeout_s: float
    output: str = field(repr=False)

    def why(self) -> str:
        return f"ended with {self.code}" if self.code is not None else f"no end after {self.timeout_s:.0f} s"


_living: set[subprocess.Popen] = set()
_printing = threading.Lock()


def end_all(*_: object) -> None:
    """SIGTERM to the runner ends what it started."""
    for process in list(_living):
        process.terminate()
    sys.exit(143)


@contextmanager
def background(command: Sequence[str | Path]) -> Iterator[subprocess.Popen]:
    """A process that writes to the runner's output. SIGTERM to the runner ends it too."""
    process = subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL)
    _living.add(process)
    try:
        yield process
    finally:
        process.terminate()
        process.wait()
        _living.discard(process)


def run(job: Job) -> Tally:
    with tempfile.TemporaryDirectory(prefix="castellan-test-") as name:
        folder, begun = Path(name), time.monotonic()
        ended = _wait(job, folder)
        took = time.monotonic() - begun
        with _printing:
            tally = job.count(ended)
            tally.durations.append((took, job.name))
            sanitizers.tell(folder, job.name, tally)
            print(f"{job.name}: {tally.passed} passed in {took:.1f} s", flush=True)
        return tally


def _wait(job: Job, folder: Path) -> Ended:
    output = folder / "output"
    command = [str(word).replace("{folder}", str(folder)) for word in job.command]
    environment = {**os.environ, **sanitizers.environment(folder)}
    with output.open("wb") as out:
        process = subprocess.Popen(
            [*(["nice", "-n", "19"] if job.idle else []), *command],
            cwd=ROOT,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=subprocess.STDOUT,
        )
    _living.add(process)
    try:
        code: int | None = process.wait(job.timeout_s)
    except subprocess.TimeoutExpired:
        code = None
        process.terminate()
        try:
            process.wait(SECONDS_TO_CLEAN_UP)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
    finally:
        _living.discard(process)
    return Ended(job.name, folder, code, job.timeout_s, output.read_text(errors="replace"))


def run_all(jobs: Iterable[Job], at_once: int) -> Tally:
    """Up to at_once of them together; the idle ones beside them. A job begins while the iterable waits for the next."""
    total = Tally()
    with ThreadPoolExecutor(max(at_once, 1)) as pool, ThreadPoolExecutor(1) as idle:
        try:
            for ended in [(idle if job.idle else pool).submit(run, job) for job in jobs]:
                total.add(ended.result())
        finally:  # after SIGTERM, the jobs that wait must not begin
            for executor in (pool, idle):
                executor.shutdown(wait=False, cancel_futures=True)
    return total


signal.signal(signal.SIGTERM, end_all)
