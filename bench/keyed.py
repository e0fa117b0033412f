#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What does a keyed record cost? Three nodes, three replicas, acks=all, small batches and constant commits.

bench/keyed.py counts [ROW...] [instructions] [calls]
"""

import sys

import keyed_counts
from keyed_rows import ROWS, LoadError


def main(words: list[str]) -> int:
    rows = [ROWS[word] for word in words if word in ROWS]
    counters = [word for word in words if word in keyed_counts.COUNTERS]
    try:
        keyed_counts.count(rows or [ROWS["keyed"]], counters or list(keyed_counts.COUNTERS))
    except LoadError as error:
        sys.exit(str(error))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
