# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Runs the commands of a runbook as the page has them, on a cluster that holds records.

page = Runbook("failed-disk")
page.run("--unavailable-partitions", {"HOST:PORT": node.bootstrap})   # the one command that has those words
records = Records(brokers); records.write(10); ...; records.assert_all_served()
"""

import os
import re
import subprocess
import tempfile
import urllib.request
from pathlib import Path

from lib import wire
from lib.node import Node, wait_until
from lib.paths import castellan_binary
from lib.ports import free_ports
from lib.quorum import Broker, Quorum

RUNBOOKS = Path(__file__).resolve().parents[2] / "doc/operations/runbooks"
SHORT_TIMEOUTS = {
    "broker.session.timeout.ms": "3000",
    "broker.heartbeat.interval.ms": "300",
    "castellan.unclean.recovery.timeout.ms": "3000",
}
TOPIC = "orders"


class Runbook:
    def __init__(self, name: str) -> None:
        text = (RUNBOOKS / f"{name}.md").read_text()
        self.commands = re.findall(r"(?m)^ {4,}((?:castellan|cp|find|mv|rm|kafka-\S+) .*)", text)

    def run(self, words: str, values: dict[str, object], exit_code: int = 0) -> str:
        """Returns the output. `values` replace the page's placeholders and example names. A command ends with \\n."""
        (command,) = (command for command in self.commands if words in command + "\n")
        assert all(name in command for name in values), f"{command} lacks one of {list(values)}"
        command = re.sub("|".join(map(re.escape, values)), lambda found: str(values[found[0]]), command)
        with tempfile.TemporaryDirectory() as folder:
            if command.startswith(("castellan", "kafka-")):
                (Path(folder) / command.split()[0]).symlink_to(castellan_binary())
            environment = {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}"}
            done = subprocess.run(["sh", "-c", command], env=environment, capture_output=True, text=True, timeout=90)
        assert done.returncode == exit_code, f"{command} -> {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout


def start(*nodes: Node) -> None:
    for node in nodes:
        node.start(wait=False)
    for node in nodes:
        node.wait_ready()


def node_id(node: Node) -> int:
    return int(node.properties["node.id"])


class SeparateRoles(Quorum):
    """One controller that stays up, and three brokers."""

    def __init__(self, broker_properties: dict[str, str] | None = None) -> None:
        (self.http_port,) = free_ports(1)
        properties = {**SHORT_TIMEOUTS, "castellan.http.address": f"127.0.0.1:{self.http_port}"}
        self.brokers: list[Broker] = []
        super().__init__(["castellan"], start=False, properties=properties)
        self.brokers += [self.broker, Broker("castellan", 102), Broker("castellan", 103)]
        for broker in self.brokers:
            broker.properties.update(SHORT_TIMEOUTS | (broker_properties or {}))
            broker.properties["controller.quorum.bootstrap.servers"] = self.bootstrap_controllers
        self.start()

    def nodes(self) -> list[Node]:
        return [*self.controllers, *self.brokers]

    def counter(self, name: str) -> float:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.http_port}/metrics", timeout=30) as response:
            (value,) = re.findall(rf"(?m)^{name} (\S+)", response.read().decode())
        return float(value)

    def wait_for_log(self, text: str, count: int = 1) -> None:
        controller = self.controllers[0]
        wait_until(lambda: controller.log_text().count(text) >= count, 60, lambda: f"{text}\n{controller.log_tail()}")

    def kill(self, broker: Broker) -> None:
        """Returns when the controller has fenced it."""
        text = f"Broker {node_id(broker)} at epoch"
        before = self.controllers[0].log_text().count(text)
        broker.kill()
        self.wait_for_log(text, before + 1)


class Records:
    """A topic with a replica on each of the brokers, and what was acknowledged. Broker N leads partition N first."""

    def __init__(self, brokers: list[Node], partitions: int = 1, min_isr: int = 2) -> None:
        self.brokers = brokers
        self.values: list[list[bytes]] = [[] for _ in range(partitions)]
        ids = [node_id(broker) for broker in brokers]
        replicas = [ids[first:] + ids[:first] for first in range(partitions)]
        configs = {"min.insync.replicas": str(min_isr)}
        with brokers[0].connect(timeout=30) as connection:
            wait_until(lambda: len(connection.metadata()[0]) == len(brokers), 30, "all brokers are unfenced")
            assert connection.create_topic(TOPIC, configs=configs, replicas=replicas) == 0

    def state(self, partition: int) -> tuple[int, list[int], list[int]]:
        """The leader, the replicas and the ISR, as the first running broker knows them."""
        try:
            with next(broker for broker in self.brokers if broker.running()).connect() as connection:
                return connection.replicas([TOPIC])[TOPIC].get(partition, (-1, [], []))
        except ConnectionError:  # It is starting.
            return -1, [], []

    def logs(self) -> str:
        return "\n".join(broker.log_tail(15) for broker in self.brokers)

    def leader(self, partition: int = 0) -> Node:
        def find() -> Node | None:
            leader = self.state(partition)[0]
            return next((each for each in self.brokers if node_id(each) == leader and each.running()), None)

        return wait_until(find, 60, lambda: f"{TOPIC}-{partition} has a leader: {self.state(partition)}\n{self.logs()}")

    def wait_for_isr(self, *brokers: Node) -> None:
        wanted = sorted(map(node_id, brokers))
        wait_until(
            lambda: all(sorted(self.state(partition)[2]) == wanted for partition in range(len(self.values))),
            60,
            lambda: f"each ISR is {wanted}\n{self.logs()}",
        )

    def write(self, count: int) -> None:
        for partition, values in enumerate(self.values):
            leader = self.leader(partition)
            for _ in range(count):
                value = b"record-%d-%s" % (len(values), os.urandom(4).hex().encode())
                assert leader.produce(TOPIC, partition, wire.record_batch([(None, value)])) == len(values)
                values.append(value)

    def assert_all_served(self) -> None:
        """Every running broker is in sync, and consumers get exactly the acknowledged records."""
        self.wait_for_isr(*(broker for broker in self.brokers if broker.running()))

        def served() -> list[list[bytes]] | None:
            try:
                return [self.read(partition) for partition in range(len(self.values))]
            except ValueError:  # the leader is changing
                return None

        wait_until(lambda: served() == self.values, 30, lambda: f"{served()} are {self.values}\n{self.logs()}")

    def read(self, partition: int) -> list[bytes]:
        with self.leader(partition).connect() as connection:
            return [value for _, _, value in connection.read_all(TOPIC, partition)]
