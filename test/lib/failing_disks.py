# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Disks that fill up and files that are damaged under a cluster, whichever programs its other nodes run."""

import contextlib
import subprocess

from lib import wire
from lib.cluster import Writer
from lib.node import wait_until
from lib.privileges import Privilege, need

RECORDS = 100


def mount_small_disk(test, folder, megabytes):
    folder.mkdir(parents=True)
    need(Privilege.MOUNT)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={megabytes}m", "castellan-test", folder], check=True)
    test.addCleanup(subprocess.run, ["umount", "-l", folder], capture_output=True)


def fill(folder):
    """The file that has taken all free space."""
    with open(folder / "filler", "wb", buffering=0) as filler, contextlib.suppress(OSError):
        while filler.write(bytes(4096)):
            pass
    return folder / "filler"


def flip(path, position):
    with open(path, "r+b") as file:
        file.seek(position)
        byte = file.read(1)
        file.seek(position)
        file.write(bytes([byte[0] ^ 1]))


def create_and_write(cluster, topic, replicas, configs=None):
    """RECORDS batches of one size on each replica; their bytes."""
    configs = {"min.insync.replicas": "1", **(configs or {})}
    cluster.ask(lambda c: c.create_topic(topic, configs=configs, replicas=[replicas]) == 0)
    for number in range(RECORDS):
        batch = wire.record_batch([(None, b"%100d" % number)])
        cluster.ask(lambda c, batch=batch: c.produce(topic, 0, batch)[0] == 0)
    return cluster.log_bytes(cluster.node(replicas[0]), topic)


def damage(node, topic, whole, batch):
    flip(node.data / f"{topic}-0" / f"{0:020}.log", len(whole) // RECORDS * (batch + 1) - 5)


def wait_until_whole(cluster, topic, replicas, whole):
    nodes = [cluster.node(replica) for replica in replicas]
    wait_until(
        lambda: all(cluster.log_bytes(node, topic) == whole for node in nodes),
        90,
        lambda: "\n".join(node.log_tail() for node in nodes),
    )
    wait_until(lambda: cluster.in_sync(topic) == set(replicas), 60, "the repaired replicas are in sync")


def fill_and_free_under_load(cluster, node, topic):
    """The node leaves the ISR while its disk is full, and joins it again; the writer that has gone on meanwhile."""
    writer = Writer(cluster, topic, key=lambda _: bytes(3000), pause=0.002).start()
    try:
        filler = fill(node.data)
        wait_until(lambda: node.node_id not in cluster.in_sync(topic), 20, node.log_tail)
        assert cluster.leader(topic) is not node
        filler.unlink()
        cluster.wait_in_sync(topic)
        writer.wait_for_next()
    except BaseException:
        writer.going = False
        raise
    return writer
