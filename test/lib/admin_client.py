# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A thread that sends random metadata changes to the active controller, and records them for lib/porcupine.py."""

import random
import threading
import time
from collections import Counter
from typing import Any

from lib import messages, wire
from lib.faulty_quorum import BROKER_ID, FEATURE, FaultyQuorum
from lib.node import CLUSTER_ID
from lib.porcupine import Operation
from lib.quorum import leader_epoch

TIMEOUT_SECONDS = 1
UPGRADE_TYPES = {"upgrade": 1, "downgrade": 2}
INVALID_UPDATE_VERSION = 95
# The errors that reveal the state of the object.
REFUSALS = {
    "create": 36,  # TOPIC_ALREADY_EXISTS
    "delete": 3,  # UNKNOWN_TOPIC_OR_PARTITION
    "add": 126,  # DUPLICATE_VOTER
    "remove": 127,  # VOTER_NOT_FOUND
}
# After these the change may still be committed: NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT and NOT_CONTROLLER.
UNKNOWN_OUTCOMES = (6, 7, 41)


def _reveals_state(action: str, response: Any) -> bool:
    if action in UPGRADE_TYPES:  # A voter that has not registered its features yet causes the same error code.
        return response["ErrorCode"] == INVALID_UPDATE_VERSION and "Can't downgrade" in response["ErrorMessage"]
    return bool(response["ErrorCode"] == REFUSALS.get(action))


def _number_of(topic_id: bytes) -> int:
    """Returns a positive number that is short enough for a picture."""
    return int.from_bytes(topic_id[:3], "big") + 1


class AdminClient(threading.Thread):
    def __init__(self, number: int, quorum: FaultyQuorum, seed: int, pause: float) -> None:
        """pause: the mean time between two requests, in seconds."""
        super().__init__(daemon=True)
        self.number, self.quorum, self.pause = number, quorum, pause
        self.random = random.Random(f"{seed}:{number}")
        self.history: list[Operation] = []
        self.unconfirmed: list[Operation] = []  # refusals that may be stale
        self.changes: Counter[int] = Counter()  # the successful ones, by leader epoch
        self.problem: Exception | None = None
        self.stopping = threading.Event()

    def run(self) -> None:
        try:
            while not self._wait():
                try:
                    with self.random.choice(self.quorum.controllers).connect_controller(TIMEOUT_SECONDS) as connection:
                        self._use(connection)
                except OSError:
                    continue
        except Exception as problem:  # The main thread reports it.
            self.problem = problem

    def _wait(self) -> bool:
        return self.stopping.wait(self.random.uniform(0, 2 * self.pause))

    def _use(self, connection: wire.Connection) -> None:
        """Stays with a controller that claims to lead until an outcome is unknown, so it also asks deposed leaders."""
        epoch = leader_epoch(connection)
        while epoch and not self._wait():
            operation = self._perform(connection, *self._choose())
            if operation.outcome == "refused":
                self._confirm(connection, epoch, operation)
            elif operation.outcome == "ok":
                self.changes[epoch] += 1
            else:
                return

    def _confirm(self, connection: wire.Connection, epoch: int, refusal: Operation) -> None:
        """A refusal writes no record, so a deposed leader can send it. A later commit in its epoch excludes that."""
        self.unconfirmed.append(refusal)
        if self._perform(connection, "producer-ids", "allocate").outcome != "ok" or leader_epoch(connection) != epoch:
            raise ConnectionAbortedError("the leader may have changed")
        self.history.append(self.unconfirmed.pop())

    def _choose(self) -> tuple[str, str, int]:
        kind = self.random.choices(["topic", "producer ids", "feature", "voter"], [10, 3, 4, 2])[0]
        if kind == "topic":
            return self.random.choice(self.quorum.topic_names()), self.random.choice(["create", "delete"]), 0
        if kind == "feature":
            return FEATURE, self.random.choice(list(UPGRADE_TYPES)), self.random.randrange(3)
        if kind == "voter":
            voter = self.random.choice(self.quorum.removable_voters)
            return f"voter-{voter}", self.random.choices(["add", "remove"], [4, 1])[0], 0
        return "producer-ids", "allocate", 0

    def _perform(self, connection: wire.Connection, name: str, action: str, argument: int = 0) -> Operation:
        """Sends one request. The history gets it at once, unless it is refused."""
        operation = Operation(self.number, name, action, time.monotonic_ns(), 0, "unknown", argument=argument)
        try:
            response, operation.value = self._send(connection, name, action, argument)
        except OSError:
            response = None
        operation.return_ns = time.monotonic_ns()
        if response and not response["ErrorCode"]:
            operation.outcome = "ok"
        elif response and _reveals_state(action, response):
            operation.outcome = "refused"
        elif response:
            assert response["ErrorCode"] in (*UNKNOWN_OUTCOMES, INVALID_UPDATE_VERSION), f"{action} {name}: {response}"
        if operation.outcome != "refused":
            self.history.append(operation)
        return operation

    def _send(self, connection: wire.Connection, name: str, action: str, argument: int) -> tuple[Any, int]:
        """Returns the part of the response that has the error code, and the value that it reveals."""
        if action == "create":
            topic = {"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}
            result = messages.ask(connection, "CreateTopics", 7, Topics=[topic])["Topics"][0]
            return result, _number_of(result["TopicId"])
        if action == "delete":
            result = messages.ask(connection, "DeleteTopics", 6, Topics=[{"Name": name}], TimeoutMs=60_000)
            return result["Responses"][0], _number_of(result["Responses"][0]["TopicId"])
        if action == "allocate":
            broker = {"BrokerId": BROKER_ID, "BrokerEpoch": self.quorum.broker_epoch}
            result = messages.ask(connection, "AllocateProducerIds", 0, **broker)
            return result, result["ProducerIdStart"]
        if action in UPGRADE_TYPES:
            update = {"Feature": name, "MaxVersionLevel": argument, "UpgradeType": UPGRADE_TYPES[action]}
            return messages.ask(connection, "UpdateFeatures", 2, FeatureUpdates=[update]), 0
        voter = self.quorum.controllers[int(name.removeprefix("voter-")) - 1]
        key = {"ClusterId": CLUSTER_ID, "VoterId": voter.node_id, "VoterDirectoryId": voter.directory_uuid}
        if action == "remove":
            return messages.ask(connection, "RemoveRaftVoter", 0, **key), 0
        listener = {"Name": "CONTROLLER", "Host": voter.host, "Port": voter.controller_port}
        return messages.ask(connection, "AddRaftVoter", 0, TimeoutMs=1000, Listeners=[listener], **key), 0
