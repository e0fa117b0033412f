# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""python3 -m soak: runs one cluster after another under random failures. `make soak` calls it."""

import argparse
import random
import sys
import time
import traceback
import unittest
from collections import Counter

from soak import faults
from soak.conditions import Conditions
from soak.run import Run


def arguments():
    parser = argparse.ArgumentParser(prog="python3 -m soak", description=__doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(10**8), help="of the first cluster; then +1")
    parser.add_argument("--minutes", type=float, default=20, help="no round begins later (default: 20)")
    parser.add_argument("--rounds", type=int, default=15, help="for each cluster (default: 15)")
    parser.add_argument("--kafka", type=int, choices=range(4), help="Apache Kafka nodes (default: 1 in each 4th seed)")
    parser.add_argument("--tiered", action="store_true", help="tiered topics in each seed (default: in each 4th)")
    parser.add_argument("--round-trip-ms", type=float, default=0, help="between the nodes (default: 0)")
    parser.add_argument("--quotas", action="store_true", help="a byte rate that throttles the producers")
    parser.add_argument("--reauthenticate", action="store_true", help="the producers' SASL sessions last 3 s")
    parser.add_argument("--memory-mb", type=int, help="a cgroup's limit for each node")
    parser.add_argument("--slow-clients", action="store_true", help="clients stall, and the only fault pauses node 3")
    parser.add_argument("--in-flight", type=int, choices=range(1, 6), help="default: 5, or 1 beside Apache Kafka")
    parser.add_argument("--faults", nargs="+", choices=faults.KINDS, default=list(faults.KINDS), metavar="FAULT")
    parser.add_argument("--file-system", choices=["ext4", "xfs"], default="ext4")
    parser.add_argument("--keep-going", action="store_true", help="continue with the next seed after a failure")
    options = parser.parse_args()
    if options.tiered and options.kafka:
        parser.error("--tiered needs --kafka 0, because Apache Kafka has no back end without a plug-in")
    if options.faults == ["outage"] and not options.tiered:
        parser.error("the fault outage needs --tiered")
    if options.faults == ["restore"] and options.tiered:
        parser.error("the fault restore does not run with --tiered")
    return options


def main():
    options = arguments()
    begun = time.monotonic()
    deadline = begun + options.minutes * 60
    clusters = failures = rounds = power_failures = records = mixed_seconds = offloaded = 0
    conditions = Conditions(
        options.round_trip_ms,
        options.quotas,
        options.reauthenticate,
        options.in_flight,
        options.memory_mb,
        options.slow_clients,
    )
    effects = Counter()
    while time.monotonic() < deadline and (options.keep_going or not failures):
        seed, started = options.seed + clusters, time.monotonic()
        kafka_nodes = int(seed % 4 == 0 and not options.tiered) if options.kafka is None else options.kafka
        kinds = random.Random(seed).sample(["kafka"] * kafka_nodes + ["castellan"] * (4 - kafka_nodes), 4)
        is_tiered = options.tiered or (seed % 4 == 2 and not kafka_nodes and options.faults != ["restore"])
        run = Run(
            seed, kinds, file_system=options.file_system, verbose=True, is_tiered=is_tiered, conditions=conditions
        )
        try:
            with run:
                while run.rounds < options.rounds and time.monotonic() < deadline:
                    if options.slow_clients:
                        run.round([faults.Fault("pause", [run.cluster.nodes[2]])])
                    else:
                        run.round(faults.choose(run.random, run.cluster, options.faults))
                records += run.check()
        except Exception:
            traceback.print_exc()
            failures += 1
        clusters += 1
        rounds += run.rounds
        effects += run.cluster.effects()
        offloaded += run.offloaded_replicas
        power_failures += run.cluster.power_failures
        mixed_seconds += time.monotonic() - started if kafka_nodes else 0
    if effects:
        print("soak:", ", ".join(f"{count} {effect}" for effect, count in effects.items()))
    print(
        f"soak: {(time.monotonic() - begun) / 60:.1f} minutes ({mixed_seconds / 60:.1f} with Apache Kafka), "
        f"{clusters} clusters from seed {options.seed}, {rounds} rounds, {power_failures} power failures, "
        f"{records} delivered records, {offloaded} replicas with a remote prefix, {failures} failed"
    )
    return 1 if failures else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except unittest.SkipTest as reason:
        sys.exit(f"soak: {reason}")
