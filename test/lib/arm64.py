# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The ARM64 build that ARM64_BIN names, on an x86-64 machine. qemu is called explicitly, without binfmt handlers."""

import os
import shlex
from pathlib import Path

from lib.paths import ROOT, skip

QEMU = ROOT / "build/sysroot/qemu/usr/bin/qemu-aarch64-static"


def binary() -> Path:
    if not os.environ.get("ARM64_BIN"):
        skip("scripts/proof arm64 runs these")
    return Path(os.environ["ARM64_BIN"]).resolve(strict=True)


def launcher(path: Path, *qemu_options: str) -> Path:
    """Writes a script that runs the ARM64 build under qemu, in the script's own process."""
    words = [str(ROOT / "scripts/qemu-arm64"), *qemu_options, str(binary())]
    path.write_text(f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n')
    path.chmod(0o755)
    return path
