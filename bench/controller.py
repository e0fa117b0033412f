#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Large changes on three controllers with two million partitions: their CPU time, and how long a heartbeat waits.

Three simulated brokers have a replica of every partition. The first shuts down, the second is fenced, and then a
quarter of the topics is deleted. The third sends a heartbeat every 50 ms. BENCH_PARTITIONS sets the number of
partitions. Castellan only. The exit code is 1 when an aim is missed.
"""

import os
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack

from large_quorum import TOPIC_SIZE, SimulatedBroker, start_brokers, start_controllers
from lib.messages import ask
from lib.node import wait_until
from lib.quorum import Controller
from results import report

PARTITIONS = int(os.environ.get("BENCH_PARTITIONS", "2000000"))
TIMEOUT = 300


def wait_until_idle(controllers: list[Controller]) -> None:
    def are_idle() -> bool:
        before = sum(each.cpu_seconds() for each in controllers)
        time.sleep(0.5)
        return bool(sum(each.cpu_seconds() for each in controllers) - before < 0.05)

    wait_until(are_idle, TIMEOUT, "the controllers are idle")


def repeat_heartbeat(active: Controller, broker: SimulatedBroker, wish: str, answer: str) -> None:
    broker.stopped.set()
    broker.join()
    request = {"BrokerId": broker.broker_id, "BrokerEpoch": -1, "CurrentMetadataOffset": 1 << 40, wish: True}
    with active.connect_controller(timeout=TIMEOUT) as connection:
        wait_until(lambda: ask(connection, "BrokerHeartbeat", 1, **request)[answer], TIMEOUT, answer, interval=0.02)


def delete_topics(active: Controller) -> None:
    names = [f"topic-{number}" for number in range(PARTITIONS // TOPIC_SIZE // 4)]
    with active.connect_controller(timeout=TIMEOUT) as connection:
        response = ask(connection, "DeleteTopics", 5, TopicNames=names, TimeoutMs=1000 * TIMEOUT)
    if errors := {topic["ErrorCode"] for topic in response["Responses"]} - {0}:
        sys.exit(f"DeleteTopics has failed with the error codes {errors}")


def main() -> int:
    with ExitStack() as stack:
        controllers = start_controllers(stack, PARTITIONS, 3)
        first, second, bystander = start_brokers(stack, controllers, 3, interval=0.05)
        active = next(each for each in controllers if bystander.heartbeat(each))
        wait_until_idle(controllers)
        at_rest = max(each.resident_kib() for each in controllers)
        print(f"\nthree controllers with {PARTITIONS} partitions")
        met = [report("memory at rest", at_rest / 1024, "MiB")]

        def measure(name: str, change: Callable[[], None], cpu_limit: float | None = None) -> None:
            before = [each.cpu_seconds() for each in controllers]
            bystander.longest_wait = 0
            begun = time.monotonic()
            change()
            report(name, time.monotonic() - begun, "s")
            wait_until_idle(controllers)
            cpu = max(each.cpu_seconds() - used for each, used in zip(controllers, before, strict=True))
            met.append(report(f"{name}: CPU of the busiest controller", cpu, "s", cpu_limit))
            met.append(report(f"{name}: longest wait for a heartbeat", 1000 * bystander.longest_wait, "ms", 200))

        measure("controlled shutdown", lambda: repeat_heartbeat(active, first, "WantShutDown", "ShouldShutDown"), 5)
        measure("fencing", lambda: repeat_heartbeat(active, second, "WantFence", "IsFenced"))
        afterwards = max(each.resident_kib() for each in controllers)
        met.append(report("memory afterwards", afterwards / at_rest, "times that at rest", 1.5))
        measure("deletion", lambda: delete_topics(active))
        peak = max(each.resident_peak_kib() for each in controllers)
        met.append(report("memory at its peak", peak / at_rest, "times that at rest", 2.5))
        return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
