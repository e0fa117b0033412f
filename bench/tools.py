#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""How many MB do the tools move per second of their own CPU, and how soon have they started?

Both kinds of tool work on one node of ours. A process's whole CPU time counts, with its start; BENCH_MB sets how much
it moves, in records of 100 bytes.
"""

import os
import resource
import statistics
import subprocess
import sys
import time
from pathlib import Path

from figures import KINDS, Figures, Node, rounds
from lib import kafka_tools, maven

MEGABYTES = int(os.environ.get("BENCH_MB", "500"))
RECORDS = MEGABYTES * 10_000
PROGRAM = os.environ["CASTELLAN_BIN"]
START_MS_MAX = 20


def children_cpu() -> float:
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def measure(kind: str, line: str, node: Node, source: Path) -> str:
    """Adds the tool's figure; what it has said on standard error."""
    tool, *words = [*line.split(), "--bootstrap-server", node.bootstrap]
    main = kafka_tools.MAIN_CLASSES[f"kafka-{tool}"]
    ours = [str(word) for word in (PROGRAM, tool, *words)]
    command = ours if kind == "castellan" else maven.java(main, *words, heap="512m", quick=False)
    before = children_cpu()
    with source.open() as lines:
        done = subprocess.run(
            command, stdin=lines, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=900, check=True
        )
    figures.add(tool, kind, MEGABYTES / (children_cpu() - before))
    return done.stderr.decode()


def turn(kind: str, topic: str, node: Node, source: Path) -> None:
    node.create_topic(topic)
    measure(kind, f"console-producer --topic {topic} --request-timeout-ms 30000", node, source)
    said = measure(kind, f"console-consumer --topic {topic} --from-beginning --max-messages {RECORDS}", node, source)
    assert f"a total of {RECORDS} messages" in said, said
    measure(
        kind,
        f"producer-perf-test --topic {topic} --num-records {RECORDS} --record-size 100 --throughput -1",
        node,
        source,
    )
    with node.connect() as connection:
        assert connection.list_offset(topic, 0) == (0, 2 * RECORDS), f"{kind} has not written each record once"
        connection.delete_topic(topic)


def start_ms(script: str) -> float:
    """From before the process is made until it has printed its help and ended."""
    began = time.perf_counter()
    subprocess.run([script, "--help"], executable=PROGRAM, capture_output=True, check=False)
    return 1000 * (time.perf_counter() - began)


figures = Figures("the tools, per second of their own CPU")
with Node("castellan", {"log.segment.delete.delay.ms": "0"}) as server:
    text = server.folder / "lines"
    with text.open("w") as file:
        file.writelines(f"{number:0100}\n" for number in range(RECORDS))
    for number in range(rounds(3)):
        for each in KINDS:
            turn(each, f"{each}-{number}", server, text)
scripts = subprocess.check_output([PROGRAM, "script-names"], text=True).split()
slowest, name = max(
    (statistics.median(start_ms(script) for _ in range(9)), script) for script in scripts if "-server-" not in script
)
print(f"\nslowest start: {name} {slowest:.1f} ms (aim {START_MS_MAX}: {'met' if slowest < START_MS_MAX else 'MISSED'})")
aims = {"console-producer": 3, "console-consumer": 3, "producer-perf-test": 1}
figures.report(dict.fromkeys(aims, "MB"), dict.fromkeys(aims, "more"), aims)
sys.exit(slowest >= START_MS_MAX)
