# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Stores each benchmark's medians in build/bench/results, with the commit and the machine. tables.py reads them."""

import json
import os
import platform
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parents[1] / "build" / "bench" / "results"
# The results and plots of a run without syncs have names of their own.
VARIANT = ["unsynced"] if os.environ.get("BENCH_SYNCS") == "0" else []

_rows: list[dict[str, Any]] = []


def origin() -> dict[str, str]:
    version = subprocess.run([os.environ["CASTELLAN_BIN"], "version"], capture_output=True, text=True, check=True)
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return {
        "commit": version.stdout.split()[-1],
        "preset": os.environ.get("BENCH_PRESET", "release"),
        "machine": f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else platform.machine()}",
    }


def add_row(question: str, unit: str, values: dict[str, float], short_of_cpu: tuple[str, ...] = ()) -> None:
    """`values` and `short_of_cpu` name kinds of servers. A comparison of two builds of Castellan is not stored."""
    if "BENCH_BASELINE" in os.environ:
        return
    _rows.append({"question": question, "unit": unit, "values": values, "short_of_cpu": short_of_cpu})
    script, arguments = Path(sys.argv[0]), sys.argv[1:]
    settings = [f"{name}={value}" for name, value in sorted(os.environ.items()) if name.startswith("BENCH_")]
    command = " ".join([*settings, f"bench/{script.name}", *arguments])
    FOLDER.mkdir(parents=True, exist_ok=True)
    path = FOLDER / f"{'-'.join([script.stem, *arguments, *VARIANT])}.json"
    path.write_text(json.dumps({"origin": origin(), "command": command, "rows": _rows}, indent=1))


def report(question: str, value: float, unit: str, limit: float | None = None) -> bool:
    """Prints and stores a figure of Castellan alone. Returns false if it exceeds `limit`."""
    is_met = limit is None or value <= limit
    aim = "" if limit is None else f" (aim at most {limit:g}: {'met' if is_met else 'MISSED'})"
    print(f"  {question:60} {value:10.2f} {unit}".rstrip() + aim, flush=True)
    add_row(question, unit, {"castellan": value})
    return is_met
