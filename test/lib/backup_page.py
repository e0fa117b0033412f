# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Takes and restores volume snapshots with the commands of doc/operations/backup.md, in the page's order.

with BackupPage(nodes) as page:
    page.take_snapshots(snapshot)   # snapshot(node) stands for the volume manager
    ...                             # the caller stops all nodes, and puts the snapshots in place
    page.restore(start)             # start(nodes) stands for the service manager
"""

import re
from collections.abc import Callable, Sequence

from lib.guide import Guide
from lib.quorum import Controller
from lib.shell import Shell

TOOLS = ("topics", "metadata-quorum", "get-offsets", "consumer-groups")


class BackupPage(Shell):
    def __init__(self, nodes: Sequence[Controller]) -> None:
        """nodes: in the order of their snapshots, so the last one is a controller."""
        self.nodes = nodes
        self.voters = [node for node in nodes if "controller" in node.properties["process.roles"]]
        variables = {
            "BOOTSTRAP": ",".join(node.bootstrap for node in nodes),
            "CONTROLLERS": ",".join(f"127.0.0.1:{node.controller_port}" for node in self.voters),
        }
        super().__init__(**variables)
        for tool in TOOLS:
            (self.folder / f"kafka-{tool}.sh").symlink_to("castellan")
        self.run("set -o pipefail")
        self.page = Guide("operations/backup")
        assert re.findall(r"(?m)^\w+", self.page.next("BOOTSTRAP=")) == [*variables, "LOG_DIR"]

    def take_snapshots(self, snapshot: Callable[[Controller], object]) -> bool:
        """Returns false if the page says to discard them."""
        check, sync = self.page.next("--under-replicated-partitions"), self.page.next("sync")
        behind = self.run(check)
        for node in self.nodes:
            self.run(f"LOG_DIR='{node.data}'\n{sync}")
            snapshot(node)
        return not behind and not self.run(check)

    def restore(self, start: Callable[[Sequence[Controller]], object]) -> list[str]:
        """Returns the partitions in which the page's commands have aborted a hanging transaction."""
        majority = [self.voters[-1], *self.voters[: len(self.voters) // 2]]
        start(majority)
        self.run(self.page.next("describe --status"))
        start([node for node in self.nodes if node not in majority])
        self.run(self.page.next("--under-replicated-partitions"))
        aborted = self.run(self.page.next("transactions repair"))
        self.run(self.page.next("--reset-offsets"))
        self.page.assert_finished()
        return re.findall(r"(?m)^Aborting .* of (\S+)$", aborted)
