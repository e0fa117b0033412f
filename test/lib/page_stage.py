# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Things for the page (doc/operations/web-page.md) to show, and its state.json."""

import json
import os
import struct
import urllib.parse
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
