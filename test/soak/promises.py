# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Compares what the clients have reported with each copy of a partition, by doc/operations/guarantees.md. Pure."""

import itertools
from collections import defaultdict
from dataclasses import dataclass, field
from typing import NamedTuple

from soak.workload import RETENTION_BYTES


class Barrier(NamedTuple):
    """Each partition has acknowledged an acks=all record that was sent after `begun`. The epochs were read then."""

    begun: float
    ended: float
    leader_epochs: dict[str, int]


@dataclass
class History:
    barriers: list[Barrier] = field(default_factory=list)
    # (from, until): all copies of an unsynced record of that time may be lost. It begins at the last sync of all disks.
    losses: list[tuple[float, float]] = field(default_factory=list)
    has_holes: bool = False  # such a record may also be missing from some replicas only

    # (from, until): from the first snapshot of a backup to its restore. A restore can lack any record of that time.
    restores: list[tuple[float, float]] = field(default_factory=list)

    def is_after_backup(self, time):
        return any(since <= time <= until for since, until in self.restores)

    def may_have_lost(self, begun, ended):
        return any(begun <= until and ended >= since for since, until in self.losses)

    def had_one_leader(self, partition, begun, ended):
        """The partition had one leader from `begun` until it had replicated all that it had at `ended`."""
        before = [barrier.leader_epochs[partition] for barrier in self.barriers if barrier.ended < begun]
        after = [barrier.leader_epochs[partition] for barrier in self.barriers if barrier.begun > ended]
        return bool(before and after) and before[-1] == after[0]


class Promises:
    def __init__(self, producers, journal, history):
        self.producers = {producer.name: producer for producer in producers}
        self.journal, self.history = journal, history
        self.reports = {(entry["producer"], entry["number"]): entry for entry in journal.failed + journal.delivered}
        self.committing = {(entry["producer"], entry["transaction"]) for entry in journal.committing}
        self.committed = {(entry["producer"], entry["transaction"]) for entry in journal.committed}
        # A transaction has ended in all partitions once its producer delivers a record of a later one.
        self.open_in_backup = set()
        for since, until in history.restores:
            ended = {e["producer"]: e["transaction"] for e in journal.delivered if e["time"] < since}
            self.open_in_backup |= {
                (e["producer"], e["transaction"])
                for e in self.reports.values()
                if e["time"] <= until and e["transaction"] >= ended.get(e["producer"], 0)
            }
        self.may_be_visible = self.committing | self.open_in_backup
        self.checked = 0  # how often a promised record was looked for

    def _is_exposed(self, entry):
        """A failure may have taken all copies of the record. Its producer may then repeat or fail it too."""
        synced = all(topic.synced for topic in self.producers[entry["producer"]].topics)
        return not synced and self.history.may_have_lost(entry.get("sent", entry["time"]), entry["time"])

    def _is_promised(self, entry, committed):
        mode = self.producers[entry["producer"]].mode
        if mode == "transactional":
            return (entry["producer"], entry["transaction"]) in committed
        if self.history.is_after_backup(entry["time"]):
            return False
        if mode == "acks1" and not self.history.had_one_leader(entry["partition"], entry["sent"], entry["time"]):
            return False
        return not self._is_exposed(entry)

    def _transaction_of(self, record):
        return record.producer, self.reports.get((record.producer, record.number), {}).get("transaction")

    def violations(self, topics, copies):
        """copies: {partition: [Copy]}. Yields one sentence for each broken promise."""
        for entry in self.journal.failed + self.journal.restarted:
            if self.producers[entry["producer"]].mode == "idempotent" and not self._is_exposed(entry):
                yield f"an idempotent producer without a timeout has failed: {entry}"
        # A commit without a response counts everywhere once it shows anywhere.
        visible = {self._transaction_of(r) for views in copies.values() for copy in views for r in copy.records}
        committed = (self.committed | (self.committing & visible)) - self.open_in_backup
        for topic in topics:
            for partition in topic.partitions:
                delivered = [entry for entry in self.journal.delivered if entry["partition"] == partition]
                for copy in copies[partition]:
                    found = itertools.chain(
                        self._missing(topic, copy, delivered, committed),
                        self._unexpected(copy),
                        self._differences(topic, copy, copies[partition][0]),
                    )
                    yield from (f"{partition}, {copy.owner}: {sentence}" for sentence in found)

    def _missing(self, topic, copy, delivered, committed):
        offsets = {(record.producer, record.number): record.offset for record in copy.records}
        first_numbers = {record.producer: record.number for record in reversed(copy.records)}
        last_of_key = defaultdict(int, {record.key: record.number for record in copy.records})
        for entry in filter(self._is_exposed, self.journal.failed + delivered if topic.compacted else ()):
            last_of_key[entry["key"]] = max(last_of_key[entry["key"]], entry["number"])
        has_expired = topic.expires and (copy.size is None or copy.size >= RETENTION_BYTES)
        for entry in delivered:
            if not self._is_promised(entry, committed):
                continue
            self.checked += 1
            number, offset = entry["number"], offsets.get((entry["producer"], entry["number"]))
            if offset is not None:
                if entry["offset"] not in (offset, -1):
                    yield f"offset {offset} has a record that was reported elsewhere: {entry}"
            elif not (topic.compacted and last_of_key[entry["key"]] > number):
                if not (has_expired and number < first_numbers.get(entry["producer"], 0)):
                    yield f"a record is lost: {entry}"

    def _unexpected(self, copy):
        last = {}
        for record in copy.records:
            mode = self.producers[record.producer].mode
            if mode == "transactional" and self._transaction_of(record) not in self.may_be_visible:
                yield f"{record} is visible, and its transaction was never committed"
            # A producer that has had a fatal error reports nothing more.
            report = self.reports.get((record.producer, record.number))
            if mode == "acks1" or not report or self._is_exposed(report):
                continue
            if record.producer in last and record.number <= last[record.producer].number:
                yield f"{record} is a duplicate or out of order, after {last[record.producer]}"
            last[record.producer] = record

    def _differences(self, topic, copy, reference):
        """Replicas compact and expire at their own pace, but must end with the same value for each key."""
        mine, theirs = set(copy.records), set(reference.records)
        if topic.compacted:
            mine, theirs = (set({r.key: r for r in each.records}.values()) for each in (copy, reference))
        start = max(min(each).offset if each else 0 for each in (mine, theirs)) if topic.expires else 0
        different = [record for record in mine ^ theirs if record.offset >= start]
        if self.history.has_holes:
            exposed_keys = {entry["key"] for entry in self.reports.values() if self._is_exposed(entry)}
            different = [record for record in different if record.key not in exposed_keys]
        if different:
            yield f"it differs from {reference.owner} in {len(different)} records, from {min(different)} on"
