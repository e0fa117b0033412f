#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""CASTELLAN_BIN=... make_marks.py [NAME...]: writes 1.2.0/marks with the program of commit 8c33bf11 (README.md).

Each function below leads that program into a state in which it writes a mark. No mark is written by this script.
"""

import json
import os
import shutil
import sys
import tarfile
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import tiered, wire
from lib.marked_archives import MARKS, MarkedCluster
from lib.messages import ask
from lib.node import Node, wait_until
from lib.preload import preload
from lib.quorum import offline_command
from lib.runbook import node_id, start

# The process is killed before it removes or renames a path with KILL_AT. A sync of a path with FAIL_SYNC fails, and so
# does a rename to one with NO_SPACE.
FAULTS = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
static int has(const char* path, const char* variable) { return getenv(variable) && strstr(path, getenv(variable)); }
static void before_change(const char* path) {
  if (has(path, "KILL_AT") && !access(path, F_OK)) raise(SIGKILL);
}
int unlink(const char* path) { return before_change(path), ((int (*)(const char*))dlsym(RTLD_NEXT, "unlink"))(path); }
int remove(const char* path) { return before_change(path), ((int (*)(const char*))dlsym(RTLD_NEXT, "remove"))(path); }
int rename(const char* from, const char* to) {
  if (!strstr(from, ".tmp")) before_change(from);
  if (has(to, "NO_SPACE")) return errno = ENOSPC, -1;
  return ((int (*)(const char*, const char*))dlsym(RTLD_NEXT, "rename"))(from, to);
}
int fdatasync(int file) {
  char link[64], path[4096] = "";
  sprintf(link, "/proc/self/fd/%d", file);
  if (readlink(link, path, sizeof path - 1) > 0 && has(path, "FAIL_SYNC")) return errno = EIO, -1;
  return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(file);
}
"""
TOPIC_RESOURCE = 2
TWO_HOURS_MS = 7_200_000
Scenario = Callable[["Stage"], None]
SCENARIOS: dict[str, tuple[Scenario, int, bool, list[str]]] = {}


class Stage(MarkedCluster):
    def __init__(self, brokers: int, is_tiered: bool) -> None:
        super().__init__(brokers, is_tiered)
        self.topics: list[str] = []
        self.timestamp = 1_700_000_000_000

    def create(self, topic: str, brokers: list[Node], **settings: object) -> None:
        configs = {"min.insync.replicas": "1"} | {key.replace("_", "."): str(value) for key, value in settings.items()}
        with brokers[0].connect(timeout=30) as connection:
            wait_until(lambda: set(map(node_id, brokers)) <= set(connection.metadata()[0]), 30, "the brokers are up")
            assert connection.create_topic(topic, configs=configs, replicas=[list(map(node_id, brokers))]) == 0
        self.topics.append(topic)

    def batch(self) -> bytes:
        return wire.record_batch([(None, b"record-" + os.urandom(4).hex().encode())], timestamp=self.timestamp)

    def write(self, topic: str, count: int = 4) -> None:
        leader = wait_until(lambda: self.leader(topic), 60, self.logs)
        for _ in range(count):
            leader.produce(topic, 0, self.batch())

    def write_segments(self, topic: str, count: int) -> None:
        for _ in range(count):
            self.timestamp += TWO_HOURS_MS
            self.write(topic, 2)

    def wait_for_isr(self, topic: str, *brokers: Node) -> None:
        wait_until(lambda: sorted(self.state(topic)[2]) == sorted(map(node_id, brokers)), 60, self.logs)

    def reassign(self, topic: str, *brokers: Node) -> None:
        topics = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Replicas": list(map(node_id, brokers))}]}]
        with brokers[0].connect(timeout=30) as connection:
            ask(connection, "AlterPartitionReassignments", 0, Topics=topics)
        wait_until(lambda: self.state(topic)[1] == list(map(node_id, brokers)), 60, self.logs)

    def elect(self, broker: Node, topic: str) -> None:
        wait_until(lambda: self.force_election(broker, topic), 60, self.logs, 0.2)

    def start_with(self, broker: Node, wait: bool = True, **faults: str) -> None:
        variables = {"LD_PRELOAD": preload(broker.folder, FAULTS), **faults}
        broker.start(wait=wait, prefix=["env", *(f"{name}={value}" for name, value in variables.items())])

    def wait_for_end(self, broker: Node) -> None:
        wait_until(lambda: not broker.running(), 60, self.logs)

    def wait_for_file(self, broker: Node, pattern: str) -> None:
        wait_until(lambda: any(broker.data.parent.glob(f"*/{pattern}")), 60, lambda: f"{pattern}\n{self.logs()}")

    def set_aside(self, broker: Node, topic: str) -> None:
        """Does to a stopped broker's folder what a start with the wrong metadata log does."""
        (broker.data / f"{topic}-0").rename(broker.data / f"{topic}-0.{os.urandom(16).hex()}-stray")
        for name in (".castellan_partitions", "replication-offset-checkpoint", "recovery-point-offset-checkpoint"):
            (broker.data / name).unlink()


def scenario(marks: list[str], brokers: int = 1, is_tiered: bool = False) -> Callable[[Scenario], None]:
    """Registers a function. `marks` are patterns of files that its directories must have in the end."""
    return lambda function: SCENARIOS.update({function.__name__: (function, brokers, is_tiered, marks)})


def on_all_brokers(mark: str) -> list[str]:
    return [f"node-{broker}/first/t-0/{mark}" for broker in (101, 102, 103)]


@scenario(["*/first/t-0/*.rescan", "*/first/t-0/castellan.records-lost"])
def rescan(stage: Stage) -> None:
    (broker,) = stage.brokers
    stage.create("t", [broker])
    stage.write("t")
    broker.stop()
    stage.set_aside(broker, "t")
    stage.start_with(broker, wait=False, KILL_AT=".rescan")
    stage.wait_for_end(broker)


@scenario(["*/first/t-0/castellan.sync-failed"])
def sync_failed(stage: Stage) -> None:
    (broker,) = stage.brokers
    stage.create("t", [broker], flush_messages=1)
    stage.write("t")
    broker.stop()
    stage.start_with(broker, FAIL_SYNC=f"t-0/{0:020}.log", KILL_AT="sync-failed")
    wait_until(lambda: stage.leader("t"), 60, stage.logs)
    with broker.connect() as connection:
        connection.send_produce("t", 0, stage.batch())
        stage.wait_for_file(broker, "t-0/castellan.sync-failed")
    broker.kill()


def interrupt_move(stage: Stage, kill_at: str) -> None:
    (broker,) = stage.brokers
    stage.create("t", [broker])
    stage.write("t")
    broker.stop()
    broker.properties["cordoned.log.dirs"] = None
    stage.start_with(broker, KILL_AT=kill_at)
    stage.write("t")
    target = [{"Path": str(broker.data.with_name("second")), "Topics": [{"Name": "t", "Partitions": [0]}]}]
    with broker.connect() as connection:
        ask(connection, "AlterReplicaLogDirs", 1, Dirs=target)
    stage.wait_for_end(broker)


@scenario(["*/second/t-0/castellan.incomplete-copy", "*/first/t-0/*.log"])
def incomplete_copy_beside_its_original(stage: Stage) -> None:
    interrupt_move(stage, "first/t-0")


@scenario(["*/second/t-0/castellan.incomplete-copy"])
def incomplete_copy_alone(stage: Stage) -> None:
    interrupt_move(stage, "incomplete-copy")


@scenario(["*/first/t-0/*.start"], is_tiered=True)
def start_mark(stage: Stage) -> None:
    (broker,) = stage.brokers
    stage.create("t", [broker], **tiered.TOPIC | {"local_retention_bytes": -2})
    stage.write_segments("t", 4)
    wait_until(lambda: broker.log_text().count("are uploaded as") == 3, 60, stage.logs)
    broker.stop()
    stage.start_with(broker, NO_SPACE="log-start-offset-checkpoint")
    stage.write("t", 1)
    with broker.connect(timeout=60) as connection:
        connection.delete_records("t", 0, 3)
        connection.set_configs(TOPIC_RESOURCE, "t", {"local.retention.bytes": "1"})
    stage.wait_for_file(broker, "t-0/*.start")
    broker.kill()


@scenario(["*/first/t-0/castellan.records-lost"], is_tiered=True)
def lost_end(stage: Stage) -> None:
    (broker,) = stage.brokers
    stage.create("t", [broker], **tiered.TOPIC)
    stage.write_segments("t", 3)
    wait_until(lambda: tiered.local_segments(broker, "t") == [4], 60, stage.logs)
    broker.stop()
    for path in (broker.data / "t-0").iterdir():
        if path.name != "partition.metadata":
            path.unlink()
    stage.start_with(broker, wait=False, KILL_AT="records-lost")
    stage.wait_for_end(broker)
    assert (broker.data / "t-0/castellan.records-lost").read_text() == "6"


@scenario(["node-102/first/t-0/castellan.archive-unchecked"], brokers=2, is_tiered=True)
def archive_unchecked(stage: Stage) -> None:
    leader, follower = stage.brokers
    stage.create("t", stage.brokers, **tiered.TOPIC)
    stage.write_segments("t", 2)
    wait_until(lambda: tiered.local_segments(follower, "t") == [2], 60, stage.logs)
    follower.stop()
    stage.write_segments("t", 3)
    wait_until(lambda: tiered.local_segments(leader, "t") == [8], 60, stage.logs)
    leader.kill()
    shutil.rmtree(leader.data / "t-0")
    stage.start_with(follower, KILL_AT="archive-unchecked")
    leader.start()
    stage.wait_for_end(follower)


def replace_replicas(broker: Node) -> None:
    assert offline_command(broker, "drop-metadata", "--yes", "--replace-replicas").returncode == 0


@scenario(["node-103/first/t-0/castellan.lost-history", "node-103/first/alone-0/castellan.lost-history"], brokers=3)
def lost_history(stage: Stage) -> None:
    first, second, third = stage.brokers
    stage.create("t", stage.brokers)
    stage.create("alone", [third])
    for topic in stage.topics:
        stage.write(topic)
    third.stop()
    stage.write("t")
    replace_replicas(third)


@scenario(on_all_brokers("castellan.lost-history"), brokers=3)
def lost_history_on_all(stage: Stage) -> None:
    stage.create("t", stage.brokers)
    for broker in reversed(stage.brokers):
        stage.write("t")
        broker.stop()
        replace_replicas(broker)


def return_all_as_strays(stage: Stage) -> None:
    """Leaves three replicas of different lengths with castellan.records-lost. None has been elected since."""
    stage.create("t", stage.brokers)
    for broker in reversed(stage.brokers):
        stage.write("t")
        broker.stop()
        stage.set_aside(broker, "t")
    stage.controller.restart(properties={"castellan.unclean.recovery.timeout.ms": "600000"})
    for broker in stage.brokers:
        broker.start()
        stage.wait_for_file(broker, "t-0/castellan.records-lost")
        broker.stop()


@scenario(on_all_brokers("castellan.records-lost"), brokers=3)
def records_lost_on_all(stage: Stage) -> None:
    return_all_as_strays(stage)


@scenario(on_all_brokers("*.maybe-committed"), brokers=3)
def maybe_committed_on_all(stage: Stage) -> None:
    return_all_as_strays(stage)
    for broker in stage.brokers:
        broker.properties["replica.high.watermark.checkpoint.interval.ms"] = "3600000"
    start(*stage.brokers)
    stage.wait_for_isr("t", *stage.brokers)
    for broker in stage.brokers:
        wait_until(lambda broker=broker: not any(broker.data.glob("t-0/castellan.records-lost")), 60, stage.logs)
    for broker in stage.brokers:
        broker.kill()


@scenario([f"node-101/first/t-0/{8:020}.maybe-committed"], brokers=2)
def maybe_committed(stage: Stage) -> None:
    """The first broker has offsets 0 to 7, without a high watermark. The second one lacks the last four."""
    first, second = stage.brokers
    stage.create("t", stage.brokers)
    stage.write("t")
    second.stop()
    stage.write("t")
    with first.connect() as connection:
        connection.set_configs(TOPIC_RESOURCE, "t", {"min.insync.replicas": "2"})
    first.stop()
    stage.set_aside(first, "t")
    stage.elect(first.start(), "t")
    wait_until(lambda: not (first.data / "t-0/castellan.records-lost").exists(), 60, stage.logs)


@scenario(
    [
        "node-101/first/copied-0.*-stray/castellan.superseded",
        "node-101/first/reassigned-0.*-stray/castellan.kept",
        "node-101/first/unknown-0.*-stray/castellan.kept",
        "node-101/first/truncated-0/*.committed.*.truncated",
    ],
    brokers=2,
)
def strays(stage: Stage) -> None:
    first, second = stage.brokers
    for topic in "reassigned", "truncated", "copied":
        stage.create(topic, stage.brokers if topic != "copied" else [second, first])
        stage.write(topic)
    second.stop()
    for topic in "reassigned", "truncated":
        stage.write(topic)
    first.stop()
    second.start()
    for topic in stage.topics:
        stage.elect(second, topic)
        stage.write(topic)
    stage.reassign("reassigned", second)
    unknown = shutil.copytree(first.data / "copied-0", first.data / "unknown-0")
    (unknown / "partition.metadata").write_text("version: 0\ntopic_id: AAAAAAAAAAcAAAAAAAAABw")
    (first.data / "copied-0").rename(first.data / f"copied-0.{'a' * 32}-stray")
    first.start()
    stage.wait_for_file(first, "copied-0.*-stray/castellan.superseded")
    stage.wait_for_file(first, "truncated-0/*.committed.*.truncated")
    (kept,) = first.data.glob("reassigned-0.*-stray/castellan.kept")
    assert kept.read_text() == "reassigned\n"


def pack(stage: Stage, name: str, marks: list[str]) -> None:
    for node in reversed(stage.nodes):
        if node.running():
            node.stop()
    missing = [mark for mark in marks if not any(stage.folder.glob(mark))]
    assert not missing, f"{name} lacks {missing}\n{stage.logs()}"

    def keep(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        return None if entry.name.endswith(("/.lock", ".reserve", "_spare")) else entry  # mebibytes without a meaning

    with tarfile.open(MARKS / f"{name}.tar.xz", "w:xz") as archive:
        for path in sorted(stage.folder.iterdir()):
            archive.add(path, path.name, filter=keep)


def record_what_is_served(stage: Stage, name: str, marks: list[str]) -> None:
    """Starts the same program on the archive."""
    with MarkedCluster(len(stage.brokers), bool(stage.shape["is_tiered"])) as cluster:
        cluster.unpack(name)
        cluster.start()
        for topic in stage.topics:
            wait_until(lambda topic=topic: cluster.served(topic), 60, cluster.logs)
        time.sleep(2)  # The high watermark may still rise, and nothing here knows how far it should.
        served = {topic: cluster.served(topic) for topic in stage.topics}
    print(name, served)
    (MARKS / f"{name}.json").write_text(json.dumps({"shape": stage.shape, "marks": marks, "served": served}) + "\n")


def main() -> None:
    MARKS.mkdir(exist_ok=True)
    for name in sys.argv[1:] or SCENARIOS:
        function, brokers, is_tiered, marks = SCENARIOS[name]
        with tiered.only_loopback(), Stage(brokers, is_tiered) as stage:
            for node in stage.nodes:
                node.format()
            stage.start()
            function(stage)
            pack(stage, name, marks)
            record_what_is_served(stage, name, marks)


if __name__ == "__main__":
    main()
