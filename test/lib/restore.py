# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Snapshots of running nodes, and their restore."""

import re
import shutil
from collections.abc import Sequence

from lib.node import Node, wait_until
from lib.quorum import committed_offset, leader_epoch

IDLE_INTERVAL = {"metadata.max.idle.interval.ms": "50"}


def wait_for_no_ops(node: Node) -> None:
    end = committed_offset(node) + 6
    wait_until(lambda: committed_offset(node) >= end, 30, "the idle quorum writes")


def copy_volume(node: Node) -> None:
    node.pause()
    shutil.copytree(node.data, node.folder / "backup")
    node.resume()


def take_snapshot(node: Node) -> None:
    wait_for_no_ops(node)
    copy_volume(node)


def kill_all(nodes: Sequence[Node]) -> None:
    """No node notices the end of another one."""
    running = [node for node in nodes if node.running()]
    for node in running:
        node.pause()
    for node in running:
        node.kill()


def restore(nodes: Sequence[Node]) -> None:
    kill_all(nodes)
    for node in nodes:
        shutil.rmtree(node.data)
        (node.folder / "backup").rename(node.data)


def start_together(nodes: Sequence[Node]) -> None:
    for node in nodes:
        node.start(wait=False)
    for node in nodes:
        node.wait_ready()


def starts(node: Node) -> bool:
    """Returns whether the node serves, and false if it exits."""
    node.start(wait=False)
    wait_until(lambda: not node.running() or node.ready(), 60, "the node serves or exits")
    return bool(node.running())


def elect_until_epoch(controllers: Sequence[Node], wanted_epoch: int) -> None:
    def has_reached_epoch() -> bool:
        for controller in controllers:
            with controller.connect_controller() as connection:
                epoch = leader_epoch(connection)
            if epoch and epoch >= wanted_epoch:
                return True
            if epoch:
                controller.restart()
        return False

    wait_until(has_reached_epoch, 60, f"a leader of epoch {wanted_epoch}")


def named_options(node: Node) -> list[str]:
    """Returns the options of the drop-metadata command in the node's last message."""
    named = re.search(r"drop-metadata --config FILE --yes(.*?)`", node.log_tail(5))
    assert named, node.log_tail()
    return named[1].split()
