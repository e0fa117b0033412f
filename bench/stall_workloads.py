# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The workloads of stalls.py. Each prepares a node for a size, and returns it with the work that is measured."""

import contextlib
import signal
import struct
import time
from collections.abc import Callable, Iterable

from lib import messages, sharing, wire
from lib.cluster import Cluster
from lib.messages import ask
from lib.node import Node, wait_until

Prepared = tuple[Node, Callable[[], object]]
OFFSET_COMMIT = 8
OUT_OF_ORDER_SEQUENCE_NUMBER = 45


class Stage:
    """Starts nodes with slow syncs, and closes everything with its stack."""

    def __init__(self, stack: contextlib.ExitStack, prefix: list[str]) -> None:
        self.stack, self.prefix = stack, prefix

    def node(self, properties: dict[str, str] | None = None) -> Node:
        node = self.stack.enter_context(Node("castellan", properties, start=False, full_speed=True))
        node.format()
        return node.start(prefix=self.prefix)

    def cluster(self, properties: dict[str, str]) -> Cluster:
        cluster = self.stack.enter_context(Cluster(["castellan"] * 3, properties, start=False))
        for node in cluster.nodes:
            node.format()
            node.start(wait=False, prefix=self.prefix)
        for node in cluster.nodes:
            node.wait_ready()
        return cluster

    def connect(self, node: Node) -> wire.Connection:
        return self.stack.enter_context(node.connect(timeout=300))


Workload = Callable[[Stage, int], Prepared]


def errors_in(value: object) -> set[int]:
    if isinstance(value, dict):
        return {value.get("ErrorCode", 0)}.union(*map(errors_in, value.values())) - {0}
    return set().union(*map(errors_in, value)) if isinstance(value, list) else set()


def must(response: dict) -> dict:
    assert not errors_in(response), f"errors {errors_in(response)}"
    return response


def produce_to_all(connection: wire.Connection, partitions: int, timestamp: int | None = None) -> None:
    batch = wire.record_batch([(None, b"v" * 100)], timestamp=timestamp)
    data = [{"Name": "t", "PartitionData": [{"Index": p, "Records": batch} for p in range(partitions)]}]
    must(ask(connection, "Produce", 9, Acks=-1, TimeoutMs=120000, TopicData=data))


def coordinator_port(connection: wire.Connection) -> int:
    """Of group "g", once all groups of that broker are loaded."""

    def attempt() -> int | None:
        found = ask(connection, "FindCoordinator", 1, Key="g")
        if found["ErrorCode"]:
            return None
        with wire.Connection(found["Port"]) as coordinator:
            fetched = ask(coordinator, "OffsetFetch", 5, GroupId="g", Topics=None)
            return None if errors_in([fetched, ask(coordinator, "ListGroups", 2)]) else found["Port"]

    return wait_until(attempt, 60, "the group coordinator serves")


def send_commit(connection: wire.Connection, group: str, topic: str, partitions: Iterable[int]) -> None:
    offsets = wire.array(struct.pack(">iq", p, 1) + wire.string("") for p in partitions)
    nobody = struct.pack(">i", -1) + wire.string("")
    connection.send(OFFSET_COMMIT, 5, wire.string(group) + nobody + wire.array([wire.string(topic) + offsets]))


def retention(stage: Stage, partitions: int) -> Prepared:
    """Retention deletes a segment of every partition."""
    node = stage.node({"log.retention.check.interval.ms": "200", "log.initial.task.delay.ms": "0"})
    node.create_topic("t", partitions)
    connection = stage.connect(node)
    produce_to_all(connection, partitions, timestamp=1_700_000_000_000)

    def work() -> None:
        sharing.configure(node, "t", sharing.TOPIC, retention_ms=1000)
        for p in range(partitions):
            wait_until(lambda p=p: connection.list_offset("t", p, -2) == (0, 1), 300, f"t-{p} is empty", interval=0.1)
            wait_until(lambda p=p: not (node.data / f"t-{p}" / f"{0:020}.log").exists(), 300, f"t-{p} has no old file")

    return node, work


def wide_produce(stage: Stage, partitions: int) -> Prepared:
    """One produce to all partitions, while a consumer waits on all of them for more than it brings."""
    node = stage.node()
    node.create_topic("t", partitions)
    consumer, producer = stage.connect(node), stage.connect(node)
    asked = [{"Topic": "t", "Partitions": [{"Partition": p, "PartitionMaxBytes": 1 << 20} for p in range(partitions)]}]
    messages.send(consumer, "Fetch", 12, MaxWaitMs=120000, MinBytes=1 << 24, MaxBytes=1 << 25, Topics=asked)
    producer.api_versions()
    return node, lambda: produce_to_all(producer, partitions)


def first_share_fetch(stage: Stage, partitions: int) -> Prepared:
    """The first ShareFetch over all partitions. It ends with the record of the last one."""
    node = stage.node()
    queue = sharing.Queue(node, "t", partitions, start=None)
    queue.state("ReadShareGroupStateSummary", 1)
    states = [{"Partition": p, "StateEpoch": 1, "StartOffset": 0} for p in range(partitions)]
    topics = [{"TopicId": queue.topic_id, "Partitions": states}]
    connection = stage.connect(node)
    wait_until(
        lambda: not errors_in(ask(connection, "InitializeShareGroupState", 0, GroupId="t", Topics=topics)),
        60,
        "the share partitions are initialized",
    )
    queue.feed(1, partitions - 1)
    member = stage.stack.enter_context(queue.member())

    def work() -> None:
        assert member.poll(MaxWaitMs=50000), member.answer

    return node, work


def static_rejoin(stage: Stage, members: int) -> Prepared:
    """One static member of a large classic group restarts."""
    node = stage.node({"group.initial.rebalance.delay.ms": "3000"})
    connections = [stage.connect(node) for _ in range(members)]
    coordinator_port(connections[0])

    def join(number: int) -> None:
        group = {"GroupId": "g", "SessionTimeoutMs": 600000, "RebalanceTimeoutMs": 600000, "ProtocolType": "consumer"}
        protocols = [{"Name": name, "Metadata": b"m" * 20} for name in ("range", "cooperative-sticky")]
        messages.send(connections[number], "JoinGroup", 5, **group, GroupInstanceId=f"i{number}", Protocols=protocols)

    for number in range(members):
        join(number)
    joined = [must(messages.receive(connection, "JoinGroup", 5)) for connection in connections]
    leader = next(one for one in joined if one["Members"])
    assert len(leader["Members"]) == members
    must(ask(connections[0], "SyncGroup", 3, GroupId="g", GenerationId=1, MemberId=leader["MemberId"]))

    def work() -> None:
        join(members - 1)
        assert must(messages.receive(connections[-1], "JoinGroup", 5))["GenerationId"] == 1

    return node, work


def offset_fetch(stage: Stage, groups: int) -> Prepared:
    """One OffsetFetch for all groups, whose commits of 50 partitions each wait for a paused follower."""
    long = {"offsets.commit.timeout.ms": "120000", "broker.session.timeout.ms": "120000"}
    cluster = stage.cluster({"offsets.topic.num.partitions": "1", "replica.lag.time.max.ms": "120000", **long})
    cluster.create("t", 50)
    port = coordinator_port(stage.connect(cluster.nodes[0]))
    node = next(one for one in cluster.nodes if one.port == port)
    reader = stage.connect(node)
    wait_until(lambda: reader.metadata(["t"])[1]["t"][0] == 0, 30, "the coordinator knows the topic")
    next(one for one in cluster.nodes if one is not node).process.send_signal(signal.SIGSTOP)
    for number in range(groups):
        send_commit(stage.connect(node), f"g{number}", "t", range(50))
    log_end = [{"Name": "__consumer_offsets", "Partitions": [{"Timestamp": -1}]}]
    wait_until(
        lambda: ask(reader, "ListOffsets", 1, ReplicaId=-2, Topics=log_end)["Topics"][0]["Partitions"][0]["Offset"]
        == 50 * groups,
        60,
        "all commits are appended",
    )
    asked = [{"GroupId": f"g{number}", "Topics": None} for number in range(groups)]
    return node, lambda: must(ask(reader, "OffsetFetch", 8, Groups=asked))


def delete_topics(stage: Stage, topics: int) -> Prepared:
    """All topics are deleted at once, beside 50 groups for each, which have an offset of it."""
    node = stage.node({"offsets.topic.num.partitions": "50"})
    connection = stage.connect(node)
    names = [f"t{number}" for number in range(topics)]
    created = [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1} for name in names]
    must(ask(connection, "CreateTopics", 4, Topics=created, timeoutMs=120000))
    coordinator_port(connection)
    for name in names:
        for number in range(50):
            send_commit(connection, f"{name}-{number}", name, [0])
        for earlier in range(49, -1, -1):
            assert connection.receive(connection.correlation - earlier).data[-2:] == b"\0\0"

    def offsets_written() -> int:
        return sum(connection.list_offset("__consumer_offsets", p)[1] for p in range(50))

    def work() -> None:
        must(ask(connection, "DeleteTopics", 3, TopicNames=names, TimeoutMs=120000))
        wait_until(lambda: offsets_written() == 2 * 50 * topics, 120, "every offset has its tombstone", interval=0.1)

    return node, work


def describe_configs(stage: Stage, topics: int) -> Prepared:
    """A console asks for the settings of all topics, with their synonyms and documentation."""
    node = stage.node()
    connection = stage.connect(node)
    names = [f"t{number}" for number in range(topics)]
    created = [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1} for name in names]
    must(ask(connection, "CreateTopics", 4, Topics=created, timeoutMs=120000))
    resources = [{"ResourceType": 2, "ResourceName": name, "ConfigurationKeys": None} for name in names]

    def work() -> None:
        messages.send(
            connection, "DescribeConfigs", 4, Resources=resources, IncludeSynonyms=True, IncludeDocumentation=True
        )
        assert connection.receive().data.count(b"segment.jitter.ms") >= topics

    return node, work


def unknown_producers(stage: Stage, producers: int) -> Prepared:
    """After a restart, the first batch of every producer is out of sequence, on a log of 20 MB of small batches."""
    node = stage.node()
    node.create_topic("t")
    connection = stage.connect(node)
    now = int(time.time() * 1000)
    for producer in range(producers):
        assert connection.produce("t", 0, wire.record_batch([(None, b"v")], producer, 0, 0, now))[0] == 0
    small = wire.record_batch([(None, b"v" * 30)], timestamp=now)
    for _ in range(200):
        for _ in range(1000):
            connection.send_produce("t", 0, small, acks=0)
        connection.api_versions()
    for producer in range(producers):
        assert connection.produce("t", 0, wire.record_batch([(None, b"v")], producer, 0, 1, now))[0] == 0
    node.stop()
    node.start(prefix=stage.prefix)
    connections = [stage.connect(node) for _ in range(producers)]
    wait_until(lambda: connections[0].list_offset("t", 0)[0] == 0, 60, "the partition has a leader")

    def work() -> None:
        for producer, one in enumerate(connections):
            one.send_produce("t", 0, wire.record_batch([(None, b"v")], producer, 0, 0, now))
        for one in connections:
            assert one.produce_answer()[0] in (0, OUT_OF_ORDER_SEQUENCE_NUMBER)

    return node, work


WORKLOADS: dict[str, tuple[Workload, int]] = {
    workload.__name__: (workload, size)
    for workload, size in (
        (retention, 600),
        (wide_produce, 1500),
        (first_share_fetch, 3000),
        (static_rejoin, 3000),
        (offset_fetch, 700),
        (describe_configs, 5000),
        (delete_topics, 2000),
        (unknown_producers, 100),
    )
}
