# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The topics, the producers that write to them, and the journal of what the producers have reported."""

import itertools
import json
import os
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

from lib import clients

SOURCES = Path(__file__).parent / "clients"
RETENTION_BYTES = 200_000
LOCAL_RETENTION_BYTES = 50_000
NUMBERS_PER_START = 10**7  # of one producer's records, and of its transactions


@dataclass(frozen=True)
class Topic:
    name: str
    count: int = 1  # of partitions
    synced: bool = True  # False: it opts out
    compacted: bool = False
    expires: bool = False

    @property
    def partitions(self):
        return [f"{self.name}-{index}" for index in range(self.count)]

    def configs(self, is_tiered, is_mixed):
        # Apache Kafka syncs only with flush.messages, and its controllers refuse Castellan's setting.
        if is_mixed:
            syncs = {"flush.messages": 1 if self.synced else 2**63 - 1}
        else:
            syncs = {} if self.synced else {"castellan.sync.enable": "false"}
        remote = {"remote.storage.enable": "true", "local.retention.bytes": LOCAL_RETENTION_BYTES}
        return {
            **(remote if is_tiered and not self.compacted else {}),
            "internal.segment.bytes": 32768,
            **syncs,
            "cleanup.policy": "compact" if self.compacted else "delete",
            "min.cleanable.dirty.ratio": 0.01,
            "retention.bytes": RETENTION_BYTES if self.expires else -1,
            "file.delete.delay.ms": 0 if self.synced else 1000,
        }


@dataclass(frozen=True)
class Producer:
    client: str  # librdkafka or java
    label: str
    mode: str  # idempotent, transactional or acks1
    topics: tuple[Topic, ...]

    @property
    def name(self):
        return f"{self.client}-{self.label}"

    @property
    def partitions(self):
        return [partition for topic in self.topics for partition in topic.partitions]


# No producer writes to both synced and unsynced topics: after a loss, librdkafka may duplicate records in all of them.
SYNCED = (Topic("synced", 3), Topic("expiring", expires=True))
UNSYNCED = (Topic("unsynced", 2, synced=False), Topic("table", synced=False, compacted=True))
TRANSACTIONAL = (Topic("transactions", 2), Topic("transactional-table", compacted=True))
ALL_PRODUCERS = (
    *(
        Producer(client, *rest)
        for client in ("librdkafka", "java")
        for rest in (
            ("synced", "idempotent", SYNCED),
            ("unsynced", "idempotent", UNSYNCED),
            ("transactional", "transactional", TRANSACTIONAL),
        )
    ),
    Producer("java", "acks1", "acks1", UNSYNCED[:1]),
)


@dataclass
class Journal:
    """Each entry is a line of the clients' journals, as README.md describes it."""

    delivered: list = field(default_factory=list)
    failed: list = field(default_factory=list)
    restarted: list = field(default_factory=list)
    committing: list = field(default_factory=list)
    committed: list = field(default_factory=list)


def librdkafka_command(*arguments):
    return [clients.client("confluent").command[0], SOURCES / "librdkafka.py", *arguments]


class Workload:
    def __init__(self, folder, producers, follows, environment=None):
        """follows: a consumer reads during the faults. environment: further variables for the producers."""
        self._environment = os.environ | (environment or {})
        self.folder, self.producers = folder, producers
        self.topics = list(dict.fromkeys(topic for producer in producers for topic in producer.topics))
        self.partitions = [partition for topic in self.topics for partition in topic.partitions]
        self.journal = Journal()
        self.has_stuck_consumer = False  # The running consumer has not reached the last offsets.
        self._commands = {
            client: clients.java_program(SOURCES / "SoakProducers.java") if client == "java" else librdkafka_command()
            for client in {producer.client for producer in producers}
        }
        # In the other topics, a running consumer may miss records that expire, or read records that are lost later.
        self._followed = [p for topic in self.topics if topic.synced and not topic.expires for p in topic.partitions]
        self._follows = follows
        self._processes, self._consumers = {}, {}
        self._first_numbers = itertools.count(0, NUMBERS_PER_START)
        self._read_bytes = dict.fromkeys(self._commands, 0)
        self._last_sent = {}  # (producer, partition): when its newest delivered record was sent

    def start(self, bootstrap, seed, in_flight, producer_bootstrap=None):
        self._settings = bootstrap, producer_bootstrap or bootstrap, seed, in_flight
        self.resume()

    def followed_so_far(self):
        """Returns the lines that the running consumer has printed."""
        path = self.folder / "follow.json"
        return path.read_text().split("\n")[:-1] if path.exists() else []

    def resume(self, followed=()):
        """Starts all clients. The running consumer continues behind those lines of followed_so_far()."""
        bootstrap, producer_bootstrap, seed, in_flight = self._settings
        first_number = next(self._first_numbers)
        if self._follows:
            (self.folder / "follow.json").write_text("".join(f"{line}\n" for line in followed))
            last = dict.fromkeys(self._followed, -1) | dict(json.loads(line)[:2] for line in followed)
            self._start_consumer("follow", bootstrap, [f"{name}:{offset}" for name, offset in last.items()])
        for client, command in self._commands.items():
            journal = self.folder / f"{client}.journal"
            journal.touch()
            own = [f"{p.name}:{p.mode}:{','.join(p.partitions)}" for p in self.producers if p.client == client]
            with open(self.folder / f"{client}.log", "ab") as log:
                arguments = [*command, "produce", producer_bootstrap, journal, str(seed)]
                arguments += [f"{description}:{in_flight}:{first_number}" for description in own]
                self._processes[client] = subprocess.Popen(
                    arguments, stdin=subprocess.PIPE, stdout=log, stderr=log, env=self._environment
                )

    def _read_journals(self):
        for client, process in self._processes.items():
            assert not process.poll(), f"the {client} producers ended with {process.returncode}: see {client}.log"
            with open(self.folder / f"{client}.journal", "rb") as journal:
                journal.seek(self._read_bytes[client])
                text = journal.read()
            whole_lines = text[: text.rfind(b"\n") + 1]
            self._read_bytes[client] += len(whole_lines)
            for entry in map(json.loads, whole_lines.splitlines()):
                getattr(self.journal, entry["event"]).append(entry)
                if entry["event"] == "delivered":
                    self._last_sent[entry["producer"], entry["partition"]] = entry["sent"]

    def without_progress(self, since):
        """Names each producer that has not delivered a record sent after that time to each of its partitions."""
        self._read_journals()
        committers = {entry["producer"] for entry in self.journal.committed if entry["time"] > since}
        return [
            f"{producer.name} delivers nothing to {partition}"
            for producer in self.producers
            for partition in producer.partitions
            if self._last_sent.get((producer.name, partition), 0) <= since
        ] + [
            f"{p.name} commits nothing"
            for p in self.producers
            if p.mode == "transactional" and p.name not in committers
        ]

    def finish(self):
        """Waits until the producers have their results and have ended their transactions."""
        for process in self._processes.values():
            process.stdin.close()
        for process in self._processes.values():
            process.wait(120)
        self._read_journals()

    def kill(self):
        """Ends all clients at once, which leaves their transactions open."""
        self._read_journals()
        self.close()
        self._processes.clear()
        self._consumers.clear()

    def _start_consumer(self, verb, bootstrap, partitions):
        with open(self.folder / f"{verb}.json", "ab") as records, open(self.folder / f"{verb}.log", "ab") as log:
            command = librdkafka_command(verb, bootstrap, *partitions)
            self._consumers[verb] = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=records, stderr=log)

    def _finish_consumer(self, verb, last_offsets=b""):
        self._consumers[verb].communicate(last_offsets, timeout=120)
        assert self._consumers[verb].returncode == 0, f"a consumer has failed: see {verb}.log"
        return [json.loads(line) for line in (self.folder / f"{verb}.json").read_text().splitlines()]

    def consume(self, bootstrap):
        """{reader: [[partition, offset, key, value]]} of a new consumer, and of the one that has run all the time."""
        self._start_consumer("consume", bootstrap, self.partitions)
        records = self._finish_consumer("consume")
        last_offsets = {partition: offset for partition, offset, *_ in records if partition in self._followed}
        try:
            followed = self._finish_consumer("follow", json.dumps(last_offsets).encode()) if self._follows else []
        except subprocess.TimeoutExpired:
            followed, self.has_stuck_consumer = [], True
        return {"the last consumer": records, "the running consumer": followed}

    def close(self):
        for process in [*self._processes.values(), *self._consumers.values()]:
            process.kill()
            process.wait()
            process.stdin.close()
