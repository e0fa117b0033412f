# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Transactions on the raw wire, in either protocol, with clients that follow leaders and coordinators.

    with Producer(nodes, "id", NEW) as producer:
        producer.write("t", 0, b"key"); producer.send_offset("group", "t", 7); producer.end(commit=True)
    read_committed(nodes, "t")                    # [(key, value)]

An error after which the common clients do not try again is raised as Refused.
"""

import collections
import struct

from lib import wire
from lib.messages import ask
from lib.node import wait_until

GROUP, TRANSACTION = 0, 1  # kinds of coordinators; a place is (one of these, id) or (topic, partition)
OLDEST = {"Produce": 10, "TxnOffsetCommit": 3, "EndTxn": 3}  # Apache Kafka 3.7
OLD = {"Produce": 11, "TxnOffsetCommit": 4, "EndTxn": 4}
NEW = {"Produce": 12, "TxnOffsetCommit": 5, "EndTxn": 5}  # transaction version 2
PASSING = {3, 5, 6, 7, 14, 15, 16, 19, 20, 51, 78, 88}
TRANSACTION_ABORTABLE = 120
CONTROL = 0x20


class Refused(AssertionError):
    def __init__(self, what, code):
        super().__init__(f"{what}: error {code}")
        self.code = code


def _error_in(answer):
    if isinstance(answer, dict):
        return answer.get("ErrorCode") or answer.get("PartitionErrorCode") or _error_in(list(answer.values()))
    return next(filter(None, map(_error_in, answer)), 0) if isinstance(answer, list) else 0


def node_of(nodes, place):
    """The leader or the coordinator, once one runs."""

    def named_by(node):
        kind, key = place
        try:
            with node.connect() as connection:
                if isinstance(kind, str):
                    return connection.replicas([kind])[kind].get(key, [-1])[0]
                return ask(connection, "FindCoordinator", 3, KeyType=kind, Key=key)["NodeId"]
        except OSError:
            return -1

    def attempt():
        running = {int(node.properties["node.id"]): node for node in nodes if node.running()}
        return next((running[named] for named in map(named_by, running.values()) if named in running), None)

    return wait_until(attempt, 90, f"a node for {place}", interval=0.1)


def _request_timeout(node):
    """Apache Kafka 3.7 loads its transaction coordinator again when the ISR changes, and never responds to a request
    whose append was pending (KAFKA-15468). A client repeats it after its default timeout. Other nodes must respond."""
    return 30 if node.kind.startswith("kafka-3.7.") else 90


class Client:
    """For one thread at a time."""

    def __init__(self, nodes):
        self.nodes, self.connections = nodes, {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        while self.connections:
            self.connections.popitem()[1].close()

    def call(self, place, api, version, **fields):
        errors = []

        def attempt():
            try:
                if place not in self.connections:
                    node = node_of(self.nodes, place)
                    self.connections[place] = node.connect(timeout=_request_timeout(node))
                answer = ask(self.connections[place], api, version, **fields)
                error = _error_in(answer)
                if not error:
                    return answer
                if error not in PASSING:
                    raise Refused(f"{api} {version} for {place} {fields.get('TransactionalId', '')}", error)
                errors.append(error)
            except OSError as problem:
                errors.append(problem)
            if place in self.connections:
                self.connections.pop(place).close()
            return None

        return wait_until(attempt, 90, lambda: f"{api} for {place}: {errors[-5:]}", interval=0.05)

    def stable_offset(self, group, topic):
        """What the group has committed for partition 0, once no transaction has an offset pending."""
        topics = [{"Name": topic, "PartitionIndexes": [0]}]
        answer = self.call((GROUP, group), "OffsetFetch", 7, GroupId=group, Topics=topics, RequireStable=True)
        return answer["Topics"][0]["Partitions"][0]["CommittedOffset"]


class Producer(Client):
    def __init__(self, nodes, name, protocol):
        super().__init__(nodes)
        self.name, self.protocol = name, protocol
        self.start_anew()

    def start_anew(self, timeout_ms=900000):
        """As the next process with this id does: what is open is aborted."""
        self.identity = {"TransactionalId": self.name}
        self._take_epoch(self._ask_coordinator("InitProducerId", 4, TransactionTimeoutMs=timeout_ms))

    def _take_epoch(self, answer):
        self.identity.update(ProducerId=answer["ProducerId"], ProducerEpoch=answer["ProducerEpoch"])
        self.sequences = collections.Counter()

    def _ask_coordinator(self, api, version, **fields):
        return self.call((TRANSACTION, self.name), api, version, **self.identity, **fields)

    def write(self, topic, partition, *keys, add=True):
        place = topic, partition
        if add and self.protocol is not NEW:
            fields = {**self.identity, "Topics": [{"Name": topic, "Partitions": [partition]}]}
            self._ask_coordinator("AddPartitionsToTxn", 3, **{f"V3AndBelow{key}": fields[key] for key in fields})
        stamp = self.identity["ProducerId"], self.identity["ProducerEpoch"], self.sequences[place]
        batch = wire.record_batch([(key, self.name.encode()) for key in keys], *stamp, transactional=True)
        data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}]
        self.call(place, "Produce", self.protocol["Produce"], **self.identity, Acks=-1, TimeoutMs=30000, TopicData=data)
        self.sequences[place] += len(keys)

    def send_offset(self, group, topic, offset):
        if self.protocol is not NEW:
            self._ask_coordinator("AddOffsetsToTxn", 3, GroupId=group)
        fields = {"GroupId": group, "Topics": [{"Name": topic, "Partitions": [{"CommittedOffset": offset}]}]}
        self.call((GROUP, group), "TxnOffsetCommit", self.protocol["TxnOffsetCommit"], **self.identity, **fields)

    def end(self, commit):
        answer = self._ask_coordinator("EndTxn", self.protocol["EndTxn"], Committed=commit)
        if self.protocol is NEW:
            self._take_epoch(answer)


class Consumer(Client):
    """Reads what is committed in one partition into `records`: [(key, value)]."""

    def __init__(self, nodes, topic, partition=0):
        super().__init__(nodes)
        self.place, self.position, self.records = (topic, partition), 0, []

    def poll(self):
        topic, partition = self.place
        wanted = {"Partition": partition, "FetchOffset": self.position, "PartitionMaxBytes": 1 << 16}
        topics = [{"Topic": topic, "Partitions": [wanted]}]
        answer = self.call(self.place, "Fetch", 10, IsolationLevel=1, MinBytes=1, MaxWaitMs=200, Topics=topics)
        told = answer["Responses"][0]["Partitions"][0]
        aborts = sorted((entry["FirstOffset"], entry["ProducerId"]) for entry in told["AbortedTransactions"] or ())
        aborting, data = set(), told["Records"] or b""
        while len(data) >= 61:
            base, size, attributes, last_delta, producer = struct.unpack_from(">qi9xhi16xq", data)
            if len(data) < 12 + size:
                break
            records, data = wire.read_batches(data[: 12 + size]), data[12 + size :]
            self.position = base + last_delta + 1
            while aborts and aborts[0][0] < self.position:
                aborting.add(aborts.pop(0)[1])
            if attributes & CONTROL:
                aborting.discard(producer)
            elif producer not in aborting:
                self.records += [record[1:] for record in records]
        return self.records

    def read_to_end(self):
        """Waits for the transactions that are open."""
        topics = [{"Name": self.place[0], "Partitions": [{"PartitionIndex": self.place[1], "Timestamp": -1}]}]
        answer = self.call(self.place, "ListOffsets", 5, ReplicaId=-1, Topics=topics)
        end = answer["Topics"][0]["Partitions"][0]["Offset"]

        def arrived():
            if self.position < end:
                self.poll()
            return self.position >= end

        wait_until(arrived, 90, lambda: f"a transaction hangs in {self.place} at {self.position} of {end}", interval=0)
        return self.records


def read_committed(nodes, topic, partition=0):
    with Consumer(nodes, topic, partition) as consumer:
        return consumer.read_to_end()
