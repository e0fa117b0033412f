# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The packages of the previous release, built by that release's own scripts from its program."""

import subprocess
from pathlib import Path

from lib.paths import ROOT
from lib.previous_release import COMMIT, debian_tools, previous_binary
from lib.secure import run


def with_debians_runtime(command: list[str | Path]) -> list[str | Path]:
    """Returns the command in a mount namespace with Debian's libstdc++, if a newer compiler has replaced that library.

    The scripts of that release bundle only files that belong to a Debian package."""
    files = run("dpkg", "-L", "libstdc++6").decode().split()
    link, library = sorted(Path(file) for file in files if Path(file).match("libstdc++.so.*[0-9]"))
    if link.samefile(library):
        return command
    return ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" "$1"; shift; exec "$@"', library, link, *command]


def build(kind: str, folder: Path) -> Path:
    """Returns the "deb", "image" or "helm" package, which is written below the folder."""
    program, tree = previous_binary(), Path(folder) / "previous"
    if not tree.exists():
        tree.mkdir()
        run("tar", "-xC", tree, given=run("git", "-C", ROOT, "archive", COMMIT))
    time = run("git", "-C", ROOT, "log", "-1", "--format=%ct", COMMIT).decode().strip()
    command = with_debians_runtime([tree / "packaging" / kind / "build", "--program", program])
    variables = debian_tools() | {"SOURCE_DATE_EPOCH": time}
    return Path(subprocess.check_output(command, env=variables, text=True, timeout=600).strip())
