# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""One controller and four brokers for the tests of `castellan balance`. Only the first two brokers have replicas."""

import subprocess
import unittest
from typing import Any, ClassVar

from lib import wire
from lib.messages import ask
from lib.node import wait_until
from lib.paths import castellan_binary
from lib.quorum import Broker, Quorum
from lib.runbook import start

TOPIC, BROKER = 2, 4
LEADER_LIST, FOLLOWER_LIST = (f"{side}.replication.throttled.replicas" for side in ("leader", "follower"))
LEADER_RATE, FOLLOWER_RATE = (f"{side}.replication.throttled.rate" for side in ("leader", "follower"))
VALUE = b"x" * 100_000
# A throttle has an effect only on fetches that are small against it.
PROPERTIES = {
    "broker.session.timeout.ms": "4000",
    "broker.heartbeat.interval.ms": "300",
    "auto.leader.rebalance.enable": "false",
    "replica.fetch.max.bytes": "65536",
    "replica.fetch.response.max.bytes": "65536",
    "replication.quota.window.num": "2",
}


class BalanceCase(unittest.TestCase):
    kind: ClassVar[str] = "castellan"
    controller_kind: ClassVar[str | None] = None  # if it differs from that of the brokers
    properties: ClassVar[dict[str, str]] = {}

    def setUp(self) -> None:
        kinds = [self.controller_kind or self.kind]
        quorum = self.enterContext(Quorum(kinds, start=False, properties={**PROPERTIES, **self.properties}))
        self.brokers = {id: self.enterContext(Broker(self.kind, id)) for id in (11, 12, 13, 14)}
        self.first = self.brokers[11]
        self.first.properties["log.dirs"] = f"{self.first.data},{self.first.data}2"
        for broker in self.brokers.values():
            broker.properties.update({**PROPERTIES, **self.properties})
            broker.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
        self.configure()
        self.nodes = [*quorum.controllers, *self.brokers.values()]
        for node in self.nodes:
            node.format()
        start(*self.nodes)
        self.admin = self.enterContext(self.first.connect(timeout=60))
        self.wait_for_brokers(4)
        self.assertEqual(self.admin.create_topic("t", replicas=[[11, 12]] * 8), 0)
        self.fill("t", 8)

    def configure(self) -> None:
        """A subclass may change the brokers here, before they are formatted."""

    def wait_for_brokers(self, count: int) -> None:
        wait_until(lambda: len(self.admin.metadata()[0]) == count, 60, f"{count} brokers are unfenced")

    def fill(self, topic: str, partitions: int) -> None:
        for partition in range(partitions):
            for _ in range(4):
                self.first.produce(topic, partition, wire.record_batch([(None, VALUE)]))

    def create_large(self, topic: str, replicas: list[int], **configs: str) -> None:
        """Its copy lasts for minutes under a low throttle."""
        self.assertEqual(self.admin.create_topic(topic, configs=configs, replicas=[replicas]), 0)
        for _ in range(100):
            self.brokers[replicas[0]].produce(topic, 0, wire.record_batch([(None, VALUE)]))

    def command(self, words: str) -> list[str]:
        return [str(castellan_binary()), "balance", *words.split(), "--bootstrap-server", self.first.bootstrap]

    def balance(self, words: str, code: int = 0, says: str = "") -> str:
        """Returns the standard output."""
        done = subprocess.run(self.command(words), capture_output=True, text=True, timeout=180)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}")
        self.assertIn(says, done.stdout + done.stderr)
        return done.stdout

    def set_balancer(self, settings: str) -> None:
        """Sets castellan.balance.NAME for each NAME=VALUE, and a short interval."""
        values = dict(f"castellan.balance.{one}".split("=") for one in ["interval.ms=200", *settings.split()])
        self.assertEqual(self.admin.set_configs(BROKER, "", values), 0)

    def wait_for_counts(self, counts: dict[int, int]) -> None:
        """Waits until the brokers have these numbers of replicas, and no throttle is left."""
        wait_until(lambda: self.counts() == counts and not self.all_settings(), 60, lambda: str(self.counts()))

    def begin_slowly(self, words: str) -> subprocess.Popen[str]:
        """Returns while a reassignment is held back by its throttle."""
        command = self.command(f"{words} --throttle 1000")
        tool = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(tool.kill)
        wait_until(self.moving, 60, "a reassignment begins")
        return tool

    def wait_for_line(self, tool: subprocess.Popen[str], words: str) -> None:
        """Reads the output of a command that has a --timeout."""
        lines = []
        for line in tool.stdout or []:
            if words in line:
                return
            lines.append(line)
        self.fail(f"no line has '{words}': {lines}")

    def moving(self) -> list[dict[str, Any]]:
        topics = ask(self.admin, "ListPartitionReassignments", 0, Topics=None)["Topics"]
        return [partition for topic in topics for partition in topic["Partitions"]]

    def placement(self, topic: str = "t") -> list[list[int]]:
        return [replicas for _, (_, replicas, _) in sorted(self.admin.replicas([topic])[topic].items())]

    def counts(self) -> dict[int, int]:
        return {id: sum(id in replicas for replicas in self.placement()) for id in self.brokers}

    def settings(self, node: Broker, kind: int, name: object) -> dict[str, str | None]:
        """The dynamic settings of that topic or broker that concern throttles and cordons."""
        resource = {"ResourceType": kind, "ResourceName": str(name), "ConfigurationKeys": None}
        with node.connect(timeout=60) as connection:
            (result,) = ask(connection, "DescribeConfigs", 4, Resources=[resource])["Results"]
        own = (one for one in result["Configs"] if one["ConfigSource"] in (1, 2))
        return {
            one["Name"]: one["Value"] for one in own if any(w in one["Name"] for w in ("throttle", "cordon", ".io."))
        }

    def all_settings(self) -> dict[object, dict[str, str | None]]:
        found: dict[object, dict[str, str | None]] = {"t": self.settings(self.first, TOPIC, "t")}
        found |= {id: self.settings(node, BROKER, id) for id, node in self.brokers.items() if node.running()}
        return {name: values for name, values in found.items() if values}

    def assert_at_rest(self, settings: dict[object, dict[str, str | None]]) -> None:
        """No reassignment runs, only these settings are left, and the preferred replicas lead with all records."""
        self.assertEqual((self.moving(), self.all_settings()), ([], settings))

        def preferred_replicas_lead() -> bool:
            states = self.admin.replicas(["t"])["t"].values()
            return all(leader == replicas[0] and set(isr) == set(replicas) for leader, replicas, isr in states)

        wait_until(preferred_replicas_lead, 60, lambda: str(self.admin.replicas(["t"])))
        partitions = range(len(self.placement()))
        wait_until(lambda: all(self.values(one) == [VALUE] * 4 for one in partitions), 60, "the leaders serve all")

    def values(self, partition: int) -> list[bytes] | None:
        """The continuous mode may still change the preferred replica, so each call looks it up."""
        leader = self.brokers[self.placement()[partition][0]]
        try:
            with leader.connect(timeout=60) as connection:
                return [value for _, _, value in connection.read_all("t", partition)]
        except ValueError:  # it does not know yet that it leads
            return None

    def go_through_a_brokers_life(self) -> None:
        """The commands of doc/operations/brokers.md, in its order."""
        self.balance("status", 2, "is not balanced")
        self.balance("rebalance --max-moves 2", says="Bytes copied: 3.1 MiB")
        self.assertEqual(self.counts(), {11: 4, 12: 4, 13: 4, 14: 4})
        self.assert_at_rest({})
        self.balance("status", says="is balanced")
        self.balance("drain --brokers 14", says="Partitions changed: 4.")
        self.assert_at_rest({14: {"cordoned.log.dirs": "*"}})
        self.balance("undrain --brokers 14")
        self.assertEqual(self.admin.create_topic("new", replicas=[[14, 11]]), 0)
        self.balance("decommission --brokers 14 --timeout 1", 2)
        self.balance("can-stop --brokers 14")
        self.brokers[14].stop()
        self.balance("decommission --brokers 14", says="Broker 14 is unregistered")
        self.balance("decommission --brokers 14", says="Broker 14 is not registered")
        self.assertNotIn(14, self.placement("new")[0])
        self.assert_at_rest({})
