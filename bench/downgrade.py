#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A lossy downgrade of a million partitions, from 4.4-IV2 to 3.3-IV3: does the controller fence any broker meanwhile?

Three controllers start from the same snapshot. Its 100 brokers are simulated: each sends a heartbeat every two seconds,
and its session has the default timeout. BENCH_PARTITIONS sets the number of partitions. Apache Kafka has no such
downgrade, so there is nothing to compare with. The exit code is 1 when a broker was fenced.
"""

import os
import re
import subprocess
import sys
import threading
import time
from contextlib import ExitStack

from figures import PRESET, ROOT
from lib.messages import ask
from lib.node import wait_until
from lib.paths import castellan_binary
from lib.quorum import Controller

PARTITIONS = int(os.environ.get("BENCH_PARTITIONS", "1000000"))
BROKER_IDS = range(1000, 1100)  # as checkpoint.cc registers them, with the epoch -1
HEARTBEAT_INTERVAL = 2.0


class SimulatedBroker(threading.Thread):
    """Sends heartbeats to the active controller, and claims to have read all metadata."""

    def __init__(self, broker_id: int, controllers: list[Controller], stopped: threading.Event) -> None:
        super().__init__(daemon=True)
        self.broker_id, self.controllers, self.stopped = broker_id, controllers, stopped
        self.responses = 0
        self.longest_wait = 0.0

    def run(self) -> None:
        index = 0
        due = time.monotonic()
        while not self.stopped.is_set():
            try:
                accepted = self.heartbeat(self.controllers[index % len(self.controllers)])
            except TimeoutError:  # a broker sends the next one to the same controller
                continue
            except OSError:
                accepted = False
            if not accepted:
                index += 1
                self.stopped.wait(0.1)
                continue
            self.responses += 1
            self.longest_wait = max(self.longest_wait, time.monotonic() - due)
            due = time.monotonic() + HEARTBEAT_INTERVAL
            self.stopped.wait(HEARTBEAT_INTERVAL)

    def heartbeat(self, controller: Controller) -> bool:
        request = {"BrokerId": self.broker_id, "BrokerEpoch": -1, "CurrentMetadataOffset": 1 << 40}
        with controller.connect_controller(timeout=2 * HEARTBEAT_INTERVAL) as connection:
            response = ask(connection, "BrokerHeartbeat", 1, **request)
        return bool(response["ErrorCode"] == 0 and not response["IsFenced"])


def start_controllers(stack: ExitStack) -> list[Controller]:
    controllers = [stack.enter_context(Controller("castellan", node_id)) for node_id in (1, 2, 3)]
    voters = ",".join(f"{each.node_id}@127.0.0.1:{each.controller_port}" for each in controllers)
    for each in controllers:
        each.properties.update({"controller.quorum.bootstrap.servers": None, "controller.quorum.voters": voters})
        each.format()
        fill = [str(ROOT / "build" / PRESET / "bench_checkpoint"), str(each.metadata_log), str(PARTITIONS)]
        topic_size, no_address = "100", "0"
        subprocess.run([*fill, topic_size, str(len(BROKER_IDS)), no_address], check=True, stdout=subprocess.DEVNULL)
    for each in controllers:
        each.start(wait=False)
    return controllers


def count_in_logs(controllers: list[Controller], pattern: str) -> int:
    return sum(len(re.findall(pattern, each.log_text())) for each in controllers)


def wait_for_heartbeats(brokers: list[SimulatedBroker]) -> None:
    before = [broker.responses for broker in brokers]
    wait_until(lambda: all(b.responses > n + 1 for b, n in zip(brokers, before, strict=True)), 300, "heartbeats")


def main() -> int:
    with ExitStack() as stack:
        controllers = start_controllers(stack)
        stopped = threading.Event()
        stack.callback(stopped.set)
        brokers = [SimulatedBroker(broker_id, controllers, stopped) for broker_id in BROKER_IDS]
        for broker in brokers:
            broker.start()
        wait_for_heartbeats(brokers)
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
        print(f"  until it is committed            {committed:8.1f} s")
        print(f"  until it is complete everywhere  {complete:8.1f} s")
        print(f"  CPU of the busiest controller    {cpu:8.1f} s")
        print(f"  its resident memory, highest     {max(c.resident_peak_kib() for c in controllers) / 1024:8.0f} MiB")
        print(f"  longest wait for a heartbeat     {max(broker.longest_wait for broker in brokers):8.1f} s")
        print(f"  elections                        {count_in_logs(controllers, 'is active in') - elections_before:8}")
        print(f"  brokers fenced                   {fenced:8} (aim 0: {'MISSED' if fenced else 'met'})")
        return 1 if fenced else 0


if __name__ == "__main__":
    sys.exit(main())
