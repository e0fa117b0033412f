# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What an ordinary operator does to a cluster. Each is a scenario with the rules of scenarios.py."""

import contextlib
import shutil
import subprocess
import time
import zlib

from lib.backup_page import BackupPage
from lib.node import wait_until
from soak.cluster import VOTERS
from soak.scenarios import create_log_directory, kill_nodes, start_nodes, stop_nodes


def lose_node(run, nodes):
    """All nodes crash, and the victim never returns. A new machine takes its id once the others serve."""
    (victim,) = nodes
    for node in run.cluster.nodes:
        node.hold()
    for node in run.cluster.nodes:
        node.pause()  # No node may notice the end of another one.
    for node in run.cluster.nodes:
        node.kill()
    start_nodes(*(node for node in run.cluster.nodes if node is not victim))
    run.wait_for_progress()
    yield
    victim.replace_disk()
    start_nodes(victim)


def restore_snapshots(run, nodes):
    """All disks return to snapshots that are seconds apart, by doc/operations/backup.md. The victim's is the last."""
    others = [node for node in run.cluster.nodes if node not in nodes]
    run.random.shuffle(others)

    def snapshot(node):
        node.disk.take_snapshot()
        time.sleep(run.random.uniform(0, 3))  # This delay is the fault.

    with BackupPage(others + nodes) as page:
        followed, begun = run.workload.followed_so_far(), time.monotonic()
        is_usable = page.take_snapshots(snapshot)
        yield
        if not is_usable:
            run.note("the snapshots are discarded, because a replica was out of sync")
            return
        run.workload.kill()
        kill_nodes(*run.cluster.nodes)
        run.history.restores.append((begun, time.monotonic()))
        for node in run.cluster.nodes:
            node.disk.restore_snapshot()
        aborted = page.restore(lambda stopped: [node.release() for node in stopped])
    run.note(f"aborted hanging transactions in {aborted}")
    run.workload.resume(followed)


def _copy_file_by_file(source, target):
    target.mkdir()
    for path in sorted(source.iterdir()):
        with contextlib.suppress(FileNotFoundError):
            if path.is_dir():
                _copy_file_by_file(path, target / path.name)
                time.sleep(0.2)  # A real folder takes its time.
            else:
                shutil.copy2(path, target / path.name)


def restore_online_copy(run, nodes):
    """The victim is copied in alphabetical order while it runs. It then crashes, and starts from the copy."""
    (victim,) = nodes
    copy = victim.disk.path / "copy"
    _copy_file_by_file(victim.data, copy)
    yield
    kill_nodes(victim)
    shutil.rmtree(victim.data)
    copy.rename(victim.data)
    victim.disk.sync()
    start_nodes(victim)


def empty_directory(run, nodes):
    """The shell's * leaves the hidden files."""
    (victim,) = nodes
    stop_nodes(victim)
    subprocess.run(["sh", "-c", 'rm -rf "$0"/*', victim.data], check=True)
    victim.format_again()
    yield
    start_nodes(victim)


def _checksums(*directories):
    paths = (path for directory in directories for path in directory.rglob("*") if path.name != ".lock")
    return {path: path.is_file() and zlib.crc32(path.read_bytes()) for path in paths}


def change_metadata_directory(run, nodes):
    """A changed setting points away from the metadata log. The node must refuse to start, and change no file."""
    (victim,) = nodes
    second = victim.disk.path / "second"
    stop_nodes(victim)
    create_log_directory(victim, second)
    before, properties = _checksums(victim.data, second), victim.properties
    for change in ({"log.dirs": f"{second},{victim.data}"}, {"metadata.log.dir": str(second)}):
        victim.properties = properties | change
        victim.start(wait=False)
        wait_until(lambda: not victim.running(), 30, f"node {victim.node_id} refuses to start with {change}")
        assert victim.process.returncode == 1 and "metadata.log.dir" in victim.log_tail(5), victim.log_tail()
        after = _checksums(victim.data, second)
        assert after == before, f"the refused start has changed {sorted(dict(after.items() ^ before.items()))}"
    yield
    victim.properties = properties
    shutil.rmtree(second)
    start_nodes(victim)


def roll_to_new_addresses(run, _nodes):
    """Each node restarts at new addresses as soon as all ISRs are whole. The active controller goes last."""
    leader = max(run.cluster.nodes[:VOTERS], key=lambda node: node.claimed_epoch())
    others = [node for node in run.cluster.nodes if node is not leader]
    for node in [*run.random.sample(others, len(others)), leader]:
        stop_nodes(node)
        node.take_new_addresses()
        run.cluster.set_bootstrap_servers()
        start_nodes(node)
        run.wait_until_healthy()
    yield
