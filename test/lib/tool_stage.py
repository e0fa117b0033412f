# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A cluster with something for every admin tool to look at, the same each time that it is set up.

Topic t has three partitions with 10, 5 and no records, one a second from 2023-11-14T22:13:20 on. Groups with members:
classic, modern, sharing, streaming; without: resting (offsets 4 and 2), stopped (a streams group), connector (no
consumers). Transactions in topic paid: open, hanging, done. Topic heavy takes long to move with a throttle.
"""

import struct
import subprocess

from lib import kafka_tools, wire
from lib.group_members import Member, settle
from lib.live_groups import LONG_SESSIONS
from lib.paths import castellan_binary
from lib.transactions import GROUP, NEW, OLD, Client, Producer
from lib.twins import Twin

SCRIPTS = {main: script for script, main in kafka_tools.MAIN_CLASSES.items()}
PROPERTIES = {
    **LONG_SESSIONS,
    "min.insync.replicas": "1",  # The defaults differ for three replicas.
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "transaction.partition.verification.enable": "false",
    "super.users": "User:ANONYMOUS",
}


class OurTools:
    """In the place of a kafka_tools.ToolBox."""

    def run(self, words: list[str], input: str, timeout: float) -> tuple[int, str, str]:
        command = [castellan_binary(), SCRIPTS[words[0]], *words[1:]]
        done = subprocess.run(command, input=input, capture_output=True, text=True, timeout=timeout)
        return done.returncode, done.stdout, done.stderr

    def end(self) -> None:
        pass


class Stage(Twin):
    def __init__(self, kind: str, tools):
        super().__init__(kind, kind, tools)
        for node in [*self.controllers, *self.brokers]:
            node.properties.update(PROPERTIES)

    def start(self) -> None:
        super().start()
        first = self.brokers[0]
        with first.connect(timeout=30) as connection:
            assert connection.create_topic("t", replicas=[[101, 102], [102, 101], [101, 102]]) == 0
            assert connection.create_topic("paid", replicas=[[101], [102]]) == 0
            assert connection.create_topic("heavy", replicas=[[101]]) == 0
            for name in ("streaming-changelog", "streaming-repartition", "stopped-changelog", "stopped-repartition"):
                assert connection.create_topic(name, replicas=[[101]] * 3) == 0
        self.wait_until_known()
        for partition, count in enumerate((10, 5)):
            for second in range(count):
                batch = wire.record_batch([(b"k", b"v")], timestamp=1_700_000_000_000 + 1000 * second)
                self.brokers[partition].produce("t", partition, batch)
        batch = wire.record_batch([(b"k", bytes(100_000))])
        for _ in range(60):
            first.produce("heavy", 0, batch)
        self.make_groups()
        for name in ("open", "hanging", "done"):
            with Producer(self.brokers, name, OLD if name == "hanging" else NEW) as producer:
                producer.write("paid", int(name == "hanging"), b"k", add=False)
                if name == "done":
                    producer.end(commit=True)

    def make_groups(self) -> None:
        kinds = {"modern": "Consumer", "sharing": "Share", "streaming": "Streams", "stopped": "Streams"}
        members = [Member(self.brokers[0], kind, group, f"{group}-member") for group, kind in kinds.items()]
        settle(*members)
        members[-1].leave()
        with Client(self.brokers) as client:

            def call(group, api, version, **fields):
                return client.call((GROUP, group), api, version, GroupId=group, **fields)

            offsets = [{"PartitionIndex": index, "CommittedOffset": offset} for index, offset in enumerate((4, 2))]
            for group in ("resting", "classic", "stopped"):
                call(group, "OffsetCommit", 8, Topics=[{"Name": "t", "Partitions": offsets}])
            subscription = b"\0\0" + wire.array([wire.string("t")]) + b"\xff" * 4
            assignment = b"\0\0" + wire.array([wire.string("t") + struct.pack(">iii", 2, 1, 2)]) + b"\xff" * 4
            times = {"SessionTimeoutMs": 1_800_000, "RebalanceTimeoutMs": 60_000}
            for group, kind in (("classic", "consumer"), ("connector", "connect")):
                protocols = [{"Name": "range", "Metadata": subscription}]
                joined = call(
                    group, "JoinGroup", 5, GroupInstanceId="one", ProtocolType=kind, Protocols=protocols, **times
                )
                member = {"MemberId": joined["MemberId"], "GenerationId": joined["GenerationId"]}
                call(group, "SyncGroup", 3, **member, Assignments=[{**member, "Assignment": assignment}])
