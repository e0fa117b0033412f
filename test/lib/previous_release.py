# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The program of the previous release, which upgrades are tested from.

PREVIOUS_CASTELLAN_BIN names it. Otherwise BUILD_PREVIOUS=1 builds it from this repository's history, once.
"""

import os
import subprocess
from pathlib import Path

from lib.paths import INTEROP, ROOT, skip

COMMIT = "8c33bf11"  # release 1.2.0


def previous_binary() -> Path:
    if "PREVIOUS_CASTELLAN_BIN" in os.environ:
        return Path(os.environ["PREVIOUS_CASTELLAN_BIN"]).resolve()
    if not os.environ.get("BUILD_PREVIOUS"):
        skip(f"needs the program of commit {COMMIT}: set BUILD_PREVIOUS=1 to build it")
    tree = INTEROP / f"castellan-{COMMIT}"
    program = tree / "build" / "dev" / "castellan"
    if not program.exists():
        archive = subprocess.run(["git", "archive", COMMIT], cwd=ROOT, capture_output=True)
        if archive.returncode:
            skip(f"needs commit {COMMIT}: it is not in this repository's history")
        tree.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
        variables = os.environ | {"PATH": f"{ROOT / 'build/toolchain/bin'}:{os.environ['PATH']}"}
        subprocess.run([tree / "scripts" / "build", "castellan"], check=True, stdout=subprocess.DEVNULL, env=variables)
    return program
