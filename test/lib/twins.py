# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A cluster that a twin with another controller can be compared with: a controller of one kind, three brokers of Apache
Kafka (101, 102, 103), and a virtual machine that runs Apache Kafka's tools one after the other.

    with Twin("castellan") as twin:
        for phase in twin.phases():             # "up", "stopped", ...: what broker 103 goes through
            code, out, errors = twin.answer(command)   # a lib.command_files.Command
"""

import re
import struct

from lib import wire
from lib.command_files import FILES, Command, parsed, unescaped
from lib.kafka_tools import MAIN_CLASSES, ToolBox
from lib.node import CLUSTER_ID, wait_until
from lib.quorum import Broker, Quorum

TOPIC, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS = 2, 32, 44
MARK = "mark"  # a topic whose retention.ms counts the changes: who knows a count knows all that came before it
PROPERTIES = {
    "initial.broker.registration.timeout.ms": "300000",  # three brokers start at once
    # On a busy machine a JVM can miss the default 9 s. The tools then refuse a fenced broker as unknown.
    "broker.session.timeout.ms": "40000",
    "auto.leader.rebalance.enable": "false",  # leaders change when a command says so
    "unclean.leader.election.interval.ms": "1000",
    "default.replication.factor": "3",
    "offsets.topic.num.partitions": "1",
    "offsets.topic.replication.factor": "3",
    "transaction.state.log.num.partitions": "1",
    "transaction.state.log.replication.factor": "3",
    "share.coordinator.state.topic.num.partitions": "1",
    "share.coordinator.state.topic.replication.factor": "3",
}


class Twin:
    def __init__(self, kind: str, broker_kind: str = "kafka", tools=None):
        self.kind = kind
        self.tools = tools or ToolBox()
        self.quorum = Quorum([kind], broker_kind, start=False)
        self.brokers = [self.quorum.broker, *(Broker(broker_kind, 102 + i) for i in range(2))]
        self.controllers = self.quorum.controllers
        self.changes = 1
        self.files = 0

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.tools.end()
        for node in [*self.controllers, *self.brokers]:
            node.close()

    def phases(self):
        """Leads the cluster through them, and names each once it is there and every broker knows."""
        self.start()
        self.wait_for_brokers(101, 102, 103)
        yield "up"
        changing = self.brokers[2]
        changing.stop()
        self.wait_for_brokers(101, 102)
        yield "stopped"
        changing.start()
        self.wait_for_brokers(101, 102, 103)
        changing.kill()
        self.wait_for_brokers(101, 102)  # there after the session, here at once
        yield "killed"
        self.unregister()
        yield "unregistered"
        changing.start()
        self.wait_for_brokers(101, 102, 103)
        yield "back"
        self.unregister()
        self.wait_for_brokers(101, 102)
        yield "unregistered alive"

    def unregister(self) -> None:
        code, _, errors = self.answer(parsed("kafka-cluster unregister --id 103"))
        assert code == 0, errors

    def start(self) -> None:
        for nodes in (self.controllers, self.brokers):
            for node in nodes:
                node.properties["controller.quorum.bootstrap.servers"] = self.quorum.bootstrap_controllers
                node.properties.update(PROPERTIES)
                self.format(node)
                node.start(wait=False)
            for node in nodes:
                node.wait_ready(timeout=120)
            # An Apache Kafka broker that starts during an election may never find the leader.
            self.quorum.wait_until_the_leader_is_named()
        # Where the coordinators are is no accident here.
        with self.brokers[0].connect(timeout=30) as connection:
            everywhere = [[101, 102, 103]]
            assert connection.create_topic(MARK, replicas=everywhere) == 0
            compacted = {"cleanup.policy": "compact", "segment.bytes": "104857600"}
            for name in ("__consumer_offsets", "__transaction_state", "__share_group_state"):
                assert connection.create_topic(name, configs=compacted, replicas=everywhere) == 0

    def format(self, node) -> None:
        if node.kind == "castellan":
            node.format()
            return
        arguments = ["format", "-t", CLUSTER_ID, "-c", str(node.write_properties()), *getattr(node, "initial", [])]
        code, out, errors = self.tools.run([MAIN_CLASSES["kafka-storage"], *arguments], "", 60)
        assert code == 0, out + errors

    # -- questions

    def answer(self, command: Command, timeout: float = 90) -> tuple[int, str, str]:
        """(exit code, standard output, standard error), with nodes named by their ids."""
        words = [self.word(command, i) for i in range(len(command.arguments))]
        code, out, errors = self.tools.run([MAIN_CLASSES[command.tool], *words], command.input, timeout)
        if not command.only_looks:
            self.wait_until_known()
        return code, self.named(out), self.named(errors)

    def word(self, command: Command, place: int) -> str:
        word = command.arguments[place]
        if word == "BROKERS":
            return ",".join(broker.bootstrap for broker in self.brokers)
        if word == "CONTROLLERS":
            return self.quorum.bootstrap_controllers
        if place and command.arguments[place - 1] in FILES:
            self.files += 1
            path = self.brokers[0].folder / f"argument-{self.files}"
            path.write_text(unescaped(word))
            return str(path)
        return word

    def named(self, text: str) -> str:
        """Without the folders and ports of this run."""
        for node in [*self.controllers, *self.brokers]:
            text = text.replace(str(node.folder), f"<{node.properties['node.id']}>")
            for port in {node.port, node.controller_port}:
                text = re.sub(rf"\b{port}\b", f"<{int(node.properties['node.id']):03}>", text)
        return text

    # -- what the brokers know

    def running(self) -> list[Broker]:
        return [broker for broker in self.brokers if broker.running()]

    def wait_until_known(self) -> None:
        """Every running broker knows all that the controllers have acknowledged until now."""
        self.changes += 1
        value = str(3_600_000 + self.changes)
        entry = wire.string("retention.ms") + b"\0" + wire.string(value)
        resource = struct.pack(">b", TOPIC) + wire.string(MARK)
        with self.brokers[0].connect(timeout=30) as connection:
            reader = connection.call(INCREMENTAL_ALTER_CONFIGS, 0, wire.array([resource + wire.array([entry])]) + b"\0")
            reader.int32()
            errors = reader.array(lambda: (reader.int16(), reader.string(), reader.int8(), reader.string()))
            assert errors[0][0] == 0, errors
        for broker in self.running():
            with broker.connect(timeout=30) as connection:

                def known(connection=connection):
                    body = wire.array([resource + wire.array([wire.string("retention.ms")])]) + b"\0"
                    return value.encode() in connection.call(DESCRIBE_CONFIGS, 1, body).data

                wait_until(known, 30, f"broker {broker.properties['node.id']} knows change {self.changes}")

    def wait_for_brokers(self, *ids: int) -> None:
        """Those and no others are there, as each says, and in sync with whatever partition of theirs has a leader."""
        for broker in self.running():
            with broker.connect(timeout=30) as connection:

                def agrees(connection=connection):
                    brokers, partitions = cluster_of(connection)
                    led = [(replicas, isr) for replicas, isr in partitions if isr & brokers]
                    return brokers == set(ids) and all(replicas & brokers <= isr <= brokers for replicas, isr in led)

                wait_until(agrees, 60, f"broker {broker.properties['node.id']} says that {ids} are there and in sync")


def cluster_of(connection):
    """({id of a broker that is there}, [({replicas}, {those in sync}) of each partition])"""
    reader = connection.call(wire.METADATA, 1, struct.pack(">i", -1))
    brokers = reader.array(lambda: (reader.int32(), reader.string(), reader.int32(), reader.string())[0])
    reader.int32()  # the controller

    def partition():
        reader.raw(2 + 4 + 4)  # error, index, leader
        return set(reader.array(reader.int32)), set(reader.array(reader.int32))

    topics = reader.array(lambda: (reader.raw(2), reader.string(), reader.int8(), reader.array(partition))[3])
    return set(brokers), [one for partitions in topics for one in partitions]
