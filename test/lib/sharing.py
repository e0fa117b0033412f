# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Share groups on the raw wire, without the group coordinator: a group's state, and members' sessions.

    queue = Queue(node, "orders", share_delivery_count_limit=3)      # topic and group of that name
    with queue.member("a") as member:
        member.take()                                                # [(first, last, delivery count)]
        member.acknowledge((0, 4, ACCEPT), (5, 5, RELEASE))          # the error code
"""

import base64

from lib import messages, wire
from lib.messages import ask
from lib.node import wait_until

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
TOPIC, GROUP = 2, 32
NOT_YET = (3, 14, 15, 16)


def configure(node, name, kind=GROUP, **settings):
    configs = [{"Name": key.replace("_", "."), "Value": str(value)} for key, value in settings.items()]
    with node.connect(timeout=30) as connection:
        resource = {"ResourceType": kind, "ResourceName": name, "Configs": configs}
        answer = ask(connection, "IncrementalAlterConfigs", 1, Resources=[resource])["Responses"][0]
    assert answer["ErrorCode"] == 0, answer


class Queue:
    """start: the offset that its state is initialized with; None: it has no state."""

    def __init__(self, node, name, partitions=1, start=0, create=True, topic=None, **settings):
        self.node, self.name, self.partitions = node, name, partitions
        self.topic = topic or name
        if settings:
            configure(node, name, **settings)
        if create:
            node.create_topic(self.topic, partitions)
        with node.connect() as connection:
            self.topic_id = messages.topic_id(connection, self.topic)
        for partition in range(0 if start is None else partitions):
            answer = self.state("InitializeShareGroupState", 0, partition, StateEpoch=1, StartOffset=start)
            assert answer["ErrorCode"] == 0, answer

    def state(self, api, version, partition=0, **fields):
        """The share coordinator's answer, once there is one."""
        key = f"{self.name}:{base64.urlsafe_b64encode(self.topic_id).decode()[:22]}:{partition}"
        topics = [{"TopicId": self.topic_id, "Partitions": [{"Partition": partition, **fields}]}]

        def attempt():
            with self.node.connect(timeout=30) as connection:
                found = ask(connection, "FindCoordinator", 6, KeyType=2, CoordinatorKeys=[key])["Coordinators"][0]
            if found["ErrorCode"]:
                return None
            with wire.Connection(found["Port"], timeout=30) as connection:
                answer = ask(connection, api, version, GroupId=self.name, Topics=topics)["Results"][0]["Partitions"][0]
            return answer["ErrorCode"] not in NOT_YET and answer

        return wait_until(attempt, 60, f"{api} of {key} is answered")

    def wait_done(self, count):
        """Until the share coordinator knows so many offsets to be done with: the log's end less the lag."""

        def done():
            summary = self.state("ReadShareGroupStateSummary", 1)
            return summary["StartOffset"] + summary["DeliveryCompleteCount"]

        wait_until(lambda: done() == count, 60, lambda: f"{done()} offsets are done with, not {count}")

    def feed(self, count, partition=0, size=1, **batch):
        records = [(b"k%d" % i, b"v" * size) for i in range(count)]
        return self.node.produce(self.topic, partition, wire.record_batch(records, **batch))

    def member(self, name="a", node=None):
        return Member(self, name, node or self.node)


class Member(wire.Connection):
    """`answer` is the last one; `records` are those that it brought."""

    def __init__(self, queue, name, node):
        super().__init__(node.port, timeout=60)
        self.queue, self.name, self.epoch, self.answer, self.records = queue, name, 0, {}, []

    def _fields(self, batches, partitions):
        listed = [
            {"FirstOffset": first, "LastOffset": last, "AcknowledgeTypes": types} for first, last, *types in batches
        ]
        named = [{"PartitionIndex": p, "AcknowledgementBatches": [] if p else listed} for p in range(partitions)]
        self.epoch += 1
        return {
            "GroupId": self.queue.name,
            "MemberId": self.name,
            "ShareSessionEpoch": self.epoch - 1,
            "Topics": [{"TopicId": self.queue.topic_id, "Partitions": named}],
        }

    def told(self):
        return [partition for topic in self.answer["Responses"] for partition in topic["Partitions"]]

    def send_fetch(self, *batches, **fields):
        usual = {"MinBytes": 1, "MaxRecords": 500, "BatchSize": 500, **self._fields(batches, self.queue.partitions)}
        messages.send(self, "ShareFetch", 2, **{**usual, **fields})

    def fetched(self):
        self.answer = messages.receive(self, "ShareFetch", 2)
        self.records = [record for told in self.told() for record in wire.read_batches(told["Records"])]
        return [tuple(acquired.values()) for told in self.told() for acquired in told["AcquiredRecords"]]

    def poll(self, *batches, **fields):
        self.send_fetch(*batches, **fields)
        return self.fetched()

    def take(self, **fields):
        """Fetches until something comes."""
        return wait_until(lambda: self.poll(MaxWaitMs=500, **fields), 60, lambda: f"records come: {self.answer}")

    def settle(self):
        """Opens sessions, and gets nothing, until the leader has read the state."""

        def served():
            self.epoch = 0
            return not self.poll() and [told["ErrorCode"] for told in self.told()] == [0] * self.queue.partitions

        wait_until(served, 60, lambda: f"it is served: {self.answer}")

    def acknowledge(self, *batches, **fields):
        self.answer = ask(self, "ShareAcknowledge", 2, **{**self._fields(batches, 1), **fields})
        return self.answer["ErrorCode"] or max((told["ErrorCode"] for told in self.told()), default=0)
