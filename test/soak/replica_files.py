# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Reads the committed records from a replica's segment files, with none of the broker's code."""

import struct
from typing import NamedTuple

from lib import wire

TRANSACTIONAL, CONTROL = 0x10, 0x20
COMMIT_KEY = struct.pack(">hh", 0, 1)


class Record(NamedTuple):
    offset: int
    key: str
    producer: str
    number: int

    @classmethod
    def of(cls, offset, key, value):
        producer, number, _ = value.split(":", 2)
        return cls(offset, key, producer, int(number))


class Copy(NamedTuple):
    """One view of a partition: a replica's files, or what a consumer has read."""

    owner: str
    records: list[Record]  # without those of aborted transactions
    size: int | None = None  # of the segments
    start: int = 0  # the base offset of the first one


def _batches(segment):
    data, position = segment.read_bytes(), 0
    while position < len(data):
        size = 12 + int.from_bytes(data[position + 8 : position + 12], "big")
        batch = data[position : position + size]
        is_whole = len(batch) == size >= 61 and wire.crc32c(batch[21:]) == int.from_bytes(batch[17:21], "big")
        assert is_whole, f"{segment} has an invalid batch at byte {position}"
        yield batch
        position += size


def read_replica(owner, folder):
    segments = sorted(folder.glob("*.log"))
    assert segments, f"{owner} has no segment in {folder.name}"
    committed, undecided, end = [], {}, 0
    for batch in (batch for segment in segments for batch in _batches(segment)):
        base_offset, attributes, last_delta, producer_id = struct.unpack_from(">q13xhi16xq", batch)
        assert base_offset >= end, f"{folder} has offset {base_offset} after offset {end - 1}"
        end = base_offset + last_delta + 1
        records = wire.read_batches(batch)
        if not attributes & CONTROL:
            target = undecided.setdefault(producer_id, []) if attributes & TRANSACTIONAL else committed
            target += [Record.of(offset, key.decode(), value.decode()) for offset, key, value in records]
        elif records:  # the cleaner leaves an empty batch of a marker that no record needs
            ended = undecided.pop(producer_id, [])
            committed += ended if records[0][1] == COMMIT_KEY else []
    hanging = [records[0] for records in undecided.values() if records]
    assert not hanging, f"{folder} has a transaction without a marker from offset {hanging[0].offset}"
    return Copy(owner, sorted(committed), sum(segment.stat().st_size for segment in segments), int(segments[0].stem))
