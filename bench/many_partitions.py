# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What partitions.py and durable.py share: topics with three replicas, one record to each, and targets of our own."""

import struct
from collections.abc import Iterable

import figures  # noqa: F401 (sets the module path and the program)
from lib import wire
from lib.cluster import Cluster
from lib.node import wait_until
from results import report

Key = tuple[str, int]  # topic and partition
PARTITIONS_PER_REQUEST = 500
RECORD = wire.record_batch([(None, bytes(100))])


class Targets:
    """Figures of Castellan alone, each with an upper limit."""

    def __init__(self) -> None:
        self.missed = False

    def at_most(self, question: str, value: float, limit: float) -> None:
        self.missed |= not report(question, value, "", limit)


def cpu_seconds(cluster: Cluster) -> float:
    return float(sum(node.cpu_seconds() for node in cluster.nodes))


def leaders_of(cluster: Cluster, topics: Iterable[str] | None = None) -> dict[Key, int]:
    """As the first running node knows them. A partition without a leader has -1."""
    node = next(node for node in cluster.nodes if node.running() and node.ready())
    with node.connect(timeout=120) as connection:
        found = connection.replicas(topics)
    return {(topic, index): state[0] for topic, partitions in found.items() for index, state in partitions.items()}


def produce(connection: wire.Connection, keys: list[Key]) -> list[Key]:
    """One request with acks=all and one record for each partition. Returns the partitions that have refused it."""
    by_topic: dict[str, list[bytes]] = {}
    for topic, index in keys:
        by_topic.setdefault(topic, []).append(struct.pack(">ii", index, len(RECORD)) + RECORD)
    topics = wire.array(wire.string(topic) + wire.array(batches) for topic, batches in by_topic.items())
    response = connection.call(wire.PRODUCE, 3, struct.pack(">hhi", -1, -1, 60000) + topics)
    refused = []
    for _ in range(response.int32()):
        topic = response.string()
        results = struct.iter_unpack(">ih16x", response.raw(22 * response.int32()))
        refused += [(topic, index) for index, error in results if error]
    return refused


def write_to_each(cluster: Cluster, keys: Iterable[Key], timeout: float = 600) -> None:
    left = list(keys)

    def attempt() -> bool:
        leaders = leaders_of(cluster, {topic for topic, _ in left})
        refused = [key for key in left if leaders.get(key, -1) < 0]
        for node in cluster.nodes:
            led = [key for key in left if leaders.get(key) == node.node_id]
            with node.connect(timeout=120) as connection:
                for first in range(0, len(led), PARTITIONS_PER_REQUEST):
                    refused += produce(connection, led[first : first + PARTITIONS_PER_REQUEST])
        left[:] = refused
        return not left

    wait_until(attempt, timeout, lambda: f"{len(left)} more partitions take a record", interval=0.2)


def wait_until_folders_are_synced(cluster: Cluster, count: int) -> None:
    """Castellan syncs the folder of a partition in the background after its first record, and then lists it."""
    lists = [node.data / ".castellan_partitions" for node in cluster.nodes if node.kind != "kafka"]
    wait_until(
        lambda: all(path.exists() and path.read_bytes().count(b"\n") >= count for path in lists),
        60 + count / 20,
        f"{count} folders are synced",
        interval=0.2,
    )


def wait_until_epochs_are_written(cluster: Cluster, keys: list[Key]) -> None:
    """Castellan syncs a new leader epoch once, at its next checkpoint of recovery points. That is not idle work."""
    folders = [
        node.data / f"{topic}-{index}" for node in cluster.nodes if node.kind != "kafka" for topic, index in keys
    ]

    def are_written() -> bool:
        while folders and (folders[-1] / "leader-epoch-checkpoint").exists():
            folders.pop()
        return not folders

    wait_until(are_written, 120 + len(keys) / 20, lambda: f"{folders[-1]} has its leader epochs", interval=0.2)
