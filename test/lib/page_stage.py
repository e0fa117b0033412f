# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Things for the page (doc/operations/web-page.md) to show, and its state.json."""

import json
import os
import struct
import urllib.parse
import zlib
from typing import Any

from lib import wire
from lib.group_members import call
from lib.node import Node, wait_until
from lib.transactions import GROUP, node_of
from lib.watching import get


def state(node: Node, **query: Any) -> Any:
    status, text = get(node, f"/state.json?{urllib.parse.urlencode(query, doseq=True)}")
    assert status == 200, (status, text)
    return json.loads(text)


def commit(brokers: list[Node], group: str | bytes, topic: str, offsets: list[int]) -> None:
    """For partitions 0, 1, ..., of a group without members."""
    partitions = [{"PartitionIndex": index, "CommittedOffset": offset} for index, offset in enumerate(offsets)]
    topics = [{"Name": topic, "Partitions": partitions}]

    def attempt() -> bool:
        answer = call(node_of(brokers, (GROUP, group)), "OffsetCommit", 8, GroupId=group, Topics=topics)
        return not any(partition["ErrorCode"] for partition in answer["Topics"][0]["Partitions"])

    wait_until(attempt, 60, f"{group!r} has committed")


def block_replica(node: Node, partition: str) -> None:
    """Makes a foreign folder with the name of a future partition. The running node then has that replica offline."""
    (node.data / partition).mkdir()
    (node.data / partition / "notes.txt").write_text("of another program")


def plant_topic(node: Node, name: bytes) -> None:
    """Appends a TopicRecord to the metadata log of a stopped node: no controller would take such a name."""
    segment = max((node.data / "__cluster_metadata-0").glob("*.log"))
    data, position = segment.read_bytes(), 0
    while any(data[position : position + 12]):
        base, length, epoch, last_delta = struct.unpack_from(">qii7xi", data, position)
        position += 12 + length
    record = bytes([1, 2, 0, len(name) + 1]) + name + os.urandom(16) + b"\0"  # frame version, type, version
    batch = wire.record_batch([(None, record)])
    segment.write_bytes(
        data[:position] + struct.pack(">qii", base + last_delta + 1, len(batch) - 12, epoch) + batch[16:]
    )


def records_batch(
    records: list[tuple[bytes | None, bytes | None, dict[bytes, bytes | None]]], timestamp: int, gzip: bool = False
) -> bytes:
    """One batch of (key, value, headers), as a producer sends it."""

    def sized(data: bytes | None) -> bytes:
        return bytes(wire.varint(-1) if data is None else wire.varint(len(data)) + data)

    body = b""
    for index, (key, value, headers) in enumerate(records):
        fields = [sized(key), sized(value), wire.varint(len(headers))]
        fields += [sized(name) + sized(content) for name, content in headers.items()]
        body += sized(b"\0\0" + wire.varint(index) + b"".join(fields))
    count = len(records)
    tail = struct.pack(">hiqqqhii", int(gzip), count - 1, timestamp, timestamp, -1, -1, -1, count)
    tail += zlib.compress(body, wbits=31) if gzip else body
    return struct.pack(">qiibI", 0, len(tail) + 9, -1, 2, wire.crc32c(tail)) + tail
