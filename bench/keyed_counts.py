# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The part `counts` of keyed.py: the instructions, system calls and context switches of three servers, per record.

The load is the steps of bench_keyed, so each build gets the same requests from the clients. One cluster runs under
callgrind. A second one runs natively under perf, because callgrind and strace change the servers' batching.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from figures import KINDS
from keyed_rows import RESULTS, Row, cluster_for, create_topic, prepared_load
from lib.cluster import Cluster
from lib.node import Node

STEPS = int(os.environ.get("BENCH_STEPS", "50"))
TOPIC = "counted"
PROFILES = RESULTS / "keyed-callgrind"
HOUR_MS = "3600000"
# Work that depends on elapsed time would count more under callgrind, and a timeout would start an election.
PROPERTIES = {
    "castellan.reactors": "1",
    "metadata.max.idle.interval.ms": "0",
    "log.flush.offset.checkpoint.interval.ms": HOUR_MS,
    "replica.high.watermark.checkpoint.interval.ms": HOUR_MS,
    "broker.session.timeout.ms": "120000",
    "controller.quorum.fetch.timeout.ms": "20000",
    "controller.quorum.request.timeout.ms": "20000",
    "offsets.commit.timeout.ms": "60000",
}
REQUESTS = ("batches", "produce_requests", "fetch_requests", "commit_requests")
LEAST_SHOWN = 0.005  # system calls per record


def vgdb_prefix(node: Node) -> str:
    return f"--vgdb-prefix={node.folder}/vgdb"


def under_callgrind(node: Node) -> list[str]:
    return ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--callgrind-out-file=profile", vgdb_prefix(node)]


def tell_callgrind(cluster: Cluster, *words: str) -> None:
    for node in cluster.nodes:
        command = ["vgdb", vgdb_prefix(node), f"--pid={node.process.pid}", "--max-invoke-ms=10", *words]
        run = subprocess.run(command, capture_output=True, text=True, timeout=120)
        if run.returncode:
            sys.exit(f"{' '.join(command)} failed: {run.stderr.strip()}\n{node.log_tail(10)}")


def count_instructions(row: Row, kind: str) -> dict[str, float]:
    """Keeps the profile of each node."""
    PROFILES.mkdir(parents=True, exist_ok=True)
    total = 0
    with cluster_for(row, kind, PROPERTIES, under_callgrind) as cluster:
        create_topic(cluster, row, TOPIC)
        with prepared_load(cluster, row, TOPIC, "steps", steps=STEPS) as load:
            tell_callgrind(cluster, "instrumentation", "on")
            result = load.run()
            tell_callgrind(cluster, "dump")
        for node in cluster.nodes:
            profile = PROFILES / f"{row.name}-{kind}-{node.node_id}.out"
            shutil.move(node.folder / "profile.1", profile)
            total += int(re.findall(r"^totals: (\d+)", profile.read_text(), re.MULTILINE)[0])
    return {name: count / result["records"] for name, count in {**pick_requests(result), "instructions": total}.items()}


def pick_requests(result: dict[str, Any]) -> dict[str, int]:
    return {name.replace("_", " "): result[name] for name in REQUESTS}


def system_call_names() -> dict[str, str]:
    """By number, from the headers of this machine."""
    command = ["c++", "-dM", "-E", "-x", "c++", "-include", "sys/syscall.h", os.devnull]
    macros = re.findall(r"^#define __NR(?:3264)?_(\w+) (\d+)$", subprocess.check_output(command, text=True), re.M)
    return {number: name for name, number in macros}


@contextlib.contextmanager
def traced_system_calls(cluster: Cluster) -> Iterator[Counter[str]]:
    """The counter has the calls by name when the block has ended. One tracepoint sees them all."""
    calls: Counter[str] = Counter()
    with tempfile.TemporaryDirectory(prefix="castellan-perf-") as folder:
        data = f"{folder}/perf.data"
        pids = ",".join(str(node.process.pid) for node in cluster.nodes)
        command = ["perf", "record", "--event=raw_syscalls:sys_enter", f"--pid={pids}", f"--output={data}"]
        command += ["--mmap-pages=16M", "--no-buildid", "--no-bpf-event", "--delay=-1", "--control=fd:0,1"]
        pipe = subprocess.PIPE
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, text=True) as perf:
            assert perf.stdin and perf.stdout and perf.stderr
            try:
                with contextlib.suppress(BrokenPipeError):
                    os.write(perf.stdin.fileno(), b"enable\n")
                if not perf.stdout.readline():
                    sys.exit(f"perf cannot trace system calls. Run this as root.\n{perf.stderr.read()}")
                yield calls
                perf.send_signal(signal.SIGINT)
                perf.wait(120)  # The end of its input would make it fail, so that stays open.
                messages = perf.stderr.read()
            finally:
                perf.kill()
        if "lost" in messages.lower():
            sys.exit(f"perf lost events in {STEPS} steps. Lower BENCH_STEPS.\n{messages}")
        trace = subprocess.check_output(["perf", "script", f"--input={data}", "--fields=trace:trace"], text=True)
    names = system_call_names()
    calls.update(names.get(number, f"number {number}") for number in re.findall(r"NR (\d+)", trace))


def context_switches(cluster: Cluster) -> Counter[tuple[str, str]]:
    """By thread id, and "voluntary" or "nonvoluntary"."""
    found: Counter[tuple[str, str]] = Counter()
    for node in cluster.nodes:
        for task in Path(f"/proc/{node.process.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                for cause, count in re.findall(r"(\w+)_ctxt_switches:\s+(\d+)", (task / "status").read_text()):
                    found[task.name, cause] = int(count)
    return found


def count_system_calls(row: Row, kind: str) -> dict[str, float]:
    with cluster_for(row, kind, PROPERTIES) as cluster:
        create_topic(cluster, row, TOPIC)
        with prepared_load(cluster, row, TOPIC, "steps", steps=STEPS) as load, traced_system_calls(cluster) as calls:
            before = context_switches(cluster)
            result = load.run()
            switches = context_switches(cluster) - before
    counts = pick_requests(result)
    for cause, name in (("voluntary", "context switches, voluntary"), ("nonvoluntary", "context switches, preempted")):
        counts[name] = sum(count for key, count in switches.items() if key[1] == cause)
    counts["system calls"] = calls.total()
    counts.update({f"system calls: {name}": count for name, count in calls.most_common()})
    return {name: count / result["records"] for name, count in counts.items()}


def print_counts(row: Row, counts: dict[str, dict[str, float]]) -> None:
    print(f"\n{row.name}: {row.title}. Per record, all three servers, {STEPS} steps")
    print(f"  {'':36}" + "".join(f"{kind:>12}" for kind in counts) + (f"{'ratio':>8}" if len(counts) == 2 else ""))
    for name in dict.fromkeys(name for values in counts.values() for name in values):
        values = [of_kind.get(name, 0) for of_kind in counts.values()]
        if max(values) < LEAST_SHOWN:
            continue
        line = f"  {name:36}" + "".join(f"{value:12,.{0 if value > 1000 else 3}f}" for value in values)
        print(line + (f"{values[1] / values[0]:8.2f}" if len(values) == 2 and values[0] else ""), flush=True)


COUNTERS = {"instructions": count_instructions, "calls": count_system_calls}


def count(rows: Sequence[Row], counters: Sequence[str]) -> None:
    """`counters` has keys of COUNTERS."""
    kinds = [kind for kind in KINDS if kind != "kafka"]
    if not kinds:
        sys.exit(f"BENCH_KINDS is '{','.join(KINDS)}', and counts needs a build of Castellan. Add castellan")
    for program, counter in (("valgrind", "instructions"), ("perf", "calls")):
        if counter in counters and not shutil.which(program):
            sys.exit(f"{program} is missing. Run scripts/setup bench")
    results = {}
    for row in rows:
        results[row.name] = {
            kind: {name: value for counter in counters for name, value in COUNTERS[counter](row, kind).items()}
            for kind in kinds
        }
        print_counts(row, results[row.name])
    RESULTS.mkdir(parents=True, exist_ok=True)
    (RESULTS / "keyed-counts.json").write_text(json.dumps(results, indent=1))
    if "instructions" in counters:
        print(f"\nThe callgrind profiles are in {PROFILES}")
