#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What does a keyed record cost? Three nodes, three replicas, acks=all, small batches and constant commits.

bench/keyed.py [ROW...]                                 latency against rate. The default is all rows.
bench/keyed.py counts [ROW...] [instructions] [calls]   counts per record. The default is the row keyed.

The rows are plain, keyed, jbod, synced and wide. BENCH_SECONDS sets the time per rate. BENCH_RATES=1000,5000 measures
only those rates. BENCH_STEPS sets the steps of counts.
"""

import sys

from keyed_counts import COUNTERS, count
from keyed_rates import measure_rates
from keyed_rows import ROWS, LoadError


def main(words: list[str]) -> int:
    known = {*ROWS, *(("counts", *COUNTERS) if "counts" in words else ())}
    if unknown := [word for word in words if word not in known]:
        sys.exit(f"There is no row or part '{unknown[0]}'.\n\n{__doc__}")
    rows = [row for name, row in ROWS.items() if name in words]
    if "counts" not in words:
        return int(not measure_rates(rows or list(ROWS.values())))
    try:
        count(rows or [ROWS["keyed"]], [name for name in COUNTERS if name in words] or list(COUNTERS))
    except LoadError as error:
        sys.exit(str(error))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
