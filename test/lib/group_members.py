# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Members of consumer, share and streams groups on the raw wire. Each reads topic "t", and lets go at once."""

from .messages import ask
from .node import wait_until

COORDINATOR_ERRORS = (14, 15, 16)
TASKS = ("ActiveTasks", "StandbyTasks", "WarmupTasks")


def topology(group, **changelog):
    """Repartitions t, and counts."""
    moved, store = f"{group}-repartition", {"Name": f"{group}-changelog", **changelog}
    first = {"SubtopologyId": "0", "SourceTopics": ["t"], "RepartitionSinkTopics": [moved]}
    second = {"SubtopologyId": "1", "RepartitionSourceTopics": [{"Name": moved}], "StateChangelogTopics": [store]}
    return {"Subtopologies": [first, second]}


def call(node, api, version, **fields):
    with node.connect(timeout=60) as connection:
        return ask(connection, api, version, **fields)


class Member:
    """`kind` is Consumer, Share or Streams; `fields` are those of its first heartbeat."""

    version = 1  # of its requests

    def __init__(self, node, kind, group, name, **fields):
        self.node, self.kind, self.group = node, kind, group
        self.state = {"GroupId": group, "MemberId": name, "MemberEpoch": 0, "TopicPartitions": []}
        self.state.update({key: [] for key in TASKS})
        self.joining = {"RebalanceTimeoutMs": 600000, "SubscribedTopicNames": ["t"], "ProcessId": name}
        self.joining.update({"Topology": topology(group), **fields})

    def beat(self, **fields):
        request = {**self.state, **({} if self.state["MemberEpoch"] else self.joining), **fields}

        def attempt():
            call(self.node, "FindCoordinator", 6, CoordinatorKeys=[self.group])
            answer = call(self.node, f"{self.kind}GroupHeartbeat", self.version, **request)
            return answer["ErrorCode"] not in COORDINATOR_ERRORS and answer

        answer = wait_until(attempt, 90, f"a coordinator of {self.group}")
        if not answer["ErrorCode"]:
            self.state.update(answer.get("Assignment") or {})
            self.state.update({key: answer[key] for key in ("MemberEpoch", *TASKS) if answer.get(key) is not None})
        return answer

    def leave(self):
        assert self.beat(MemberEpoch=-1)["ErrorCode"] == 0

    def load(self):
        return sum(len(entry["Partitions"]) for entry in self.state["TopicPartitions"] + self.state["ActiveTasks"])

    def described(self):
        return call(self.node, f"{self.kind}GroupDescribe", self.version, GroupIds=[self.group])["Groups"][0]


def settle(*members):
    """Until each has work and its group's latest epoch."""

    def settled():
        for member in members:
            answer = member.beat()
            assert not answer["ErrorCode"], answer
        groups = [(member, member.described()) for member in members]
        return all(
            m.load() and g["GroupState"] == "Stable" and g["GroupEpoch"] == m.state["MemberEpoch"] for m, g in groups
        )

    wait_until(settled, 90, lambda: str([member.described() for member in members]))
