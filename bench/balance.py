#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What does a plan of `castellan balance` cost? 99 brokers in three racks become 111. The time includes reading the
model and printing the plan."""

import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

from many_partitions import Targets

PARTITIONS = 1_000_000
OLD_BROKERS, NEW_BROKERS, RACKS = 99, 12, 3


def write_model(path: Path, partitions: int) -> None:
    """It holds one partition at a time, because the tool's peak of memory would include this process's."""
    chance = random.Random(1)
    brokers = [{"id": number, "rack": str(number % RACKS)} for number in range(OLD_BROKERS + NEW_BROKERS)]
    with path.open("w") as file:
        file.write(f'{{"brokers": {json.dumps(brokers)}, "partitions": [')
        for number in range(partitions):
            replicas = [RACKS * chance.randrange(OLD_BROKERS // RACKS) + (number + at) % RACKS for at in range(RACKS)]
            size = int(1e8 * chance.lognormvariate(0, 1))
            entry = {"topic": f"t{number // 50}", "partition": number % 50, "replicas": replicas, "isr": replicas}
            file.write("," * (number > 0) + json.dumps({**entry, "bytes": size}))
        file.write("]}")


def measure(partitions: int) -> tuple[float, float]:
    """CPU seconds and MiB."""
    with tempfile.TemporaryDirectory() as folder:
        model = Path(folder) / "model.json"
        write_model(model, partitions)
        command = [os.environ["CASTELLAN_BIN"], "balance", "rebalance", "--json", "--from", str(model)]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as tool:
            _, status, usage = os.wait4(tool.pid, 0)
    if status:
        sys.exit(f"the tool has ended with status {status}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def main() -> int:
    print(f"\nA plan for {PARTITIONS} partitions", flush=True)
    (tenth, _), (seconds, memory) = measure(PARTITIONS // 10), measure(PARTITIONS)
    targets = Targets()
    targets.at_most("CPU seconds", seconds, 5)
    targets.at_most("times those of a tenth", seconds / tenth, 15)
    targets.at_most("peak of memory, MiB", memory, 1024)
    return int(targets.missed)


if __name__ == "__main__":
    sys.exit(main())
