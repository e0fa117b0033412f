# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The nodes of the archives with the marks of 1.2.0 (test/golden/earlier/README.md), and what they hold and serve."""

import re
import shutil
import tarfile
import tempfile
from pathlib import Path
from typing import Any, Self

from lib import tiered, wire
from lib.earlier import EARLIER
from lib.messages import ask
from lib.node import Node
from lib.quorum import Broker, Quorum
from lib.runbook import SHORT_TIMEOUTS, node_id, start

MARKS = EARLIER / "1.2.0/marks"
RECORD = re.compile(rb"record-[0-9a-f]{8}")


class MarkedCluster:
    """A controller, and brokers with two log directories. No node has started. All brokers share one bucket."""

    def __init__(self, brokers: int, is_tiered: bool = False) -> None:
        self.shape = {"brokers": brokers, "is_tiered": is_tiered}
        self.folder = Path(tempfile.mkdtemp(prefix="castellan-marks-"))
        self.bucket = self.folder / "bucket"
        self.bucket.mkdir()
        settings = SHORT_TIMEOUTS | {"log.segment.delete.delay.ms": "0"}
        if is_tiered:
            settings |= tiered.folder_settings(self.bucket, brokers)
        self.quorum = Quorum(["castellan"], start=False, properties=settings)
        (self.controller,) = self.quorum.controllers
        self.brokers = [self.quorum.broker, *(Broker("castellan", 102 + more) for more in range(brokers - 1))]
        self.nodes: list[Node] = [self.controller, *self.brokers]
        for node in self.nodes:
            node.data = self.folder / f"node-{node_id(node)}" / "first"
            node.properties["log.dirs"] = str(node.data)
        for broker in self.brokers:
            broker.properties |= settings | {"log.dirs": f"{broker.data},{broker.data.with_name('second')}"}
            broker.properties["cordoned.log.dirs"] = str(broker.data.with_name("second"))
            broker.properties["controller.quorum.bootstrap.servers"] = self.quorum.bootstrap_controllers

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for node in self.nodes:
            node.close()
        shutil.rmtree(self.folder)

    def unpack(self, name: str) -> None:
        with tarfile.open(MARKS / f"{name}.tar.xz") as archive:
            archive.extractall(self.folder)

    def start(self) -> None:
        start(*self.nodes)

    def logs(self) -> str:
        return "\n".join(node.log_tail(15) for node in self.nodes)

    def state(self, topic: str) -> tuple[int, list[int], list[int]]:
        """Returns the leader, the replicas and the ISR of partition 0, as the first running broker knows them."""
        with next(broker for broker in self.brokers if broker.running()).connect() as connection:
            return connection.replicas([topic])[topic].get(0, (-1, [], []))

    def leader(self, topic: str) -> Node | None:
        leader = self.state(topic)[0]
        return next((broker for broker in self.brokers if node_id(broker) == leader and broker.running()), None)

    def served(self, topic: str) -> dict[str, Any] | None:
        """Returns the records by their offsets, and the high watermark. Returns nothing unless the ISR is full."""
        _, replicas, isr = self.state(topic)
        if not (leader := self.leader(topic)) or sorted(isr) != sorted(replicas):
            return None
        records: dict[str, str] = {}
        with leader.connect() as connection:
            error, offset = connection.list_offset(topic, 0, -2)
            while not error:
                error, end, batches = connection.fetch(topic, 0, offset, max_wait_ms=100)
                found = {at: value.decode() for at, _, value in wire.read_batches(batches or b"") if at >= offset}
                if not found and not error:
                    return {"records": records, "end": end}
                records |= {str(at): value for at, value in found.items()}
                offset = max(found, default=0) + 1
        return None

    def stored(self, broker: Node) -> set[bytes]:
        """Returns the records in the files of a stopped broker, and in the bucket."""
        files = [*broker.data.parent.glob("*/*/*"), *self.bucket.rglob("*")]
        kept = (path for path in files if path.is_file() and not path.name.endswith(".deleted"))
        return {value for path in kept if "-delete/" not in str(path) for value in RECORD.findall(path.read_bytes())}

    def force_election(self, broker: Node, topic: str) -> bool:
        """Returns whether the broker leads afterwards."""
        with broker.connect(timeout=30) as connection:
            ask(connection, "ElectLeaders", 2, ElectionType=1, TopicPartitions=[{"Topic": topic, "Partitions": [0]}])
        return self.leader(topic) is broker
