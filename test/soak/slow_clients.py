# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Clients that stall for a whole run, and a healthy producer beside them whose failures are counted."""

import contextlib
import socket
import struct
import threading
from collections import deque
from typing import Any

from lib import messages, wire

TOPIC = "stalled"
PARTITIONS = 200
STALLED_PER_NODE = 160  # of each kind. The frames of that many producers exceed the pool of a node with 256 MiB.
BATCH = wire.record_batch([(None, bytes(14_000))])
LARGE_BATCH = wire.record_batch([(None, bytes(900_000))])
CONFIGS = {"retention.bytes": "1000000", "segment.bytes": "1048576", "file.delete.delay.ms": "0"}


class SlowClients:
    """All their partitions have the first node as leader. The faults must leave that node and one follower alone."""

    def __init__(self, cluster: Any) -> None:
        self._leader = cluster.nodes[0]
        replicas = [[node.node_id for node in cluster.nodes[:3]]] * PARTITIONS
        cluster.ask(lambda c: c.create_topic(TOPIC, configs=CONFIGS, replicas=replicas) in (0, 36), what=TOPIC)
        for partition in range(PARTITIONS):
            self._leader.produce(TOPIC, partition, BATCH)
        self.writes = 0
        self.failures: list[str] = []
        self._stop = threading.Event()
        self._threads = [threading.Thread(target=self._stall, args=[node]) for node in cluster.nodes]
        self._threads.append(threading.Thread(target=self._write))
        for thread in self._threads:
            thread.start()

    def _stall(self, node: Any) -> None:
        asked = [{"Partition": index, "PartitionMaxBytes": 1 << 20} for index in range(PARTITIONS)]
        connections: deque[wire.Connection] = deque()
        while not self._stop.wait(0.05):
            with contextlib.suppress(OSError):
                connections.append(consumer := node.connect(timeout=1))
                consumer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                messages.send(consumer, "Fetch", 11, MaxBytes=50 << 20, Topics=[{"Topic": TOPIC, "Partitions": asked}])
                connections.append(producer := node.connect(timeout=1))
                producer.send_raw(struct.pack(">ihh", 900_000, wire.PRODUCE, 3) + bytes(40_000))
            while len(connections) > 2 * STALLED_PER_NODE:
                connections.popleft().close()
        for connection in connections:
            connection.close()

    def _write(self) -> None:
        """Writes without retries, so a closed connection is a failure too."""
        while not self._stop.wait(0.5):
            try:
                with self._leader.connect(timeout=40) as connection:
                    error = connection.produce(TOPIC, PARTITIONS - 1, LARGE_BATCH)[0]
                if error:
                    self.failures.append(f"error {error}")
            except OSError as problem:
                self.failures.append(repr(problem))
            self.writes += 1

    def close(self) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join()
