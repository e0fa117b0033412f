# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Runs `castellan TOOL` as an operator does."""

import json
import shlex
import subprocess
from typing import Any

from lib.paths import castellan_binary


def command_of(line: str) -> list[str]:
    return [str(castellan_binary()), *shlex.split(line)]


def castellan(line: str, exit_code: int = 0, given: str = "") -> str:
    """Returns standard output, and after it standard error if a failure is expected."""
    done = subprocess.run(command_of(line), input=given, capture_output=True, text=True, timeout=150)
    assert done.returncode == exit_code, f"{line} -> {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout + (done.stderr if exit_code else "")


def history(line: str) -> list[dict[str, Any]]:
    return [json.loads(change) for change in castellan(f"history --json {line}").splitlines()]
