# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The procedures of doc/operations/runbooks/lost-quorum.md, with the page's own commands."""

import re
import shutil
import tempfile
from collections.abc import Sequence
from pathlib import Path

from lib.node import Node, wait_until
from lib.quorum import offline_command
from lib.restore import kill_all, named_options, starts
from lib.runbook import Runbook

PAGE = Runbook("lost-quorum")


def compare(controller: Node, others: Sequence[Node]) -> str:
    """Returns what `compare` prints for the controller and copies of the other nodes' logs."""
    copies = Path(tempfile.mkdtemp(dir=controller.folder))
    for node in others:
        shutil.copytree(node.data / "__cluster_metadata-0", copies / f"node-{node.properties['node.id']}")
    return PAGE.run("/mnt/copies", {"/var/lib/kafka/metadata": controller.data, "/mnt/copies": copies})


def longest_log(compared: str) -> str:
    found = re.search(r"The longest log: (.*) \(ends", compared)
    assert found, compared
    return found[1].split(", ")[0]


def recover_from(controller: Node, source: object) -> str:
    values = {"controller.properties": controller.write_properties(), "LONGEST": source}
    PAGE.run("LONGEST --dry-run", values)
    return PAGE.run("LONGEST --yes", values)


def rebuild(controller: Node, nodes: Sequence[Node]) -> None:
    """Runs steps 1 to 3, and starts the controller."""
    kill_all(nodes)
    recover_from(controller, longest_log(compare(controller, [node for node in nodes if node is not controller])))
    controller.start()


def named_offset(node: Node) -> str:
    options = named_options(node)
    assert options[:1] == ["--from-offset"], node.log_tail()
    return options[1]


def bring_back(other: Node, leader: Node) -> None:
    """Runs step 5 for one controller."""

    def has_joined() -> bool:
        return "is no voter" in other.log_text()[start:]

    start = len(other.log_text())
    other.start(wait=False)
    while wait_until(lambda: has_joined() or not other.running(), 60, other.log_tail) and not other.running():
        values = {"other.properties": other.write_properties(), "OFFSET": named_offset(other)}
        PAGE.run("other.properties --from-offset", values)
        other.start(wait=False)
    address = f"127.0.0.1:{leader.controller_port}"
    PAGE.run("add OTHER_ID", {"HOST:PORT": address, "OTHER_ID": other.properties["node.id"]})


def join_later(node: Node) -> str:
    """Starts a node that is found later, and gives up its changes. Returns what the dry runs have shown."""
    shown = ""
    # If both histories have used an epoch of the quorum, a message lists only the changes from that epoch on.
    for _ in range(5):
        if starts(node):
            return shown
        values = {"server.properties": node.write_properties(), "OFFSET": named_offset(node)}
        options = ("drop-metadata", *named_options(node))
        if "add --give-up-changes" in (refused := offline_command(node, *options, "--dry-run").stderr):
            shown += refused
            assert offline_command(node, *options, "--give-up-changes", "--yes").returncode == 0
            continue
        shown += PAGE.run("server.properties --from-offset OFFSET --dry-run", values)
        PAGE.run("server.properties --from-offset OFFSET --yes", values)
    raise AssertionError(node.log_tail())
