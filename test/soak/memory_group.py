# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Limits the memory of a node with a cgroup of its own."""

import os
from pathlib import Path


class MemoryGroup:
    def __init__(self, name: str, megabytes: int) -> None:
        own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
        is_v1 = "memory" in own
        parent = Path("/sys/fs/cgroup/memory" + own["memory"] if is_v1 else "/sys/fs/cgroup")
        self.path = parent / f"castellan-soak-{os.getpid()}-{name}"
        self.path.mkdir()
        (self.path / ("memory.limit_in_bytes" if is_v1 else "memory.max")).write_text(str(megabytes << 20))

    @property
    def prefix(self) -> list[str]:
        """Returns the words before a command that run it in this group."""
        return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(self.path / "cgroup.procs")]

    def close(self) -> None:
        self.path.rmdir()
