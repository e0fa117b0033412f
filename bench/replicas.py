#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""How fast does a follower copy everything that it lost, how well does it keep to a throttle, and how much memory do
10,000 replicas take that are written to?"""

import os
import shutil
import sys
import time

from figures import KINDS, Figures, cluster_of, rounds
from lib import kafka_tools, wire
from lib.cluster import Cluster
from lib.node import wait_until
from results import report

RECORDS, SIZE, PARTITIONS = int(os.environ.get("BENCH_RECORDS", "400000")), 1000, 6
TOLD = 20  # MB/s
MANY, MEBIBYTES = 10_000, 100


def produce(cluster: Cluster, topic: str, records: int, size: int, *settings: str) -> None:
    kafka_tools.performance(
        *("kafka-producer-perf-test", "--topic", topic, "--num-records", records, "--record-size", size),
        *("--throughput", -1, "--command-property", f"bootstrap.servers={cluster.bootstrap}", "acks=all", *settings),
    )


def copied_per_second(cluster: Cluster) -> float:
    """The MB/s at which the third node copies the topic that it lost, from its first bytes until it is in sync."""
    follower = cluster.nodes[2]
    cluster.wait_in_sync("bench", PARTITIONS)
    follower.stop()
    for folder in follower.data.glob("bench-*"):
        shutil.rmtree(folder)

    def size() -> int:
        return sum(file.stat().st_size for file in follower.data.glob("bench-*/*.log"))

    follower.start(wait=False)
    begin = wait_until(lambda: size() and (time.monotonic(), size()), 120, "the follower copies", interval=0.005)
    cluster.wait_in_sync("bench", PARTITIONS, timeout=300)
    return (size() - begin[1]) / 1e6 / (time.monotonic() - begin[0])


def throttle(cluster: Cluster) -> None:
    broker, topic = ("brokers", "3"), ("topics", "bench")
    for (kind, name), setting in (
        (broker, f"follower.replication.throttled.rate={TOLD * 1_000_000}"),
        (topic, "follower.replication.throttled.replicas=*"),
    ):
        kafka_tools.run(
            *("kafka-configs", "--bootstrap-server", cluster.bootstrap, "--alter"),
            *("--entity-type", kind, "--entity-name", name, "--add-config", setting),
        )


def measure_copies(figures: Figures) -> float:
    """How many MB/s ours copied when it was told TOLD."""
    running = {kind: cluster_of(kind) for kind in KINDS}
    throttled = f"copied when throttled to {TOLD} MB/s"
    try:
        for cluster in running.values():
            cluster.create("bench", PARTITIONS)
            produce(cluster, "bench", RECORDS, SIZE, "batch.size=65536", "linger.ms=5")
        for _ in range(rounds(3)):
            for kind, cluster in running.items():
                figures.add("copied by a follower that lost it", kind, copied_per_second(cluster))
        for kind, cluster in running.items():
            throttle(cluster)
            figures.add(throttled, kind, copied_per_second(cluster))
    finally:
        for cluster in running.values():
            cluster.__exit__()
    return figures.median(throttled, "castellan") if "castellan" in KINDS else TOLD


def write_to_each(cluster: Cluster, topic: str) -> None:
    batch = wire.record_batch([(None, bytes(100))])
    partitions = cluster.ask(lambda connection: connection.metadata([topic])[1][topic][1])
    for node in cluster.nodes:
        led = [number for number, (_, leader) in partitions.items() if leader == node.node_id]
        with node.connect() as connection:
            for number in led:
                connection.send_produce(topic, number, batch)
            errors = {connection.produce_answer(number)[0] for number in range(1, len(led) + 1)}
        if errors != {0}:
            raise AssertionError(f"errors {errors} of node {node.node_id}")


def mebibytes_of_many() -> float:
    """What the largest of three nodes takes."""
    with cluster_of("castellan") as cluster:
        for topic in range(MANY // 1000):  # one request may not make them all
            cluster.create(f"many{topic}", 1000)
            write_to_each(cluster, f"many{topic}")
        return max(node.resident_kib() for node in cluster.nodes) / 1024


def main() -> None:
    figures = Figures("replicas")
    rate = measure_copies(figures)
    question = f"memory of a node with {MANY:,} active replicas"
    fits = "castellan" not in KINDS or report(question, mebibytes_of_many(), "MiB", MEBIBYTES)
    units, better = dict.fromkeys(figures.order, "MB/s"), dict.fromkeys(figures.order, "more")
    figures.report(units, better, {figures.order[0]: 1})
    if abs(rate / TOLD - 1) > 0.2 or not fits:
        sys.exit(1)


main()
