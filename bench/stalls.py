# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Does large work stall the event loop? Ours alone, on a disk whose syncs take 10 ms. Each workload of
stall_workloads.py runs at its size and at a tenth of it, beside a bystander that sends a small request every 2 ms.

    bench/stalls.py [WORKLOAD...]
"""

import contextlib
import multiprocessing
import multiprocessing.connection
import resource
import sys
import tempfile
import time
from pathlib import Path

import figures  # noqa: F401 (sets the module path and the program)
from lib import wire
from lib.node import Node
from lib.preload import preload
from stall_workloads import WORKLOADS, Stage, Workload

WAIT_AIM_MS = 50
GROWTH_AIM = 15
SLOW_SYNCS = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <unistd.h>
#define SLOW(name) int name(int fd) { usleep(10000); return ((int (*)(int))dlsym(RTLD_NEXT, #name))(fd); }
SLOW(fsync) SLOW(fdatasync) SLOW(syncfs)
"""


def stand_by(port: int, pipe: multiprocessing.connection.Connection) -> None:
    """Runs in a process of its own, so that the workload's Python does not delay it."""
    longest = 0.0
    with wire.Connection(port, timeout=120) as connection:
        connection.api_versions()
        pipe.send("ready")
        while not pipe.poll(0.002):
            start = time.monotonic()
            connection.call(18, 0, b"")
            longest = max(longest, time.monotonic() - start)
    pipe.send(longest)


def cpu_seconds(node: Node) -> float:
    """Finer than the clock ticks of Node.cpu_seconds."""
    threads = Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads) / 1e9


def measure(workload: Workload, size: int, library: str) -> tuple[float, float]:
    """The bystander's longest wait in milliseconds, and the node's CPU seconds."""
    with contextlib.ExitStack() as stack:
        node, work = workload(Stage(stack, ["env", f"LD_PRELOAD={library}"]), size)
        pipe, other_end = multiprocessing.Pipe()
        bystander = multiprocessing.Process(target=stand_by, args=(node.port, other_end), daemon=True)
        bystander.start()
        other_end.close()
        pipe.recv()
        before, logged = cpu_seconds(node), len(node.log_text())
        work()
        used = cpu_seconds(node) - before
        pipe.send("stop")
        longest = pipe.recv()
        bystander.join()
        for line in node.log_text()[logged:].splitlines():
            if "event loop stalled" in line:
                print(f"    {line}")
        return longest * 1000, used


def main() -> int:
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    print("\nStalls of the event loop")
    missed = False
    with tempfile.TemporaryDirectory(prefix="castellan-stalls-") as folder:
        library = preload(Path(folder), SLOW_SYNCS)
        for name in sys.argv[1:] or WORKLOADS:
            workload, size = WORKLOADS[name]
            _, small_cpu = measure(workload, size // 10, library)
            wait, cpu = measure(workload, size, library)
            met = wait < WAIT_AIM_MS and cpu <= GROWTH_AIM * small_cpu
            missed |= not met
            print(
                f"  {name:18} {size:6}: longest wait {wait:7.1f} ms (aim {WAIT_AIM_MS}), CPU {cpu:6.3f} s, "
                f"{cpu / small_cpu:5.1f} times that of a tenth (aim {GROWTH_AIM}): {'met' if met else 'MISSED'}",
                flush=True,
            )
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
