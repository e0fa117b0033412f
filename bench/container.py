#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""How large is the container image, and how long from its command to a node that serves? Ours alone; as root."""

import statistics
import sys
import tempfile
import unittest
from datetime import datetime, timezone

from figures import rounds
from lib import containers
from results import report

MEGABYTES_AIM, MILLISECONDS_AIM = 40, 100


def milliseconds_to_ready(container: containers.Container) -> float:
    """By the container's own clock: making namespaces is an engine's time, the same for every image."""
    container.start("bash", "-c", "echo $EPOCHREALTIME; exec /etc/kafka/docker/run")
    lines = container.wait_for_log("Kafka Server started").log().splitlines()
    container.shell("castellan-health ready")
    container.stop()
    stamp = next(line[1 : line.index("]")] for line in lines if "Kafka Server started" in line)
    return 1000 * (datetime.fromisoformat(stamp).replace(tzinfo=timezone.utc).timestamp() - float(lines[0]))


def measure(image: containers.Image) -> list[tuple[str, float, int]]:
    first, again = [], []
    for _ in range(rounds(9)):
        with containers.Network(image, ["kafka"]) as network:
            first.append(milliseconds_to_ready(network["kafka"]))
            again.append(milliseconds_to_ready(network["kafka"]))
    return [
        ("archive, MB", image.path.stat().st_size / 1e6, MEGABYTES_AIM),
        ("unpacked, MB", sum(path.lstat().st_size for path in image.root.rglob("*")) / 1e6, MEGABYTES_AIM),
        ("first start with formatting, ms", statistics.median(first), MILLISECONDS_AIM),
        ("second start, ms", statistics.median(again), MILLISECONDS_AIM),
    ]


try:
    containers.need_containers()
except unittest.SkipTest as reason:
    sys.exit(f"the container image is not measured: {reason}")
with tempfile.TemporaryDirectory() as folder:
    figures = measure(containers.Image(containers.build("image", folder), folder))
print("\nthe container image")
met = [report(question, value, "", aim) for question, value, aim in figures]
sys.exit(0 if all(met) else 1)
