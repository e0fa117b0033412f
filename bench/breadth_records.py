# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The workloads of breadth.py that write and read partitions."""

import functools
import json
import random
import time

from breadth_stage import Request, Stage, Work, produce, setting
from lib import wire
from lib.node import wait_until

HOUR_MS = 3_600_000
YESTERDAY_MS = int(time.time() * 1000) - 24 * HOUR_MS
RECORDS_PER_BATCH = 500


@functools.cache
def events(count: int, keys: int, seed: int = 0, hour: int = 0) -> bytes:
    """Returns a batch of orders in JSON, of about 150 bytes each."""
    draw = random.Random(seed).randrange

    def order() -> bytes:
        fields = {"order": f"{draw(1 << 64):016x}", "customer": draw(10**6), "state": ("open", "paid", "sent")[draw(3)]}
        items = [{"article": draw(9000), "cents": draw(50_000)} for _ in range(1 + draw(3))]
        return json.dumps(fields | {"items": items}).encode()

    records = [(b"customer-%d" % draw(keys), order()) for _ in range(count)]
    return bytes(wire.record_batch(records, timestamp=YESTERDAY_MS + hour * HOUR_MS))


def compaction(stage: Stage, records: int) -> Work:
    """One pass over a log in which each key occurs about ten times."""
    topic = ""
    checkpoint = stage.node.data / "cleaner-offset-checkpoint"

    def fill() -> None:
        nonlocal topic
        topic = stage.topic(segment_bytes=4 << 20, segment_ms=HOUR_MS, min_cleanable_dirty_ratio=0.001)
        for seed in range(records // RECORDS_PER_BATCH):
            produce(topic, events(RECORDS_PER_BATCH, records // 10, seed))(stage.connection)
        produce(topic, events(1, 1, hour=2))(stage.connection)  # rolls the log

    def compact() -> None:
        setting([topic], "cleanup.policy", "compact")(stage.connection)
        line = f"{topic} 0 {records}"
        wait_until(lambda: checkpoint.exists() and line in checkpoint.read_text().splitlines(), 120, "compaction")

    return Work(compact, records, fill)


def recompression(codec: str, stage: Stage, records: int) -> Work:
    """Uncompressed batches to a topic that has a codec."""
    request = produce(stage.topic(compression_type=codec), events(records, records))
    return Work(lambda: request(stage.connection), records)


def transaction(stage: Stage, partitions: int) -> Work:
    """A transaction with one record in each partition."""
    topic, name = stage.topic(partitions), stage.name()
    stage.ask_until_accepted("FindCoordinator", 1, Key=name, KeyType=1)
    producer = stage.ask_until_accepted("InitProducerId", 5, TransactionalId=name, TransactionTimeoutMs=120_000)

    def commit() -> None:
        nonlocal producer
        producer_id, epoch = producer["ProducerId"], producer["ProducerEpoch"]
        batch = wire.record_batch([(None, b"v" * 100)], producer_id, epoch, 0, transactional=True)
        own = {"ProducerId": producer_id, "ProducerEpoch": epoch}
        data = [{"Name": topic, "PartitionData": [{"Index": p, "Records": batch} for p in range(partitions)]}]
        stage.ask_until_accepted("Produce", 12, TransactionalId=name, Acks=-1, TimeoutMs=120_000, TopicData=data)
        producer = stage.ask_until_accepted("EndTxn", 5, TransactionalId=name, Committed=True, **own)

    return Work(commit, partitions)


def filled_topic(stage: Stage, partitions: int) -> str:
    topic = stage.topic(partitions)
    producer_id, epoch = stage.node.producer_id()
    produce(topic, wire.record_batch([(None, b"v" * 100)], producer_id, epoch, 0), partitions)(stage.connection)
    return topic


def offsets_for_time(stage: Stage, partitions: int) -> Work:
    """ListOffsets with a timestamp."""
    asked = [{"PartitionIndex": index, "Timestamp": YESTERDAY_MS} for index in range(partitions)]
    topics = [{"Name": filled_topic(stage, partitions), "Partitions": asked}]
    request = Request("ListOffsets", 7, ReplicaId=-1, Topics=topics)
    return Work(lambda: request(stage.connection), partitions)


def producers(stage: Stage, partitions: int) -> Work:
    topics = [{"Name": filled_topic(stage, partitions), "PartitionIndexes": range(partitions)}]
    request = Request("DescribeProducers", 0, Topics=topics)
    return Work(lambda: request(stage.connection), partitions)


def log_dirs(stage: Stage, partitions: int) -> Work:
    topics = [{"Topic": filled_topic(stage, partitions), "Partitions": range(partitions)}]
    request = Request("DescribeLogDirs", 3, Topics=topics)
    return Work(lambda: request(stage.connection), partitions)


def record_deletion(stage: Stage, partitions: int) -> Work:
    """DeleteRecords up to the end of each partition."""
    topic = stage.topic(partitions)
    append = produce(topic, events(1, 1), partitions)
    asked = [{"PartitionIndex": index, "Offset": -1} for index in range(partitions)]
    request = Request("DeleteRecords", 2, Topics=[{"Name": topic, "Partitions": asked}], TimeoutMs=120_000)
    return Work(lambda: request(stage.connection), partitions, lambda: append(stage.connection))
