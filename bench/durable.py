#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What does flush.messages=1 cost? Three nodes, three replicas, acks=all, and one small record per request.

Each load runs on the real disk, and on a simulated one whose syncs take 5 ms and do not queue.
"""

import contextlib
import json
import mmap
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from figures import KINDS, PRESET, ROOT, Echo, Figures, rounds
from lib.cluster import Cluster
from lib.preload import preload
from many_partitions import RECORD, Targets, leaders_of, wait_until_folders_are_synced, write_to_each
from warm_up import compilers

PARTITIONS = 48
SECONDS = float(os.environ.get("BENCH_SECONDS", "2"))
SIMULATED_MS = 5
DISKS = {"real": 0, f"{SIMULATED_MS} ms": SIMULATED_MS * 1000}  # the microseconds of a sync
PREPARING = 1  # Topics are created without waiting for the disk.
# All nodes share the file. It has the microseconds of a simulated sync, the syncs so far, and their nanoseconds.
SYNC_HOOK = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>
static long* shared;
__attribute__((constructor)) static void map_file(void) {
  int file = open(getenv("SYNC_STATE"), O_RDWR);
  shared = mmap(NULL, 3 * sizeof(long), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);
}
static long nanoseconds(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000000L + time.tv_nsec;
}
static int timed(int (*sync)(int), int file) {
  long begun = nanoseconds(), simulated = __atomic_load_n(&shared[0], __ATOMIC_RELAXED);
  int result = simulated ? (usleep(simulated), 0) : sync(file);
  __atomic_fetch_add(&shared[1], 1, __ATOMIC_RELAXED);
  __atomic_fetch_add(&shared[2], nanoseconds() - begun, __ATOMIC_RELAXED);
  return result;
}
#define HOOK(name) int name(int file) { \\
  static int (*real)(int); \\
  if (!real) real = dlsym(RTLD_NEXT, #name); \\
  return timed(real, file); }
HOOK(fsync) HOOK(fdatasync)
"""


class Disk:
    """The syncs of all nodes."""

    def __init__(self, folder: Path) -> None:
        path = folder / "sync-state"
        path.write_bytes(bytes(24))
        with path.open("r+b") as file:
            self.state = memoryview(mmap.mmap(file.fileno(), 24)).cast("q")
        self.prefix = ["env", f"LD_PRELOAD={preload(folder, SYNC_HOOK)}", f"SYNC_STATE={path}"]

    def reset(self, microseconds: int) -> None:
        self.state[0], self.state[1], self.state[2] = microseconds, 0, 0

    def milliseconds_per_sync(self) -> float:
        """The mean since the reset. A real sync takes longer while others run."""
        return self.state[2] / 1e6 / max(self.state[1], 1)


@contextlib.contextmanager
def prepared_cluster(kind: str, disk: Disk) -> Iterator[Cluster]:
    disk.reset(PREPARING)
    with Cluster([kind] * 3, start=False) as cluster:
        for node in cluster.nodes:
            node.full_speed = True
            node.format()
            node.start(wait=False, prefix=disk.prefix)
        for node in cluster.nodes:
            node.wait_ready(120)
        cluster.create("synced", PARTITIONS, flush_messages=1)
        cluster.create("plain", PARTITIONS, **({"castellan_sync_enable": "false"} if kind == "castellan" else {}))
        write_to_each(cluster, [(topic, index) for topic in ("synced", "plain") for index in range(PARTITIONS)])
        cluster.wait_all_in_sync()
        wait_until_folders_are_synced(cluster, 2 * PARTITIONS)
        topics = ("synced", "plain")
        compilers.warm_up(cluster.nodes, lambda: [load(cluster, name, PARTITIONS, PARTITIONS, 1) for name in topics])
        yield cluster


def load(cluster: Cluster, topic: str, producers: int, partitions: int, seconds: float) -> tuple[float, float]:
    """The records per second, and their median wait in milliseconds."""
    leaders = leaders_of(cluster, [topic])
    indexes = [number % partitions for number in range(producers)]
    targets = ",".join(f"{cluster.node(leaders[topic, index]).port}:{index}" for index in indexes)
    options = ["--targets", targets, "--topic", topic, "--acks", "-1", "--seconds", str(seconds)]
    run = subprocess.run(
        [ROOT / "build" / PRESET / "bench_load", "produce", *options], capture_output=True, text=True, timeout=300
    )
    if run.returncode:
        sys.exit(f"bench_load: {run.stderr}{cluster.nodes[0].log_tail(10)}")
    result = json.loads(run.stdout)
    return result["requests"] / result["seconds"], result["p50_us"] / 1000


def disk_limit(folder: Path) -> float:
    """The records per second of a program that only appends and syncs, with one thread for each replica."""
    end = time.monotonic() + SECONDS

    def append_and_sync(number: int) -> int:
        syncs = 0
        with (folder / f"replica-{number}").open("ab", buffering=0) as file:
            while time.monotonic() < end:
                file.write(RECORD)
                os.fdatasync(file.fileno())
                syncs += 1
        return syncs

    with ThreadPoolExecutor(3 * PARTITIONS) as pool:
        return sum(pool.map(append_and_sync, range(3 * PARTITIONS))) / 3 / SECONDS


def measure(figures: Figures, kind: str, cluster: Cluster, disk: Disk) -> None:
    figures.add("no syncs, 48 on 48: rate", kind, load(cluster, "plain", PARTITIONS, PARTITIONS, SECONDS)[0])
    for name, microseconds in DISKS.items():
        for producers, partitions in ((1, 1), (PARTITIONS, 1), (PARTITIONS, PARTITIONS)):
            disk.reset(microseconds)
            rate, wait = load(cluster, "synced", producers, partitions, SECONDS)
            question = f"{name}, {producers} on {partitions}"
            figures.add(f"{question}: rate", kind, rate)
            if kind == "kafka" and producers > 1:
                continue  # Each server is at its own highest rate, so the waits are not comparable.
            figures.add(f"{question}: wait", kind, wait)
            if producers == partitions:
                one_sync = microseconds / 1000 or disk.milliseconds_per_sync()
                figures.add(f"{question}: wait in syncs", kind, wait / one_sync)
    with ThreadPoolExecutor() as pool:
        beside = pool.submit(load, cluster, "synced", PARTITIONS, PARTITIONS, SECONDS)
        figures.add(f"{SIMULATED_MS} ms, a topic without syncs: wait", kind, load(cluster, "plain", 1, 1, SECONDS)[1])
        beside.result()


def main() -> int:
    figures, targets = Figures("flush.messages=1, by disk, producers and partitions"), Targets()
    with tempfile.TemporaryDirectory(prefix="castellan-durable-") as folder:
        disk = Disk(Path(folder))
        # The clusters run one after the other, so that the syncs of one are all that the disk has.
        for kind in KINDS:
            with prepared_cluster(kind, disk) as cluster, compilers.counted(cluster.nodes):
                for _ in range(rounds(3)):
                    measure(figures, kind, cluster, disk)
        for _ in range(rounds(3)):
            figures.add("real, 48 on 48: rate", Echo.kind, disk_limit(Path(folder)))
    if "castellan" in KINDS:
        print("\nCastellan")
        for name in DISKS:
            question = f"{name}, 48 on 48: wait in syncs"
            targets.at_most(question, figures.median(question, "castellan"), 4)
        question = f"{SIMULATED_MS} ms, a topic without syncs: wait"
        targets.at_most(f"{question} in ms", figures.median(question, "castellan"), SIMULATED_MS)
    unit_of = {"rate": "records/s", "wait": "ms", "wait in syncs": "syncs"}
    units = {question: unit_of[question.split(": ")[1]] for question in figures.order}
    better = {question: "more" if question.endswith("rate") else "less" for question in figures.order}
    figures.report(units, better, {f"{name}, 48 on 48: rate": 3 for name in DISKS})
    return int(targets.missed)


if __name__ == "__main__":
    sys.exit(main())
