#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""How much does a new replica of a tiered 2 GiB partition copy? Castellan only, with the file system back end."""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import figures  # noqa: F401 (sets the module path)
from lib import tiered, wire
from lib.cluster import Cluster, Member
from lib.node import wait_until
from lib.paths import castellan_binary
from lib.watching import metrics, watched
from many_partitions import Targets
from results import report

MIB = 1 << 20
BATCH = wire.record_batch([(None, os.urandom(1000)) for _ in range(512)])
BATCHES = 2048 * MIB // len(BATCH)
SEGMENT_BYTES = 100 * MIB
COPIED = "kafka_server_brokertopicmetrics_replicationbytesin_total"


def fill(leader: Member, bucket: Path, local_segments: int) -> int:
    """Returns the bytes that are not uploaded, once all sealed segments are, and the leader has so many left."""
    configs = {"remote.storage.enable": "true", "segment.bytes": str(SEGMENT_BYTES)}
    configs["local.retention.bytes"] = str(1 + (local_segments - 1) * SEGMENT_BYTES)
    with leader.connect(timeout=60) as connection:
        assert connection.create_topic("t", configs=configs, replicas=[[leader.node_id]]) == 0
    for _ in range(BATCHES):
        leader.produce("t", 0, BATCH)
    sealed, active = divmod(BATCHES, SEGMENT_BYTES // len(BATCH))
    wait_until(lambda: len(list(bucket.rglob("*.rsm-manifest"))) == sealed, 300, leader.log_tail)
    wait_until(lambda: len(tiered.local_segments(leader, "t")) == local_segments, 120, leader.log_tail)
    return active * len(BATCH)


def measure(targets: Targets, name: str, local_segments: int) -> None:
    with tempfile.TemporaryDirectory(prefix="castellan-bucket-") as bucket:
        settings = tiered.folder_settings(Path(bucket)) | {"min.insync.replicas": 1}
        settings["follower.fetch.last.tiered.offset.enable"] = str(local_segments > 1).lower()
        with Cluster(["castellan"] * 2, settings, start=False) as cluster:
            leader, follower = cluster.nodes
            for node in cluster.nodes:
                watched(node).format()
                node.start(wait=False)
            for node in cluster.nodes:
                node.wait_ready()
            pending = fill(leader, Path(bucket), local_segments)
            began = time.monotonic()
            command = ["balance", "replication-factor", "--topics", "t", "--to", "2"]
            subprocess.run(
                [castellan_binary(), *command, "--bootstrap-server", cluster.bootstrap], check=True, capture_output=True
            )
            cluster.wait_in_sync("t")
            copied = metrics(follower)[COPIED]
            seconds = time.monotonic() - began
            report(f"{name}: copied", copied / MIB, "MiB")
            report("until the replica is in the ISR", seconds, "s")
            targets.at_most("times the bytes that are not uploaded", copied / pending, 1.01)


def main() -> int:
    targets = Targets()
    print("\nA new replica of a tiered partition of 2 GiB")
    measure(targets, "the leader has deleted its uploaded segments", local_segments=1)
    measure(targets, "the leader has half of them, with KIP-1023", local_segments=11)
    return int(targets.missed)


if __name__ == "__main__":
    sys.exit(main())
