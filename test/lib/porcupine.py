# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Histories of metadata changes, and Porcupine's verdict on them (doc/internals/linearizability.md)."""

import json
import subprocess
from dataclasses import asdict, dataclass
from pathlib import Path

from lib import clients
from lib.paths import ROOT


@dataclass
class Operation:
    client: int
    object: str
    action: str
    call_ns: int
    return_ns: int
    outcome: str  # ok, refused or unknown
    value: int = 0  # of the response: a topic id, or the first producer id
    argument: int = 0  # of the request: a feature level


def program() -> Path:
    return Path(clients.go_program(ROOT / "test/interop/linearizability/porcupine"))


def rejected_objects(history: list[Operation], folder: Path) -> list[str]:
    """Returns the objects whose operations are not linearizable. The folder gets the history and their pictures."""
    path = folder / "history.json"
    path.write_text("[" + ",\n".join(json.dumps(asdict(operation)) for operation in history) + "]\n")
    results = json.loads(subprocess.check_output([program(), path, folder], timeout=1800))
    assert "Unknown" not in results.values(), f"Porcupine has timed out on {path}"
    return sorted(name for name, result in results.items() if result != "Ok")
