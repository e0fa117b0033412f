# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The packages of the previous release, built by that release's own scripts from its program."""

import os
import subprocess
from pathlib import Path

from lib.paths import ROOT
from lib.previous_release import COMMIT, previous_binary
from lib.secure import run


def build(kind: str, folder: Path) -> Path:
    """Returns the "deb", "image" or "helm" package, which is written below the folder."""
    program, tree = previous_binary(), Path(folder) / "previous"
    if not tree.exists():
        tree.mkdir()
        run("tar", "-xC", tree, given=run("git", "-C", ROOT, "archive", COMMIT))
    time = run("git", "-C", ROOT, "log", "-1", "--format=%ct", COMMIT).decode().strip()
    command = [tree / "packaging" / kind / "build", "--program", program]
    variables = os.environ | {"SOURCE_DATE_EPOCH": time}
    return Path(subprocess.check_output(command, env=variables, text=True, timeout=600).strip())
