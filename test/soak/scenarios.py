# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Failures of several steps, with an operator's part in them. Each has a round to itself, as a generator of faults.py.

They need Castellan on every node. Their victim is a voter, and two voters run whenever the controller must decide.
"""

import base64
import os
import re
import shutil
import struct
import time

from lib import messages
from lib.loop_disk import BLOCK, LoopDisk
from lib.node import wait_until
from soak.cluster import VOTERS

RECOVERY_TIMEOUT = "castellan.unclean.recovery.timeout.ms"
# These stay when a node loses its partitions, as with a metadata.log.dir of its own.
METADATA_FILES = ("__cluster_metadata-0", "meta.properties", "bootstrap.checkpoint", "castellan.reserve")


def _other_voters(run, victim):
    return run.random.sample([node for node in run.cluster.nodes[:VOTERS] if node is not victim], VOTERS - 1)


def stop_nodes(*nodes):
    for node in nodes:
        node.hold()
        node.shut_down()


def kill_nodes(*nodes):
    for node in nodes:
        node.hold()
    for node in nodes:
        node.kill()


def start_nodes(*nodes):
    for node in nodes:
        node.release()
    for node in nodes:
        node.wait_ready(120)


def _wait_until_fenced(run, node):
    run.cluster.ask(lambda c: node.node_id not in c.metadata()[0], 60, f"node {node.node_id} is fenced")


def _remove_partitions(node):
    for path in node.data.iterdir():
        if path.name not in METADATA_FILES:
            shutil.rmtree(path) if path.is_dir() else path.unlink()


def create_log_directory(node, directory):
    directory.mkdir()
    new_id = "directory.id=" + base64.urlsafe_b64encode(b"a" + os.urandom(15)).decode()[:22]
    identity = (node.data / "meta.properties").read_text()
    (directory / "meta.properties").write_text(re.sub("directory.id=.*", new_id, identity))


def _move_replicas_to_new_directory(run, node, directory):
    stop_nodes(node)
    create_log_directory(node, directory)
    node.properties["log.dirs"] = f"{node.data},{directory}"
    start_nodes(node)
    run.recover()  # A replica refuses a move while its log is being truncated.
    hosted = [name for name in run.workload.partitions if (node.data / name).exists()]
    topics = [{"Name": topic.name, "Partitions": list(range(topic.count))} for topic in run.workload.topics]
    with node.connect() as connection:
        response = messages.ask(connection, "AlterReplicaLogDirs", 2, Dirs=[{"Path": str(directory), "Topics": topics}])
    errors = {
        f"{topic['TopicName']}-{partition['PartitionIndex']}": partition["ErrorCode"]
        for topic in response["Results"]
        for partition in topic["Partitions"]
    }
    assert not any(errors[name] for name in hosted), errors
    wait_until(lambda: all((directory / name).exists() for name in hosted), 120, node.log_tail)
    run.recover()


def remove_full_disk(run, nodes):
    """Its replicas have resigned into the ELR. Their broker returns without the disk, and before the leader."""
    (victim,), (stale, leader) = nodes, _other_voters(run, nodes[0])
    disk = LoopDisk(victim.folder / "second-disk")
    try:
        _move_replicas_to_new_directory(run, victim, disk.path / "data")
        stop_nodes(stale)
        disk.fill()
        wait_until(lambda: victim.collect_alarms() or victim.alarms["resignation"], 60, victim.log_tail, interval=0.2)
        yield
        stop_nodes(victim, leader)
    finally:
        disk.close()
    victim.properties["log.dirs"] = str(victim.data)
    start_nodes(victim, stale)
    _wait_until_fenced(run, leader)
    start_nodes(leader)


def start_late(run, nodes):
    """The last leader loses its partitions, and the only complete replica starts after the controller's timeout."""
    (victim,), (stale, complete) = nodes, _other_voters(run, nodes[0])
    stop_nodes(stale)
    run.wait_for_progress()
    kill_nodes(victim, complete)
    start_nodes(complete, stale)
    _wait_until_fenced(run, victim)
    stop_nodes(complete)
    _remove_partitions(victim)
    start_nodes(victim)
    _wait_until_fenced(run, complete)
    # The delay is the fault: the complete replica starts after the timeout.
    time.sleep(int(victim.properties.get(RECOVERY_TIMEOUT, 30_000)) / 1000 + 1)
    yield
    start_nodes(complete)


def restore_old_copy(run, nodes):
    """The victim's partitions are replaced by a cold backup."""
    (victim,) = nodes
    backup = victim.folder / "backup"
    stop_nodes(victim)
    shutil.copytree(victim.data, backup, ignore=shutil.ignore_patterns(*METADATA_FILES))
    start_nodes(victim)
    run.recover()
    yield
    stop_nodes(victim)
    _remove_partitions(victim)
    shutil.copytree(backup, victim.data, dirs_exist_ok=True)
    shutil.rmtree(backup)
    victim.disk.sync()
    start_nodes(victim)


def _append_batch_behind_hole(segment):
    data, position, last = segment.read_bytes(), 0, None
    while position + 12 <= len(data):
        offset, length = struct.unpack_from(">qi", data, position)
        if length <= 0 or position + 12 + length > len(data):
            break
        last = struct.pack(">q", offset + 100) + data[position + 8 : position + 12 + length]
        position += 12 + length
    if last:
        with open(segment, "ab") as file:
            file.write(bytes(BLOCK) + last)


def tear_writes(run, nodes):
    """All nodes lose power. The victim's disk keeps the last page of an unsynced write, and not the one before.

    A loop device completes writes in order, so the hole is made afterwards."""
    for node in run.cluster.nodes:
        node.hold()
    run.cluster.cut_power(run.cluster.nodes)
    for name in run.workload.partitions:
        if segments := sorted((nodes[0].data / name).glob("*.log")):
            _append_batch_behind_hole(segments[-1])
    yield
    start_nodes(*run.cluster.nodes)


def kill_before_response(run, nodes):
    """The victim's followers pause, so its partitions store batches without a response. All nodes are then killed."""
    for node in run.cluster.nodes:
        node.hold()
        if node not in nodes:
            node.pause()
    time.sleep(0.5)  # This is the duration of the pause.
    for node in run.cluster.nodes:
        node.kill()
    yield
    start_nodes(*run.cluster.nodes)
