# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What sanitizers say in any process that a test starts, whoever reads its output and however it ends."""

import os
import re
from pathlib import Path

from runner.tally import Tally

OPTIONS = {
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=1",
    "LSAN_OPTIONS": f"print_suppressions=0:suppressions={Path(__file__).with_name('leaks.supp')}",
    "UBSAN_OPTIONS": "print_stacktrace=1",
    # Its deadlock detector aborts at 64 locks held by one thread, and reactor 0 may hold one for each partition.
    "TSAN_OPTIONS": "halt_on_error=1:detect_deadlocks=0",
}
# LeakSanitizer probes ptrace in a child. If a signal interrupts its wait for that child, it prints an unset status.
# The leak check still runs, and has its own report if it finds a leak or cannot use ptrace.
INTERRUPTED_PROBE = re.compile(r"==\d+==WARNING: ptrace appears to be blocked .*\n==\d+==Child exited with signal .*\n")


def environment(folder: Path) -> dict[str, str]:
    """Variables that send the reports of a process and its children into the folder."""
    return {name: f"{os.environ.get(name, options)}:log_path={folder}/report" for name, options in OPTIONS.items()}


def tell(folder: Path, name: str, tally: Tally) -> None:
    """Each report since the last call is a failure of its own."""
    for path in sorted(folder.glob("report*")):
        report = path.read_text(errors="replace")
        print(report[:12000], flush=True)
        path.unlink()
        if not INTERRUPTED_PROBE.fullmatch(report):
            tally.fail(name, "a sanitizer's report")
