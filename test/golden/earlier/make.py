#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""CASTELLAN_BIN=... make.py [FOLDER]: packs a program's directories with what a client saw (README.md)."""

import json
import subprocess
import sys
import tarfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1]))
from lib import tiered, wire  # noqa: E402
from lib.contents import contents  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.offers import offered  # noqa: E402
from lib.static_quorum import static_quorum  # noqa: E402

OUTPUT = HERE.joinpath(*sys.argv[1:])
PROPERTIES = {"log.cleaner.backoff.ms": "100", "log.segment.delete.delay.ms": "100"}
GROUP = "readers"
YEAR_2100 = 4_102_444_800_000  # producers are forgotten a day after their last record


def kcat(node, *arguments, text=""):
    subprocess.run(
        ["kcat", "-b", node.bootstrap, *arguments],
        input=text,
        text=True,
        check=True,
        timeout=60,
        stdout=subprocess.DEVNULL,
    )


def fill(node):
    """What the program could keep: returns the producer whose last batch a test may send again."""
    node.create_topic("codecs", 2, retention_ms=-1, max_message_bytes=2000000)
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        text = "".join(f"{codec}-{i}:{'value ' * 20}{i}\n" for i in range(40))
        kcat(node, "-P", "-t", "codecs", "-K:", "-z", codec, text=text)
    kcat(node, "-G", GROUP, "-e", "-X", "auto.offset.reset=earliest", "codecs")
    node.create_topic("latest", 1, cleanup_policy="compact", min_cleanable_dirty_ratio=0, segment_ms=20)
    for i in range(60):
        node.produce("latest", 0, wire.record_batch([(b"key-%d" % (i % 5), b"%d " % i * 300)]))
    cleaned = node.data / "cleaner-offset-checkpoint"
    wait_until(lambda: cleaned.exists() and "latest 0" in cleaned.read_text(), 60, "the topic is compacted")
    node.create_topic("shortened")
    for i in range(20):
        node.produce("shortened", 0, wire.record_batch([(None, b"%d" % i)] * 5))
    with node.connect() as connection:
        connection.delete_records("shortened", 0, 42)
        node.create_topic("gone", 3)
        connection.delete_topic("gone")
    node.create_topic("once", message_timestamp_after_max_ms=2**63 - 1)
    producer = node.producer_id()
    for sequence in range(8):
        node.produce(
            "once",
            0,
            wire.record_batch([(None, b"%d" % sequence)], *producer, base_sequence=sequence, timestamp=YEAR_2100),
        )
    return producer


def pack(name, nodes, seen, bucket=None):
    (OUTPUT / f"{name}.json").write_text(json.dumps(seen, sort_keys=True) + "\n")
    with tarfile.open(OUTPUT / f"{name}.tar.xz", "w:xz") as archive:
        for node in nodes:
            # The reserves are mebibytes of random bytes.
            keep = lambda entry: None if entry.name.endswith(("/.lock", ".reserve")) else entry  # noqa: E731
            archive.add(node.data, f"node-{node.properties['node.id']}", filter=keep)
        if bucket:
            archive.add(bucket, "bucket")


def pack_tiered_node():
    case = tiered.TieredCase()
    case.setUp()
    try:
        with Node(properties=tiered.folder_settings(case.root)) as node:
            node.create_topic("tiered", **tiered.TOPIC)
            case.write_segments(node, "tiered", count=4, size=20)
            case.wait_offloaded(node, "tiered")
            node.stop()
            seen = {"values": [value.hex() for _, _, value in case.written], "last_timestamp": case.timestamp}
            pack("tiered", [node], seen, case.root)
    finally:
        case.doCleanups()


def main():
    OUTPUT.mkdir(exist_ok=True)
    (HERE / "offered.txt").write_text("\n".join(sorted(offered())) + "\n")
    for name in ("stopped", "killed"):
        with Node(properties=PROPERTIES) as node:
            producer = fill(node)
            seen = contents(node, [GROUP])
            node.stop() if name == "stopped" else node.kill()
            pack(name, [node], {"producer": producer, "topics": seen})
    quorum = static_quorum(properties={"metadata.log.max.record.bytes.between.snapshots": "3000"})
    with quorum:
        for number in range(60):
            quorum.create(f"topic-{number}")
        for controller in quorum.controllers:
            wait_until(
                lambda c=controller: len(list(c.metadata_log.glob("*.checkpoint"))) > 1, 60, "a snapshot is written"
            )
        for number, controller in enumerate(quorum.controllers):
            controller.stop() if number else controller.kill()
        pack("quorum", quorum.controllers, {"topics": sorted(f"topic-{number}" for number in range(60))})
    pack_tiered_node()


if __name__ == "__main__":
    main()
