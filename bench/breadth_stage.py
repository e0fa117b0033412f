# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What the workloads of breadth.py share: a node with its connections, and requests that are encoded once."""

import contextlib
import itertools
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from lib import messages, wire
from lib.messages import ask
from lib.node import Node, wait_until
from stall_workloads import errors_in, must

TOPIC_RESOURCE = 2
TOPICS_AT_ONCE = 200


@dataclass
class Work:
    """`run` handles so many `units`, and is repeated. The CPU time of `prepare` before each run does not count."""

    run: Callable[[], object]
    units: int
    prepare: Callable[[], object] = lambda: None


class Request:
    """A request that is sent many times. Python is slow, so only a response that differs from the last is decoded."""

    def __init__(self, api: str, version: int, **fields: object) -> None:
        self.api, self.version, self.body = api, version, messages.encode(api, version, **fields)
        self.checked = b""
        self.response: dict[str, Any] = {}

    def __call__(self, *connections: wire.Connection) -> dict[str, Any]:
        """Sends it on all connections before it reads their responses. Raises if one has an error code."""
        for connection in connections:
            connection.send(messages.key_of(self.api), self.version, self.body)
        for connection in connections:
            data = connection.receive().data[4:]
            if data != self.checked:
                self.response, self.checked = must(messages.decode(self.api, self.version, wire.Reader(data))), data
        return self.response


class Stage:
    """One workload's use of a node. Its end deletes the topics and closes the connections."""

    numbers = itertools.count()

    def __init__(self, node: Node, stack: contextlib.ExitStack) -> None:
        self.node, self.stack = node, stack
        self.connection = self.connect()

    def connect(self) -> wire.Connection:
        return self.stack.enter_context(self.node.connect(timeout=300))

    def name(self) -> str:
        return f"name-{next(self.numbers)}"

    def ask(self, api: str, version: int, **fields: object) -> dict[str, Any]:
        return must(ask(self.connection, api, version, **fields))

    def ask_until_accepted(self, api: str, version: int, **fields: object) -> dict[str, Any]:
        def attempt() -> dict[str, Any] | None:
            response = ask(self.connection, api, version, **fields)
            return None if errors_in(response) else dict(response)

        return dict(wait_until(attempt, 120, f"{api} is accepted", interval=0.005))

    def create(self, names: Sequence[str], partitions: int = 1, **settings: object) -> None:
        """Returns when the last partition has a leader."""
        configs = [{"Name": key.replace("_", "."), "Value": str(value)} for key, value in settings.items()]
        for some in itertools.batched(names, TOPICS_AT_ONCE, strict=False):
            topics = [
                {"Name": n, "NumPartitions": partitions, "ReplicationFactor": 1, "Configs": configs} for n in some
            ]
            self.ask("CreateTopics", 7, Topics=topics, timeoutMs=120_000)
        last = [{"PartitionIndex": index, "Timestamp": -1} for index in range(partitions)]
        self.ask_until_accepted("ListOffsets", 7, ReplicaId=-1, Topics=[{"Name": names[-1], "Partitions": last}])

    def delete(self, names: Sequence[str]) -> None:
        self.ask("DeleteTopics", 5, TopicNames=names, TimeoutMs=120_000)

    def topics(self, count: int, partitions: int = 1, **settings: object) -> list[str]:
        names = [self.name() for _ in range(count)]
        self.create(names, partitions, **settings)
        self.stack.callback(self.delete, names)
        return names

    def topic(self, partitions: int = 1, **settings: object) -> str:
        return self.topics(1, partitions, **settings)[0]


def produce(topic: str, batch: bytes, partitions: int = 1) -> Request:
    data = [{"Index": index, "Records": batch} for index in range(partitions)]
    return Request("Produce", 9, Acks=-1, TimeoutMs=120_000, TopicData=[{"Name": topic, "PartitionData": data}])


def setting(topics: Sequence[str], key: str, value: str) -> Request:
    configs = [{"Name": key, "Value": value}]
    resources = [{"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "Configs": configs} for topic in topics]
    return Request("IncrementalAlterConfigs", 1, Resources=resources)
