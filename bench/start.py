#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""How long from the process's start to an answer of Metadata that names the node, on an empty directory and on a used one?
How long from no files at all to a group's first consumed record?"""
import time

from figures import KINDS, Figures, Node, rounds, wait_until
from lib import wire
from lib.dev import Dev, read_in_group
from lib.node import produce_by

FIRST_RECORD = "no files to a group's first record"


def consume_first_record(connection):
    """The same client for both kinds. It retries after 2 ms, where a client library would wait for 100 ms or more."""
    wait_until(lambda: connection.create_topic("first") == 0, 60, "the topic is created", interval=0.002)
    produce_by(connection, "first", 0, wire.record_batch([(b"k", b"v")]))
    wait_until(lambda: read_in_group(connection, "readers", "first"), 60, "the group has a record", interval=0.002)


def seconds_to_first_record(kind):
    """Includes formatting. Both kinds have the 50 partitions of __consumer_offsets and no initial rebalance delay."""
    start = time.monotonic()
    if kind == "castellan":
        with Dev() as dev:
            dev.wait_ready()
            with dev.connect() as connection:
                consume_first_record(connection)
                return time.monotonic() - start
    with Node(kind=kind, full_speed=True, properties={"offsets.topic.num.partitions": "50"}) as node, node.connect(60) as connection:
        consume_first_record(connection)
        return time.monotonic() - start


figures = Figures("start to ready")
for _ in range(rounds(5)):
    for kind in KINDS:
        figures.add(FIRST_RECORD, kind, seconds_to_first_record(kind))
        with Node(kind=kind, full_speed=True) as node:
            figures.add("first start", kind, node.seconds_to_ready)
            for topic in range(20):
                node.create_topic(f"t{topic}", 5)
            node.restart()
            figures.add("start after a clean stop, 100 partitions", kind, node.seconds_to_ready)
            node.kill()
            node.start()
            figures.add("start after kill -9, 100 partitions", kind, node.seconds_to_ready)
figures.report(dict.fromkeys(figures.order, "s"), dict.fromkeys(figures.order, "less"), {"first start": 30, FIRST_RECORD: 50})
