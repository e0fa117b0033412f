# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Consumer, share and streams groups of a cluster, which are to notice nothing when their coordinators change."""

from lib import sharing
from lib.group_members import Member, settle
from lib.transaction_checks import name_with_hash
from lib.transactions import GROUP, node_of

KINDS = ("Consumer", "Share", "Streams")
_TIMES = {"session.timeout.ms": "600000", "max.session.timeout.ms": "600000", "assignment.interval.ms": "0"}
# For brokers whose members send heartbeats only now and then.
LONG_SESSIONS = {
    "group.streams.initial.rebalance.delay.ms": "0",
    **{f"group.{kind.lower()}.{key}": value for kind in KINDS for key, value in _TIMES.items()},
}


class _Coordinator:
    """In the place of a node: the one that has the group now."""

    def __init__(self, nodes, group):
        self.nodes, self.group = nodes, group

    def connect(self, timeout):
        return node_of(self.nodes, (GROUP, self.group)).connect(timeout)


class LiveGroups:
    """Two of each kind, whose ids have hashes of either sign, with one member each."""

    def __init__(self, cluster):
        self.cluster, self.members = cluster, []
        self.groups = {name_with_hash(kind, negative): kind for kind in KINDS for negative in (False, True)}
        cluster.create("t")
        self.shared = [group for group, kind in self.groups.items() if kind == "Share"]
        for group in self.shared:
            sharing.configure(cluster.nodes[0], group, share_auto_offset_reset="earliest")
        self.replace_members("first")
        self.go_on()

    def replace_members(self, name):
        for member in self.members:
            member.leave()
        nodes = self.cluster.nodes
        self.members = [Member(_Coordinator(nodes, group), kind, group, name) for group, kind in self.groups.items()]
        settle(*self.members)

    def go_on(self):
        """Members have their epochs and their work, and share groups get a new record but none that they accepted."""
        before = self._standing()
        settle(*self.members)
        assert self._standing() == before, f"{before} has become {self._standing()}"
        leader = self.cluster.leader("t")
        queues = [sharing.Queue(leader, group, start=None, create=False, topic="t") for group in self.shared]
        offset = queues[0].feed(1)
        for queue in queues:
            with queue.member(f"at-{offset}") as member:
                taken = member.take()
                assert taken == [(offset, offset, 1)], f"{queue.name} gets {taken}; new is {offset}"
                assert member.acknowledge((offset, offset, sharing.ACCEPT)) == 0, member.answer

    def _standing(self):
        return {member.group: (member.state["MemberEpoch"], member.load()) for member in self.members}
