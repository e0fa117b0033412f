# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Topics with several sealed segments on one node, for the tests of the manifest and of damage."""

from pathlib import Path

from lib import wire
from lib.node import Node


def append(node: Node, topic: str, keys: str) -> None:
    """One record for each character of `keys`. Four fill a segment of 1 MiB, the smallest that Apache Kafka allows."""
    for key in keys:
        node.produce(topic, 0, wire.record_batch([(key.encode(), key.encode() * 250_000)]))


def stored_keys(node: Node, topic: str, start: int = 0) -> str:
    with node.connect() as connection:
        return "".join(key.decode() for _, key, _ in connection.read_all(topic, 0, start))


def segment(node: Node, topic: str, base_offset: int) -> Path:
    return node.data / f"{topic}-0" / f"{base_offset:020}.log"


def flip_byte(path: Path, position: int) -> None:
    content = bytearray(path.read_bytes())
    content[position] ^= 0x40
    path.write_bytes(content)


def alarms(log: str) -> list[str]:
    """The lines of a Castellan node that report a loss or damage."""
    return [line for line in log.splitlines() if any(word in line for word in ("are missing", "damaged", "manifest"))]
