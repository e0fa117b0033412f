# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The programs of the commits that upgrades are tested from.

PREVIOUS_CASTELLAN_BIN names that of the previous release. With BUILD_PREVIOUS=1 any other one is built from this
repository's history, once.
"""

import os
import platform
import subprocess
from pathlib import Path

from lib.paths import INTEROP, ROOT, skip

COMMIT = "06663959"  # release 1.1.0
RELEASE_1_0_0 = "0aa70c6f"


def debian_tools() -> dict[str, str]:
    """Returns an environment that prefers Debian's compiler and C++ runtime, which those releases were made for."""
    libraries = f"/usr/lib/{platform.machine()}-linux-gnu"
    return os.environ | {"PATH": f"/usr/bin:{os.environ['PATH']}", "LD_LIBRARY_PATH": libraries}


def previous_binary(commit: str = COMMIT) -> Path:
    if commit == COMMIT and "PREVIOUS_CASTELLAN_BIN" in os.environ:
        return Path(os.environ["PREVIOUS_CASTELLAN_BIN"]).resolve()
    if not os.environ.get("BUILD_PREVIOUS"):
        skip(f"needs the program of commit {commit}: set BUILD_PREVIOUS=1 to build it")
    tree = INTEROP / f"castellan-{commit}"
    program = tree / "build" / "dev" / "castellan"
    if not program.exists():
        archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True)
        if archive.returncode:
            skip(f"needs commit {commit}: it is not in this repository's history")
        tree.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
        build = [tree / "scripts" / "build", "castellan"]
        subprocess.run(build, check=True, stdout=subprocess.DEVNULL, env=debian_tools())
    return program
