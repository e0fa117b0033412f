# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Machines on which the manual's commands run unchanged, with their own host names, ports, users and files. Needs root.

    with Machines(["admin", "kafka1"]) as machines:
        machines.terminal("admin").run("castellan version")

Each machine is a container (lib/containers.py) with this machine's /usr, read-only. Castellan is installed in
/opt/castellan. `systemctl` is the script lib/systemctl, which runs the package's unit without systemd.
"""

import contextlib
import select
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from lib.containers import Container, Network, System, need_containers
from lib.node import wait_until
from lib.paths import ROOT, castellan_binary

PREFIX = "opt/castellan"
# What runuser, useradd, awk and openssl read.
SYSTEM_SETTINGS = ("alternatives", "ld.so.cache", "login.defs", "pam.d", "security", "ssl/openssl.cnf")
TIMEOUT = 90


def create_system(root: Path) -> System:
    for folder in ("dev", "etc/ssl", "proc", "root", "run", "tmp", "usr", "var/lib", "var/log"):
        (root / folder).mkdir(parents=True)
    for name in ("bin", "lib", "lib64", "sbin"):
        (root / name).symlink_to(f"usr/{name}")
    for name in SYSTEM_SETTINGS:
        subprocess.run(["cp", "-a", f"/etc/{name}", root / "etc" / name], check=True)
    (root / "etc/passwd").write_text("root:x:0:0::/root:/bin/bash\n")
    (root / "etc/group").write_text("root:x:0:\n")
    subprocess.run([ROOT / "scripts/install-tree", root / PREFIX, castellan_binary()], check=True, capture_output=True)
    shutil.copy(ROOT / "test/lib/systemctl", root / PREFIX / "bin")
    shutil.copytree(ROOT / "packaging/deb", root / PREFIX / "deb")
    subprocess.run(["chmod", "-R", "a+rX", root], check=True)
    (root / "tmp").chmod(0o1777)
    system = System(root)
    system.config["Env"] = [f"PATH=/{PREFIX}/bin:/usr/sbin:/usr/bin", "HOME=/root"]
    return system


class Terminal:
    """A shell of root that keeps its variables and its folder. The first command that fails ends it."""

    def __init__(self, machine: Container) -> None:
        self.machine = machine
        # A test runner in the background ignores SIGINT, and the shell would inherit that.
        words = machine.entering("env", "--default-signal", "setsid", "bash")
        self.shell = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.send("cd; set -e -o pipefail; umask 022; trap : INT; echo $$")
        self.process_group = int(self.read_line())
        self.files = f"tmp/terminal-{self.process_group}"

    def send(self, line: str) -> None:
        assert self.shell.stdin
        self.shell.stdin.write(f"{line}\n".encode())

    def read_line(self) -> bytes:
        """Empty if the shell has ended or the time is over."""
        assert self.shell.stdout
        return self.shell.stdout.readline() if select.select([self.shell.stdout], [], [], TIMEOUT)[0] else b""

    def start(self, block: str, suffix: str = "") -> None:
        self.machine.put(f"{self.files}.sh", block)
        self.machine.put(f"{self.files}.out", "")
        self.send(f". /{self.files}.sh < /dev/null >> /{self.files}.out 2>&1 {suffix}; echo done")

    def printed(self) -> str:
        return str((self.machine.root / f"{self.files}.out").read_text())

    def run(self, block: str) -> str:
        self.start(block)
        assert self.read_line(), f"on {self.machine.root.name}:\n{block}failed:\n{self.printed()}"
        return self.printed()

    def repeat(self, block: str, condition: Callable[[str], object]) -> str:
        """For a block that the page tells its reader to repeat."""
        wait_until(lambda: condition(self.run(block)), TIMEOUT, lambda: block + self.printed(), interval=0.1)
        return self.printed()

    def run_until_interrupted(self, block: str) -> None:
        self.start(block, "|| true")

    def interrupt(self) -> None:
        """Presses Ctrl-C, and waits for the prompt."""
        self.machine.shell(f"kill -INT -{self.process_group}")
        assert self.read_line(), f"it did not stop:\n{self.printed()}"

    def close(self) -> None:
        self.machine.close()  # ends whatever the shell still runs
        self.shell.communicate(timeout=TIMEOUT)


class Machines(contextlib.ExitStack):
    def __init__(self, names: list[str]) -> None:
        super().__init__()
        need_containers()
        with contextlib.ExitStack() as stack:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="castellan-machines-")))
            self.network = stack.enter_context(Network(create_system(folder / "root"), names))
            for name in names:
                self.network[name].start().wait_for_log("booted")
            self.push(stack.pop_all())

    def path(self, name: str, path: str) -> Path:
        """Of a machine's file, as seen from outside."""
        return Path(self.network[name].root) / path.lstrip("/")

    def terminal(self, name: str) -> Terminal:
        terminal = Terminal(self.network[name])
        self.callback(terminal.close)
        return terminal
