# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What the benchmarks share: a node of each kind side by side, rounds that take turns, ratios of medians.

Both kinds run on the same machine in the same minutes, and a round measures first one and then the other, so that what
disturbs the machine disturbs both. Apache Kafka runs as its own script runs it (1 GiB heap, G1) and warm_up.py warms it first.
BENCH_KINDS=kafka measures one kind alone; BENCH_ROUNDS sets the rounds. BENCH_BASELINE=PROGRAM compares with another
build of Castellan instead of Apache Kafka; the aim is then to lose no more than 10 %.
"""
import atexit
import json
import os
import statistics
import subprocess
import sys
from pathlib import Path

from results import VARIANT, add_row
from warm_up import compilers

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "test"))
from lib.cluster import Cluster  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402, F401

OTHER = "baseline" if "BENCH_BASELINE" in os.environ else "kafka"
KINDS = tuple(os.environ.get("BENCH_KINDS", f"{OTHER},castellan").split(","))
PRESET = os.environ.get("BENCH_PRESET", "release")
os.environ.setdefault("CASTELLAN_BIN", str(ROOT / "build" / PRESET / "castellan"))
DEBIAN_PYTHON = Path("/usr/bin/python3")  # python3-matplotlib installs for this one


def rounds(default):
    return int(os.environ.get("BENCH_ROUNDS", default))


def plot(name, *panels):
    """Draws build/bench/NAME.json, or only those panels. Returns whether that has worked.

    A comparison of two builds has a picture of its own, so that tables.py does not publish it."""
    folder = ROOT / "build" / "bench"
    picture = folder / f"{'-'.join([name, *['panel'] * bool(panels), *['baseline'] * (OTHER == 'baseline'), *VARIANT])}.svg"
    python = DEBIAN_PYTHON if DEBIAN_PYTHON.exists() else sys.executable
    if subprocess.run([python, ROOT / "bench" / f"{name}_plot.py", folder / f"{name}.json", picture, *panels]).returncode:
        return False
    print(f"The plot is {picture}", flush=True)
    return True


def is_sustained(kind, achieved, offered):
    """Returns whether the latency of that run may be compared. Behind its rate, it would only measure a backlog."""
    if achieved < 0.95 * offered:
        print(f"  {kind} has reached only {achieved:.0f} of {offered} per second, so its latency does not count", flush=True)
    return achieved >= 0.95 * offered


def nodes(**properties):
    """{kind: a running node}"""
    return {kind: Node(kind=kind, full_speed=True, properties={k.replace("_", "."): str(v) for k, v in properties.items()}) for kind in KINDS}


def cluster_of(kind, properties=None):
    """Three nodes that are controllers and brokers, ready."""
    cluster = Cluster([kind] * 3, properties, start=False)
    for node in cluster.nodes:
        node.full_speed = True
        node.format()
        node.start(wait=False)
    for node in cluster.nodes:
        node.wait_ready()
    return cluster


def load(verb, node, topic, **options):
    """One run of bench_load; its figures, and what it cost the server as requests per CPU second."""
    program = ROOT / "build" / PRESET / "bench_load"
    words = [word for key, value in options.items() for word in (f"--{key}", str(value))]
    before = node.cpu_seconds()
    run = subprocess.run([program, verb, "--port", str(node.port), "--topic", topic, *words], capture_output=True, text=True, timeout=600)
    if run.returncode:
        sys.exit(f"bench_load against {node.kind}: {run.stderr}{node.log_tail(10)}")
    figures = json.loads(run.stdout)
    figures["per_cpu_second"] = figures["requests"] / max(node.cpu_seconds() - before, 0.01)
    return figures


class Echo:
    """Stands beside the nodes as what no server can do better: it waits, receives and sends."""
    kind = "limit"

    def __init__(self):
        self.process = subprocess.Popen([ROOT / "build" / PRESET / "bench_echo"], stdout=subprocess.PIPE, text=True)
        atexit.register(self.process.kill)
        self.port = int(self.process.stdout.readline())

    cpu_seconds = Node.cpu_seconds

    def log_tail(self, _):
        return ""


class Figures:
    """Collects values by question and kind; prints each question with its medians and their ratio."""

    def __init__(self, title):
        self.title, self.values, self.order = title, {}, []

    def add(self, question, kind, value):
        if question not in self.order:
            self.order.append(question)
        self.values.setdefault((question, kind), []).append(value)

    def median(self, question, kind):
        return statistics.median(self.values[question, kind])

    def report(self, units, better, aims=None, baseline_aims=None):
        """Ends the program with exit code 1 when an aim is missed.

        better: question -> "more" or "less". aims: question -> the ratio that we want at least (how many times better)."""
        aims, result, missed = aims or {}, [], 0
        if OTHER == "baseline":
            aims = dict.fromkeys(aims, 0.9) | (baseline_aims or {})
        print(f"\n{self.title}")
        width = max([44, *map(len, self.order)])
        for question in self.order:
            medians = {kind: self.median(question, kind) for kind in KINDS if (question, kind) in self.values}
            line = f"  {question:{width}}" + "".join(f" {kind} {medians[kind]:10.3f}" for kind in medians) + f" {units[question]:9}"
            entry = {"question": question, "unit": units[question], **{kind: self.values[question, kind] for kind in medians}}
            if len(medians) == 2:
                ours, theirs = medians["castellan"], medians[OTHER]
                ratio = (ours / theirs if better[question] == "more" else theirs / ours) if ours and theirs else float("inf")
                entry["times_better"] = ratio
                line += f" {ratio:8.2f} times better"
                if question in aims:
                    missed += ratio < aims[question]
                    line += f" (aim {aims[question]}: {'met' if ratio >= aims[question] else 'MISSED'})"
            print(line, flush=True)
            if (question, Echo.kind) in self.values:
                entry[Echo.kind] = self.values[question, Echo.kind]
                print(f"  {'':{width}} the machine's limit {self.median(question, Echo.kind):10.3f}", flush=True)
            result.append(entry)
            add_row(question, units[question], medians)
        if "castellan" in KINDS and len(KINDS) == 2:  # An aim is missed too if Castellan has not sustained its rate.
            missed += sum(question in units and (question, "castellan") not in self.values for question in aims)
        compilers.report()
        out = ROOT / "build" / "bench"
        out.mkdir(parents=True, exist_ok=True)
        (out / f"{Path(sys.argv[0]).stem}.json").write_text(json.dumps(result, indent=1))
        if missed:
            sys.exit(1)
