#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Runs the keyed workloads on the instrumented program CASTELLAN_BIN, for cmake/profiled.cmake."""

import sys

from keyed_rows import ROWS, cluster_for, create_topic, prepared_load

RATES = (1000, 10_000)  # The first gives batches of one record, and the second several partitions in a request.

for row in (ROWS["plain"], ROWS["keyed"], ROWS["jbod"]):
    with cluster_for(row, "castellan", {}) as cluster:
        create_topic(cluster, row, "training")
        for rate in RATES:
            with prepared_load(cluster, row, "training", "rate", rate=rate, seconds=3, warm_up_seconds=0) as load:
                load.run()
        # A process writes its profile only when it exits normally.
        for node in cluster.nodes:
            if code := node.stop():
                sys.exit(f"The instrumented node has exited with {code}:\n{node.log_tail()}")
