# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Packages from conda-forge, for programs that Debian 12 lacks."""

import fcntl
import shutil
import subprocess
from pathlib import Path

from lib.paths import INTEROP, ROOT, skip


def environment(name: str, packages: list[str]) -> Path:
    """The folder with these packages, which are installed once. A failure skips the test."""
    prefix = INTEROP / name
    INTEROP.mkdir(parents=True, exist_ok=True)
    with open(INTEROP / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if (prefix / "installed").exists():
            return prefix
        shutil.rmtree(prefix, ignore_errors=True)
        command = [ROOT / "scripts/conda-install", prefix, *packages]
        done = subprocess.run(command, capture_output=True, text=True, timeout=900)
        if done.returncode:
            skip(f"needs {packages} from conda-forge: {(done.stdout + done.stderr)[-300:]}")
        (prefix / "installed").touch()
    return prefix
