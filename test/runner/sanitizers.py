# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What sanitizers say in any process that a test starts, whoever reads its output and however it ends."""

import os
from pathlib import Path

from runner.tally import Tally

OPTIONS = {
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=1",
    "LSAN_OPTIONS": f"print_suppressions=0:suppressions={Path(__file__).with_name('leaks.supp')}",
    "UBSAN_OPTIONS": "print_stacktrace=1",
    # Its deadlock detector aborts at 64 locks held by one thread, and reactor 0 may hold one for each partition.
    "TSAN_OPTIONS": "halt_on_error=1:detect_deadlocks=0",
}


def environment(folder: Path) -> dict[str, str]:
    """Variables that send the reports of a process and its children into the folder."""
    return {name: f"{os.environ.get(name, options)}:log_path={folder}/report" for name, options in OPTIONS.items()}


def tell(folder: Path, name: str, tally: Tally) -> None:
    """Each report since the last call is a failure of its own."""
    for path in sorted(folder.glob("report*")):
        print(path.read_text(errors="replace")[:12000], flush=True)
        path.unlink()
        tally.fail(name, "a sanitizer's report")
