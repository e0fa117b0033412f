# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What the parts of keyed.py share: the five workloads, their cluster, and a run of bench_keyed."""

import contextlib
import json
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from figures import PRESET, ROOT
from lib.cluster import Cluster
from lib.node import Node, wait_until

RESULTS = ROOT / "build" / "bench"


@dataclass(frozen=True)
class Row:
    name: str
    title: str
    partitions: int
    clients: int = 4  # the producers, and likewise the consumers
    has_keys: bool = True
    batch_size: int = 16384
    directories: int = 1
    is_synced: bool = False


ROWS = {
    row.name: row
    for row in (
        Row("plain", "16 partitions, no keys", 16, clients=1, has_keys=False, batch_size=131072),
        Row("keyed", "100 partitions, keys", 100),
        Row("jbod", "100 partitions, keys, two log directories", 100, directories=2),
        Row("synced", "100 partitions, keys, synced", 100, is_synced=True),
        Row("wide", "2,000 partitions, keys", 2000),
    )
}


class LoadError(Exception):
    """A load generator has failed. The text is its message."""


@contextlib.contextmanager
def cluster_for(
    row: Row, kind: str, properties: Mapping[str, str], prefix: Callable[[Node], Sequence[str]] = lambda _: ()
) -> Iterator[Cluster]:
    """Three combined nodes. `prefix` gives the words before a node's command."""
    with Cluster([kind] * 3, dict(properties), start=False) as cluster:
        for node in cluster.nodes:
            node.full_speed = True
            node.properties["log.dirs"] = ",".join(f"{node.data}{number}" for number in range(row.directories))
            node.format()
        for node in cluster.nodes:
            node.start(wait=False, prefix=prefix(node))
        for node in cluster.nodes:
            node.wait_ready(300)
        yield cluster


def create_topic(cluster: Cluster, row: Row, name: str) -> None:
    cluster.create(name, row.partitions, **({"flush_messages": 1, "flush_ms": 0} if row.is_synced else {}))
    cluster.wait_all_in_sync(300)


def wait_for_folder_syncs(cluster: Cluster, row: Row, topic: str) -> None:
    """Castellan syncs the folder of a partition in the background after its first record, and then lists it."""

    def are_synced(node: Node) -> bool:
        folders = [Path(folder) for folder in node.properties["log.dirs"].split(",")]
        files = [path for folder in folders for path in folder.glob(f"{topic}-0/partition.metadata")]
        ids = [found for path in files for found in path.read_text().split("topic_id:")[1:]]
        lists = "".join(path.read_text() for folder in folders for path in folder.glob(".castellan_partitions"))
        return bool(ids) and lists.count(f"+ {ids[0].strip()} ") >= row.partitions

    wait_until(
        lambda: all(node.kind == "kafka" or are_synced(node) for node in cluster.nodes),
        60 + row.partitions / 20,
        f"the folders of topic {topic} are synced",
        interval=0.1,
    )


class Load:
    """A bench_keyed that is connected and waits for run(). Its connections stay open after the run."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def read_line(self) -> str:
        assert self.process.stdout and self.process.stderr
        if line := self.process.stdout.readline():
            return line
        raise LoadError(self.process.stderr.read().strip() or f"bench_keyed ended with code {self.process.wait()}")

    def run(self) -> dict[str, Any]:
        print(file=self.process.stdin, flush=True)
        return dict(json.loads(self.read_line()))


@contextlib.contextmanager
def prepared_load(cluster: Cluster, row: Row, topic: str, mode: str, **options: float) -> Iterator[Load]:
    """The options are those of bench_keyed, with underscores. The program bounds each of its waits."""
    settings = {
        "port": cluster.nodes[0].port,
        "topic": topic,
        "producers": row.clients,
        "consumers": row.clients,
        "keys": int(row.has_keys),
        "batch_size": row.batch_size,
        "pause": 1,
        **options,
    }
    words = [word for key, value in settings.items() for word in (f"--{key.replace('_', '-')}", str(value))]
    command = [str(ROOT / "build" / PRESET / "bench_keyed"), mode, *words]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, text=True) as process:
        try:
            load = Load(process)
            load.read_line()
            wait_for_folder_syncs(cluster, row, topic)
            yield load
            errors = process.communicate()[1]
            if process.returncode:
                raise LoadError(errors.strip())
        finally:
            process.kill()
