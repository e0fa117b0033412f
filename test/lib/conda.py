# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Packages from conda-forge, for programs that Debian 12 lacks.

micromamba installs them if the machine has it. Debian has no conda client, so otherwise py-rattler does, the conda
project's client library on PyPI.
"""

import fcntl
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from lib.paths import INTEROP, skip

CHANNEL = "conda-forge"
RATTLER = "py-rattler==0.30.0"
RATTLER_SCRIPT = """
import asyncio, os, sys
from rattler import Gateway, VirtualPackage, install, solve

async def main(channel, cache, prefix, *packages):
    records = await solve([channel], packages, Gateway(cache), virtual_packages=VirtualPackage.detect())
    await install(records, prefix, cache, show_progress=False)
    os._exit(0)  # its threads can abort the interpreter's shutdown

asyncio.run(main(*sys.argv[1:]))
"""


def _commands(prefix: Path, packages: list[str], work: Path) -> list[list[str | Path]]:
    if micromamba := shutil.which("micromamba"):
        return [[micromamba, "create", "-y", "-q", "-p", prefix, "--override-channels", "-c", CHANNEL, *packages]]
    return [
        [sys.executable, "-m", "venv", work / "venv"],
        [work / "venv/bin/pip", "install", "-q", "--only-binary=:all:", RATTLER],
        [work / "venv/bin/python", "-c", RATTLER_SCRIPT, CHANNEL, work / "cache", prefix, *packages],
    ]


def environment(name: str, packages: list[str]) -> Path:
    """The folder with these packages, which are installed once. A failure skips the test."""
    prefix = INTEROP / name
    INTEROP.mkdir(parents=True, exist_ok=True)
    with open(INTEROP / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if (prefix / "installed").exists():
            return prefix
        shutil.rmtree(prefix, ignore_errors=True)
        with tempfile.TemporaryDirectory(dir=INTEROP) as work:
            for command in _commands(prefix, packages, Path(work)):
                done = subprocess.run(command, capture_output=True, text=True, timeout=900)
                if done.returncode:
                    skip(f"needs {packages} from {CHANNEL}: {(done.stdout + done.stderr)[-300:]}")
        (prefix / "installed").touch()
    return prefix
