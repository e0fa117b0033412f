# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What transactions promise, checked from outside while nodes die or change their kind."""

import collections
import contextlib
import itertools
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from lib.node import wait_until
from lib.transactions import NEW, OLD, Consumer, Producer, read_committed


def name_with_hash(stem, negative):
    """An id whose hashCode in Java, by which it is given a partition, has that sign."""
    for length in itertools.count():
        name = stem + "x" * length
        if (sum(ord(letter) * 31**power for power, letter in enumerate(reversed(name))) >> 31 & 1) == negative:
            return name


def _producers(stack, nodes, stem, count, protocols=(OLD, NEW)):
    """Each four have both protocols with both signs."""
    return [
        stack.enter_context(Producer(nodes, name_with_hash(f"{stem}-{i}", i // 2 % 2), protocols[i % len(protocols)]))
        for i in range(count)
    ]


@contextlib.contextmanager
def open_transactions(nodes, topic, stem):
    """Transactions with a record and an offset each stay open, and unseen, during the block. After it a third of them
    is committed, a third aborted and a third fenced. Nobody else writes to the topic; `stem` begins their new ids."""
    with contextlib.ExitStack() as stack:
        before = read_committed(nodes, topic)
        producers = _producers(stack, nodes, stem, 12)
        for producer in producers:
            producer.write(topic, 0, b"before")
            producer.send_offset(producer.name, topic, 1)
        yield
        seen = stack.enter_context(Consumer(nodes, topic)).poll()
        assert seen == before[: len(seen)], f"open or aborted records are read: {seen}"
        committing, aborting, fenced = producers[:4], producers[4:8], producers[8:]
        for producer in committing:
            producer.write(topic, 0, b"after")
            producer.end(commit=True)
        for producer in aborting:
            producer.end(commit=False)
        for producer in fenced:
            producer.start_anew()
        wanted = before + [(key, producer.name.encode()) for key in (b"before", b"after") for producer in committing]
        found = read_committed(nodes, topic)
        assert found == wanted, f"read {found}, committed {wanted}"
        offsets = [producer.stable_offset(producer.name, topic) for producer in producers]
        assert offsets == [1] * 4 + [-1] * 8, offsets


class Traffic(contextlib.ExitStack):
    """Producers that commit, abort or abandon transactions over two partitions and an offset, `pause` seconds apart,
    and a consumer at the end of each partition. Every outcome is known, since each request is repeated until answered.
    """

    def __init__(self, nodes, topic, partitions, producers, pause=0, protocols=(OLD, NEW)):
        super().__init__()
        self.nodes, self.topic, self.pause = nodes, topic, pause
        self.producers = _producers(self, nodes, topic, producers, protocols)
        self.consumers = [self.enter_context(Consumer(nodes, topic, index)) for index in range(partitions)]
        self.committed = collections.defaultdict(list)  # (producer, partition): keys
        self.ends = {producer: [] for producer in self.producers}
        self.stopping = threading.Event()
        pool = self.enter_context(ThreadPoolExecutor(producers + partitions))
        self.callback(self.stopping.set)
        self.tasks = [pool.submit(self._produce, producer) for producer in self.producers]
        self.tasks += [pool.submit(self._consume, consumer) for consumer in self.consumers]

    def _produce(self, producer):
        chance, ends, offset = random.Random(producer.name), self.ends[producer], -1
        while not self.stopping.wait(self.pause):
            end = chance.choices(("commit", "abort", "abandon"), (6, 3, 1))[0]
            keys = [f"{len(ends)}.{i} {end}".encode() for i in range(chance.randint(1, 3))]
            partitions = chance.sample(range(len(self.consumers)), 2)
            for partition in partitions:
                producer.write(self.topic, partition, *keys)
            producer.send_offset(producer.name, self.topic, len(ends))
            if end == "abandon":
                producer.start_anew()
                self._check_offset(producer, offset)
            else:
                producer.end(end == "commit")
            if end == "commit":
                offset = len(ends)
                for partition in partitions:
                    self.committed[producer, partition] += keys
            ends.append(end)
        self._check_offset(producer, offset)

    def _check_offset(self, producer, wanted):
        found = producer.stable_offset(producer.name, self.topic)
        assert found == wanted, f"group {producer.name} is at {found}, committed was {wanted}"

    def _consume(self, consumer):
        while not self.stopping.is_set():
            consumer.poll()

    def wait_for_next(self):
        """Until each producer has begun and ended a transaction."""
        goals = {producer: len(ends) + 2 for producer, ends in self.ends.items()}

        def behind():
            for task in self.tasks:
                if task.done():
                    task.result()
            return [producer.name for producer, goal in goals.items() if len(self.ends[producer]) < goal]

        wait_until(lambda: not behind(), 120, lambda: f"{behind()} go on")

    def check(self):
        """Stops. What was read, then and now, is what was committed, once and in order. Counts each kind of end."""
        self.stopping.set()
        for task in self.tasks:
            task.result()
        for partition, consumer in enumerate(self.consumers):
            records = consumer.read_to_end()
            for producer in self.producers:
                read = [key for key, writer in records if writer == producer.name.encode()]
                for found, wanted in itertools.zip_longest(read, self.committed[producer, partition]):
                    assert found == wanted, f"{producer.name}, partition {partition}: read {found}, next was {wanted}"
            assert read_committed(self.nodes, self.topic, partition) == records, f"partition {partition} has changed"
        return dict(collections.Counter(itertools.chain(*self.ends.values())))
