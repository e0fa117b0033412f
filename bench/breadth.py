#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What do the features cost that no other benchmark measures? One node, and its CPU time for one unit of work.

    bench/breadth.py [WORKLOAD...]

Each workload runs with a size and with ten times that size. The aims are half of Apache Kafka's CPU time, and a cost
per unit that does not grow with the size.
"""

import contextlib
import os
import sys
import time
from collections.abc import Callable
from functools import partial

from figures import KINDS, Figures, nodes, rounds  # isort: skip

import breadth_admin as admin
import breadth_groups as groups
import breadth_records as records
from breadth_stage import Stage, Work
from lib.node import Node
from warm_up import compilers

Workload = Callable[[Stage, int], Work]

SECONDS = float(os.environ.get("BENCH_SECONDS", "0.5"))
MAX_GROWTH = 1.5  # Larger inputs miss the CPU's caches.
SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "log.cleaner.backoff.ms": 200,
    "log.initial.task.delay.ms": 100,
}
# The label, the unit, the smaller size and the work of each workload.
WORKLOADS: dict[str, tuple[str, str, int, Workload]] = {
    "compaction": ("Compaction", "records", 30_000, records.compaction),
    "lz4": ("Recompression to lz4", "records", 300, partial(records.recompression, "lz4")),
    "gzip": ("Recompression to gzip", "records", 300, partial(records.recompression, "gzip")),
    "zstd": ("Recompression to zstd", "records", 300, partial(records.recompression, "zstd")),
    "transaction": ("A transaction", "partitions", 30, records.transaction),
    "timestamps": ("ListOffsets by time", "partitions", 50, records.offsets_for_time),
    "producers": ("DescribeProducers", "partitions", 50, records.producers),
    "log_dirs": ("DescribeLogDirs", "partitions", 50, records.log_dirs),
    "delete_records": ("DeleteRecords", "partitions", 20, records.record_deletion),
    "streams": ("Joining and leaving a Streams group", "members", 30, groups.streams_group),
    "consumers": ("Joining and leaving a consumer group", "members", 30, groups.consumer_group),
    "wide_commit": ("OffsetCommit", "partitions", 50, groups.wide_commit),
    "commits": ("Concurrent commits", "clients", 8, groups.concurrent_commits),
    "offset_fetch": ("OffsetFetch", "partitions", 50, groups.offset_fetch),
    "groups": ("DescribeGroups", "groups", 100, groups.group_descriptions),
    "acls": ("Creating, describing and deleting ACLs", "ACLs", 300, admin.acls),
    "quotas": ("Setting, describing and removing quotas", "quotas", 300, admin.quotas),
    "scram": ("Creating and deleting SCRAM users", "users", 300, admin.scram_users),
    "metadata": ("Metadata from 16 clients", "topics", 100, admin.metadata),
    "topic_partitions": ("DescribeTopicPartitions", "topics", 100, admin.topic_partitions),
    "describe_configs": ("DescribeConfigs", "topics", 100, admin.config_descriptions),
    "alter_configs": ("IncrementalAlterConfigs", "topics", 100, admin.config_changes),
}


def microseconds_per_unit(node: Node, work: Work) -> float:
    end, seconds, units = time.monotonic() + SECONDS, 0.0, 0
    while not units or time.monotonic() < end:
        work.prepare()
        before = node.cpu_seconds()
        work.run()
        seconds, units = seconds + node.cpu_seconds() - before, units + work.units
    return 1e6 * seconds / units


def measure(figures: Figures, question: str, running: dict[str, Node], make: Workload, size: int) -> None:
    with contextlib.ExitStack() as stack:
        works = {kind: make(Stage(node, stack), size) for kind, node in running.items()}
        for kind, node in running.items():
            compilers.warm_up([node], partial(microseconds_per_unit, node, works[kind]))
        for _ in range(rounds(3)):
            for kind, node in running.items():
                with compilers.counted([node]):
                    figures.add(question, kind, microseconds_per_unit(node, works[kind]))
    print(f"  {question}:", *(f"{kind} {figures.median(question, kind):.3f}" for kind in KINDS), flush=True)


def main() -> int:
    names = sys.argv[1:] or list(WORKLOADS)
    if unknown := set(names) - set(WORKLOADS):
        sys.exit(f"no such workload: {', '.join(sorted(unknown))}. The workloads are {', '.join(WORKLOADS)}")
    figures, grows = Figures("CPU time for each unit"), False
    with contextlib.ExitStack() as stack:
        running = {kind: stack.enter_context(node) for kind, node in nodes(**SETTINGS).items()}
        for label, unit, small, make in map(WORKLOADS.__getitem__, names):
            questions = {size: f"{label}, for each of {size:,} {unit}" for size in (small, 10 * small)}
            for size, question in questions.items():
                measure(figures, question, running, make, size)
            if "castellan" in KINDS:
                smaller, larger = (figures.median(question, "castellan") for question in questions.values())
                if larger > MAX_GROWTH * smaller:
                    grows = True
                    print(f"  {label}: MISSED, a unit costs {larger / smaller:.1f} times as much in the larger run")
    order = figures.order
    figures.report(dict.fromkeys(order, "µs"), dict.fromkeys(order, "less"), dict.fromkeys(order, 2))
    return int(grows)


if __name__ == "__main__":
    sys.exit(main())
