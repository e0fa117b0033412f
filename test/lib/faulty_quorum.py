# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Five controllers on hosts of their own, and the faults between them. Needs root.

with FaultyQuorum(seed) as quorum:
    with quorum.fault("isolate-leader"):
        ...
"""

import base64
import contextlib
import itertools
import random
import socket
from collections.abc import Iterator
from pathlib import Path

from lib import messages, wire
from lib.node import CLUSTER_ID, wait_until
from lib.quorum import Controller
from lib.routed_network import ROUTER, RoutedNetwork

IDS = range(1, 6)
# Topics and producer ids need a registered broker. A real one would allocate ids that the history lacks.
BROKER_ID = 101
FEATURE = "transaction.version"  # with the levels 0 to 2
FAULTS = ("isolate-leader", "pause-leader", "kill-leader", "split", "bridge", "pause-two", "kill-two", "kill-all")
PROPERTIES = {
    "controller.quorum.fetch.timeout.ms": "1000",
    "controller.quorum.election.timeout.ms": "500",
    "metadata.log.max.record.bytes.between.snapshots": "20000",
    "broker.session.timeout.ms": "3600000",  # The broker sends one heartbeat.
}


class RoutedController(Controller):
    def __init__(self, node_id: int, network: RoutedNetwork, folder: Path) -> None:
        folder.mkdir()
        super().__init__("castellan", node_id, folder)
        self.host, self._prefix = network.address(node_id), network.prefix(node_id)
        self.address = f"{self.host}:{self.controller_port}"
        self.directory_uuid = base64.urlsafe_b64decode(self.directory_id + "==")
        self.properties |= dict.fromkeys(("listeners", "advertised.listeners"), f"CONTROLLER://{self.address}")
        self.properties |= PROPERTIES

    def server_command(self) -> list[str]:
        return [*self._prefix, *super().server_command()]

    def connect_controller(self, timeout: float = 10) -> wire.Connection:
        return wire.Connection(self.controller_port, self.host, timeout)


class FaultyQuorum(contextlib.ExitStack):
    def __init__(self, seed: int, folder: Path, program: Path | None = None) -> None:
        """program: of the controllers, in place of the program under test."""
        super().__init__()
        self.random = random.Random(seed)
        self.removable_voters = self.random.sample(IDS, 2)
        self.fault_count = 0
        with contextlib.ExitStack() as stack:
            self.network = stack.enter_context(RoutedNetwork(IDS))
            self.controllers = [RoutedController(i, self.network, folder / f"controller-{i}") for i in IDS]
            for controller in self.controllers:
                stack.enter_context(controller)
            self._start(program)
            # A broker that refuses connections would be fenced as crashed.
            port = stack.enter_context(socket.create_server((ROUTER, 0))).getsockname()[1]
            self.broker_epoch = wait_until(lambda: self._register_broker(port), 60, "the broker is unfenced")
            self.push(stack.pop_all())

    def _start(self, program: Path | None) -> None:
        voters = ",".join(f"{c.node_id}@{c.address}:{c.directory_id}" for c in self.controllers)
        for controller in self.controllers:
            controller.program = program
            controller.initial = ["--initial-controllers", voters, "--feature", f"{FEATURE}=0"]
            controller.properties["controller.quorum.bootstrap.servers"] = ",".join(c.address for c in self.controllers)
            controller.format()
        for controller in self.controllers:
            controller.start(wait=False)

    def _register_broker(self, port: int) -> int | None:
        """Returns its epoch once it is unfenced."""
        with self.leader().connect_controller() as connection:
            names = {FEATURE, *connection.finalized_features()}
            registration = {
                "ClusterId": CLUSTER_ID,
                "IncarnationId": b"incarnation".ljust(16),
                "Listeners": [{"Name": "PLAINTEXT", "Host": ROUTER, "Port": port}],
                "Features": [{"Name": name, "MinSupportedVersion": 0, "MaxSupportedVersion": 999} for name in names],
                "LogDirs": [b"directory".ljust(16)],
            }
            epoch = messages.ask(connection, "BrokerRegistration", 4, BrokerId=BROKER_ID, **registration)["BrokerEpoch"]
            heartbeat = {"BrokerId": BROKER_ID, "BrokerEpoch": epoch, "CurrentMetadataOffset": epoch}
            response = messages.ask(connection, "BrokerHeartbeat", 0, **heartbeat)
        return None if response["ErrorCode"] or response["IsFenced"] else int(epoch)

    def topic_names(self) -> list[str]:
        """Returns two names. Each is used during two faults, which keeps its unknown outcomes few."""
        return [f"topic-{self.fault_count}", f"topic-{self.fault_count + 1}"]

    def check_alive(self) -> None:
        for node in self.controllers:
            assert node.running(), f"a node has exited by itself:\n{node.log_tail(5)}"

    def leader(self) -> RoutedController:
        def newest() -> RoutedController | None:
            self.check_alive()
            epochs = {controller.claimed_epoch(): controller for controller in self.controllers}
            return epochs[max(epochs)] if max(epochs) else None

        leader: RoutedController = wait_until(newest, 60, "the quorum has a leader")
        return leader

    @contextlib.contextmanager
    def fault(self, name: str) -> Iterator[None]:
        self.fault_count += 1
        leader = self.leader()
        shuffled = self.random.sample(self.controllers, len(IDS))
        action, _, target = name.partition("-")
        victims = {"leader": [leader], "all": shuffled}.get(target, shuffled[:2])
        if action == "kill":
            for victim in victims:
                victim.kill()
        elif action == "pause":
            for victim in victims:
                victim.pause()
        else:
            # In a bridge, one node still reaches both sides.
            others = shuffled[3:] if action == "bridge" else [c for c in shuffled if c not in victims]
            self.network.partition((a.node_id, b.node_id) for a, b in itertools.product(victims, others))
        yield
        self.network.heal()
        for victim in victims:
            if action == "kill":
                victim.start(wait=False)
            elif action == "pause":
                victim.resume()
