# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The workloads of breadth.py for the group coordinator."""

from typing import Any

from breadth_stage import Request, Stage, Work
from stall_workloads import coordinator_port

JOIN, LEAVE = 0, -1


def commit_of(group: str, topic: str, partitions: int) -> Request:
    offsets = [{"PartitionIndex": index, "CommittedOffset": 1} for index in range(partitions)]
    return Request("OffsetCommit", 8, GroupId=group, Topics=[{"Name": topic, "Partitions": offsets}])


def membership(stage: Stage, members: int, api: str, joining: dict[str, Any]) -> Work:
    """All members join a new group, send three heartbeats, and leave."""
    coordinator_port(stage.connection)

    def run() -> None:
        group = stage.name()
        epochs = {f"member-{number}": JOIN for number in range(members)}
        for fields in (joining, {}, {}, {}):
            for member, epoch in epochs.items():
                own = fields | ({"ProcessId": member} if "Topology" in fields else {})
                epochs[member] = stage.ask(api, 0, GroupId=group, MemberId=member, MemberEpoch=epoch, **own)[
                    "MemberEpoch"
                ]
        for member in epochs:
            stage.ask(api, 0, GroupId=group, MemberId=member, MemberEpoch=LEAVE)

    return Work(run, members)


def streams_group(stage: Stage, members: int) -> Work:
    topology = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [stage.topic(members)]}]}
    tasks: dict[str, Any] = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}
    return membership(
        stage, members, "StreamsGroupHeartbeat", tasks | {"RebalanceTimeoutMs": 60_000, "Topology": topology}
    )


def consumer_group(stage: Stage, members: int) -> Work:
    joining = {"RebalanceTimeoutMs": 60_000, "SubscribedTopicNames": [stage.topic(members)], "TopicPartitions": []}
    return membership(stage, members, "ConsumerGroupHeartbeat", joining)


def wide_commit(stage: Stage, partitions: int) -> Work:
    coordinator_port(stage.connection)
    request = commit_of(stage.name(), stage.topic(partitions), partitions)
    return Work(lambda: request(stage.connection), partitions)


def concurrent_commits(stage: Stage, clients: int) -> Work:
    coordinator_port(stage.connection)
    request, connections = commit_of(stage.name(), stage.topic(), 1), [stage.connect() for _ in range(clients)]
    return Work(lambda: request(*connections), clients)


def offset_fetch(stage: Stage, partitions: int) -> Work:
    coordinator_port(stage.connection)
    group = stage.name()
    commit_of(group, stage.topic(partitions), partitions)(stage.connection)
    request = Request("OffsetFetch", 8, Groups=[{"GroupId": group, "Topics": None}])
    return Work(lambda: request(stage.connection), partitions)


def group_descriptions(stage: Stage, groups: int) -> Work:
    coordinator_port(stage.connection)
    topic, names = stage.topic(), [stage.name() for _ in range(groups)]
    for name in names:
        commit_of(name, topic, 1)(stage.connection)
    request = Request("DescribeGroups", 5, Groups=names)
    return Work(lambda: request(stage.connection), groups)
