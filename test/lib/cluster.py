# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Three nodes, controller and broker together each, that hold every record three times; and a client that writes to
one partition of theirs.

with Cluster() as cluster:                    # kinds: one of "castellan", "kafka" for each node
    cluster.create("t")
    writer = Writer(cluster, "t").start()
    cluster.leader("t").kill()
    writer.wait_for_next()                    # seconds until a record was acknowledged again
    writer.stop(); writer.check()             # each acknowledged record is there, once and in order
"""

import struct
import threading
import time

from lib import wire
from lib.node import Node, wait_until
from lib.paths import system_under_test
from lib.quorum import Controller

AGAIN = {3, 5, 6, 7, 13, 14, 19, 20, 56, 72, 74, 75, 100}  # errors after which a producer tries again
DUPLICATE_SEQUENCE = 46


class Member(Controller):
    """A node that is a broker too."""

    def __init__(self, kind, node_id, folder=None):
        super().__init__(kind, node_id, folder)
        listeners = f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}"
        self.properties.update(
            {
                "process.roles": "broker,controller",
                "listeners": listeners,
                "advertised.listeners": listeners,
                "default.replication.factor": "3",
                "min.insync.replicas": "2",
                "offsets.topic.replication.factor": "3",
                "transaction.state.log.num.partitions": "5",
                "transaction.state.log.replication.factor": "3",
                "transaction.state.log.min.isr": "2",
                "share.coordinator.state.topic.num.partitions": "5",
                "share.coordinator.state.topic.replication.factor": "3",
            }
        )

    ready = Node.ready


class Cluster:
    def __init__(self, kinds=None, properties=None, start=True):
        kinds = kinds or [system_under_test()] * 3
        self.nodes = [Member(kind, i + 1) for i, kind in enumerate(kinds)]
        servers = ",".join(f"127.0.0.1:{n.controller_port}" for n in self.nodes)
        voters = ",".join(f"{n.node_id}@127.0.0.1:{n.controller_port}:{n.directory_id}" for n in self.nodes)
        for node in self.nodes:
            node.properties.update({"controller.quorum.bootstrap.servers": servers, **(properties or {})})
            node.initial = ["--initial-controllers", voters]
        if start:
            for node in self.nodes:
                node.format()
                node.start(wait=False)
            for node in self.nodes:
                node.wait_ready()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.close()

    @property
    def bootstrap(self):
        return ",".join(node.bootstrap for node in self.nodes)

    def node(self, node_id):
        return next(node for node in self.nodes if node.node_id == node_id)

    def ask(self, question, timeout=30, what="an answer"):
        """question(connection) of any node that runs, until its answer is true."""

        def attempt():
            for node in self.nodes:
                if not node.running():
                    continue
                try:
                    with node.connect(timeout=5) as connection:
                        if answer := question(connection):
                            return answer
                except (OSError, ValueError):
                    continue
            return None

        return wait_until(attempt, timeout, what, interval=0.005)

    def create(self, name, partitions=1, **configs):
        """With as many replicas as there are nodes."""
        pairs = wire.array(wire.string(k.replace("_", ".")) + wire.nullable_string(str(v)) for k, v in configs.items())
        body = wire.array(
            [wire.string(name) + struct.pack(">ih", partitions, len(self.nodes)) + wire.array([]) + pairs]
        ) + struct.pack(">ib", 30000, 0)

        def attempt(connection):
            reader = connection.call(wire.CREATE_TOPICS, 2, body)
            reader.int32()
            return reader.array(lambda: (reader.string(), reader.int16(), reader.string()))[0][1] in (
                0,
                wire.TOPIC_ALREADY_EXISTS,
            )

        self.ask(attempt, what=f"topic {name} is created")
        self.ask(lambda c: c.metadata([name])[1][name][0] == 0, what=f"topic {name} is known")
        return name

    def leader(self, topic, partition=0):
        """The node that leads it, as a node that runs says."""

        def attempt(connection):
            leader = connection.metadata([topic])[1][topic][1].get(partition, (0, -1))[1]
            return leader if leader >= 0 and self.node(leader).running() else None

        return self.node(self.ask(attempt, what=f"{topic}-{partition} has a leader"))

    def in_sync(self, topic, partition=0):
        """The ids of the replicas in sync."""

        def attempt(connection):
            return set(connection.replicas([topic])[topic].get(partition, (-1, [], []))[2])

        return self.ask(attempt, what=f"{topic}-{partition} has replicas")

    def wait_in_sync(self, topic, partitions=1, timeout=60):
        everybody = {node.node_id for node in self.nodes}
        for partition in range(partitions):
            wait_until(
                lambda p=partition: self.in_sync(topic, p) == everybody,
                timeout,
                f"all replicas of {topic}-{partition} are in sync",
            )

    def wait_all_in_sync(self, timeout=60):
        """Every partition there is has a leader and all its replicas, as every node says."""

        def behind():
            found = []
            for node in self.nodes:
                try:
                    with node.connect(timeout=5) as connection:
                        topics = connection.replicas()
                except OSError as problem:
                    found.append(f"node {node.node_id} does not answer: {problem}")
                    continue
                for topic, partitions in topics.items():
                    for number, (leader, replicas, in_sync) in partitions.items():
                        if leader < 0 or set(replicas) != set(in_sync):
                            found.append(f"{topic}-{number} has {in_sync} of {replicas}, says {node.node_id}")
            return found

        wait_until(lambda: not behind(), timeout, lambda: f"all replicas are in sync: {behind()[:5]}", interval=0.1)

    def log_bytes(self, node, topic, partition=0):
        """The partition's segments on that node's disk, behind one another."""
        try:
            return b"".join(path.read_bytes() for path in sorted((node.data / f"{topic}-{partition}").glob("*.log")))
        except FileNotFoundError:  # a segment was replaced meanwhile
            return self.log_bytes(node, topic, partition)


class Writer(threading.Thread):
    """An idempotent producer with acks=all, one record at a time, `pause` seconds apart.

    It goes to whom the metadata names, and sends again what was not acknowledged. key: of each record, from its number.
    """

    def __init__(self, cluster, topic, partition=0, key=lambda number: None, pause=0):
        super().__init__(daemon=True)
        self.pause = pause
        self.cluster, self.topic, self.partition, self.key = cluster, topic, partition, key
        self.acknowledged = []  # (number, offset, when)
        self.errors = {}
        self.going = True
        self.finishing = False
        self.problem = None
        self.producer = cluster.ask(lambda c: c.init_producer_id(), what="a producer id")

    def start(self):
        super().start()
        wait_until(lambda: self.acknowledged or self.problem, 30, "the first record is acknowledged")
        return self

    def run(self):
        connection, number = None, 0
        try:
            while self.going:
                if self.pause:
                    time.sleep(self.pause)
                try:
                    connection = connection or self.cluster.leader(self.topic, self.partition).connect(timeout=5)
                    records = [(self.key(number), b"%d" % number)]
                    batch = wire.record_batch(records, *self.producer, base_sequence=number)
                    error, offset = connection.produce(self.topic, self.partition, batch)
                except OSError as e:
                    error, offset = type(e).__name__, -1
                if error in (0, DUPLICATE_SEQUENCE):
                    self.acknowledged.append((number, offset, time.monotonic()))
                    number += 1
                    if self.finishing:
                        break
                    continue
                self.errors[error] = self.errors.get(error, 0) + 1
                assert isinstance(error, str) or error in AGAIN, f"record {number}: error {error}"
                if connection:
                    connection.close()
                connection = None
        except Exception as problem:  # reported by the main thread
            self.problem = problem
        if connection:
            connection.close()

    def wait_for_next(self, since=None, timeout=60):
        """Seconds from then until the next record was acknowledged."""
        since = since or time.monotonic()

        def after():
            assert self.problem is None, self.problem
            return next((at - since for _, _, at in reversed(self.acknowledged[-50:]) if at > since), None) and min(
                at - since for _, _, at in self.acknowledged if at > since
            )

        return wait_until(
            after, timeout, lambda: f"a record is acknowledged again; errors {self.errors}", interval=0.001
        )

    def finish(self):
        """Stops after the next acknowledgement. After stop(), the log can end with a record that has none."""
        self.finishing = True
        self.join(60)
        assert not self.is_alive(), f"no record is acknowledged; errors {self.errors}"
        self.stop()

    def stop(self):
        self.going = False
        self.join(60)
        assert self.problem is None, self.problem

    def check(self):
        """Every acknowledged record is where the producer was told, and none is there twice."""
        found = self.cluster.ask(lambda c: c.read_all(self.topic, self.partition), what=f"{self.topic} can be read")
        numbers = [int(value) for _, _, value in found]
        assert numbers == sorted(set(numbers)), "records are doubled or out of order"
        there = {offset: int(value) for offset, _, value in found}
        lost = [
            (number, offset) for number, offset, _ in self.acknowledged if offset >= 0 and there.get(offset) != number
        ]
        assert not lost, f"{len(lost)} acknowledged records are not where they were, the first is {lost[0]}"
        return len(found)
