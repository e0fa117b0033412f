#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The metadata shell on a cluster with a million partitions: CPU time to the first output, and the delay of `watch`.

The delay counts from the sending of the request, so it includes the commit. BENCH_PARTITIONS sets the size.
"""

import resource
import select
import shutil
import statistics
import subprocess
import sys
import time

from figures import rounds
from lib import wire
from lib.paths import castellan_binary
from million import PARTITIONS, Controller, quorum
from results import report

CPU_SECONDS_AIM = 2.0
WATCH_MILLISECONDS_AIM = 100.0
CHANGES = 50


def cpu_seconds_to_show_a_partition(*source: str) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    command = [str(castellan_binary()), "metadata-shell", *source, "cat", "/image/topics/byName/topic-0/0"]
    shown = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    assert shown.startswith("PartitionRegistration("), shown
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def watch_delays_ms(controller: Controller, live: list[str]) -> list[float]:
    """Each change deletes a topic."""
    command = [str(castellan_binary()), "metadata-shell", *live, "watch", "/image/topics"]
    with (
        subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0) as watch,
        wire.Connection(controller.controller_port) as connection,
    ):

        def read_until(text: str) -> None:
            seen = b""
            while text.encode() not in seen:
                assert watch.stdout is not None
                piece = watch.stdout.read(1 << 20) if select.select([watch.stdout], [], [], 60)[0] else b""
                assert piece, f"watch does not print {text}: {seen[-500:]!r}"
                seen += piece

        try:
            read_until("Watching")
            delays = []
            for number in range(CHANGES):
                sent = time.monotonic()
                assert connection.delete_topic(f"topic-{number}") == 0
                read_until(f"/topic-{number}/name: ")
                delays.append((time.monotonic() - sent) * 1000)
            return delays
        finally:
            watch.kill()


def main() -> int:
    [controller] = quorum("castellan", 1)
    with controller:
        controller.properties["metadata.log.max.snapshot.interval.ms"] = None
        snapshot = controller.data / "__cluster_metadata-0" / controller.checkpoints()[-1]
        file = ["--snapshot", str(shutil.copy(snapshot, controller.folder))]
        live = ["--controllers", controller.voter]
        controller.start()
        controller.write(1, 300)
        from_file = statistics.median(cpu_seconds_to_show_a_partition(*file) for _ in range(rounds(3)))
        from_cluster = statistics.median(cpu_seconds_to_show_a_partition(*live) for _ in range(rounds(3)))
        delays = watch_delays_ms(controller, live)
    figures = [
        ("a command on a snapshot file, CPU", from_file, CPU_SECONDS_AIM, "s"),
        ("a command on the running cluster, CPU", from_cluster, CPU_SECONDS_AIM, "s"),
        ("a request to its line in watch, median", statistics.median(delays), WATCH_MILLISECONDS_AIM, "ms"),
        (f"the same, longest of {CHANGES}", max(delays), WATCH_MILLISECONDS_AIM, "ms"),
    ]
    print(f"\nthe metadata shell with {PARTITIONS} partitions")
    met = [report(question, value, unit, aim) for question, value, aim, unit in figures]
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
