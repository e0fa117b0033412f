# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A Bash process on this machine that keeps its variables and background jobs between blocks. It needs no privilege.

with Shell(NAME="value") as shell:
    shell.run("castellan version")    # the program under test
"""

import contextlib
import os
import select
import signal
import subprocess
import tempfile
from pathlib import Path

from lib.paths import castellan_binary

TIMEOUT = 120


class Shell(contextlib.ExitStack):
    def __init__(self, **variables: str) -> None:
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="castellan-shell-")))
        self.temporary = self.folder / "tmp"
        self.temporary.mkdir()
        (self.folder / "castellan").symlink_to(castellan_binary().resolve())
        variables |= {"PATH": f"{self.folder}:{os.environ['PATH']}", "TMPDIR": str(self.temporary)}
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(
            ["bash"], stdin=pipe, stdout=pipe, bufsize=0, cwd=self.folder, env=os.environ | variables, process_group=0
        )
        self.enter_context(self.process)
        self.callback(os.killpg, self.process.pid, signal.SIGKILL)
        # The jobs also end if the test is killed, because that closes the shell's input.
        self.run("trap 'kill -KILL -- -$$' EXIT")

    def printed(self) -> str:
        return (self.folder / "output").read_text()

    def run(self, block: str, check: bool = True) -> str:
        """Returns the output and the errors. With `check`, the first command that fails also fails the test."""
        assert self.process.stdin and self.process.stdout
        (self.folder / "block").write_text(block)
        source = f". '{self.folder}/block' < /dev/null > '{self.folder}/output' 2>&1"
        self.process.stdin.write(f"set {'-e' if check else '+e'}; {source}; echo done\n".encode())
        is_done = select.select([self.process.stdout], [], [], TIMEOUT)[0] and self.process.stdout.readline()
        assert is_done, f"{block}failed:\n{self.printed()}"
        return self.printed()
