#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A lossy downgrade of a million partitions, from 4.4-IV2 to 3.3-IV3: does the controller fence any broker meanwhile?

Three controllers start from the same snapshot. Its 100 brokers are simulated: each sends a heartbeat every two seconds,
and its session has the default timeout. BENCH_PARTITIONS sets the number of partitions. Apache Kafka has no such
downgrade, so there is nothing to compare with. The exit code is 1 when a broker was fenced.
"""

import os
import subprocess
import sys
import time
from contextlib import ExitStack

from large_quorum import count_in_logs, start_brokers, start_controllers, wait_for_heartbeats
from lib.node import wait_until
from lib.paths import castellan_binary
from results import report

PARTITIONS = int(os.environ.get("BENCH_PARTITIONS", "1000000"))
BROKERS = 100


def main() -> int:
    with ExitStack() as stack:
        controllers = start_controllers(stack, PARTITIONS, BROKERS)
        brokers = start_brokers(stack, controllers, BROKERS, interval=2.0)
        fenced_before = count_in_logs(controllers, "is fenced")
        elections_before = count_in_logs(controllers, "is active in epoch")
        cpu_before = [each.cpu_seconds() for each in controllers]
        for broker in brokers:
            broker.longest_wait = 0

        addresses = ",".join(f"127.0.0.1:{each.controller_port}" for each in controllers)
        command = ["features", "--bootstrap-controller", addresses, "downgrade", "--feature", "metadata.version=7"]
        begun = time.monotonic()
        subprocess.run([castellan_binary(), *command, "--unsafe"], check=True, timeout=300)
        committed = time.monotonic() - begun
        wait_until(lambda: count_in_logs(controllers, "the downgrade is complete") == 3, 300, "all have a snapshot")
        complete = time.monotonic() - begun
        wait_for_heartbeats(brokers)

        fenced = count_in_logs(controllers, "is fenced") - fenced_before
        cpu = max(each.cpu_seconds() - before for each, before in zip(controllers, cpu_before, strict=True))
        print(f"\na lossy downgrade of {PARTITIONS} partitions")
        report("until it is committed", committed, "s")
        report("until it is complete on all controllers", complete, "s")
        report("CPU of the busiest controller", cpu, "s")
        report("peak of resident memory", max(each.resident_peak_kib() for each in controllers) / 1024, "MiB")
        report("longest wait for a heartbeat", max(broker.longest_wait for broker in brokers), "s")
        report("elections", count_in_logs(controllers, "is active in") - elections_before, "")
        return 0 if report("brokers fenced", fenced, "", 0) else 1


if __name__ == "__main__":
    sys.exit(main())
