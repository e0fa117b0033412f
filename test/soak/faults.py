# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The failures. Each is a generator that begins the failure, yields, and ends it when it is resumed."""

import shutil
from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple

from lib.node import Node
from soak import operator_actions, scenarios
from soak.cluster import VOTERS

RESERVED_SHARE = 0.08


def _while_down(nodes, end_processes):
    for node in nodes:
        node.hold()
    end_processes([node for node in nodes if node.running()])
    yield
    for node in nodes:
        node.release()


def kill(run, nodes):
    return _while_down(nodes, lambda running: [node.kill() for node in running])


def stop(run, nodes):
    return _while_down(nodes, lambda running: [node.shut_down() for node in running])


def power(run, nodes):
    return _while_down(nodes, lambda _: run.cluster.cut_power(nodes))


def replace(run, nodes):
    return _while_down(nodes, lambda running: ([node.kill() for node in running], nodes[0].replace_disk()))


def pause(run, nodes):
    for node in filter(Node.running, nodes):
        node.pause()
    yield
    for node in nodes:
        node.resume()


def fill(run, nodes):
    # Just above the broker's reserve, the producers fill the rest: a large batch is refused, and a small one fits.
    reserve = int(shutil.disk_usage(nodes[0].disk.path).total * RESERVED_SHARE)
    nodes[0].disk.fill(leave_bytes=run.random.choice([0, 0, 100_000, reserve + 20_000]))
    yield
    nodes[0].disk.free()


def reassign(run, nodes):
    ids = [node.node_id for node in run.cluster.nodes]
    topics = [
        {
            "Name": topic.name,
            "Partitions": [{"PartitionIndex": i, "Replicas": run.random.sample(ids, 3)} for i in range(topic.count)],
        }
        for topic in run.workload.topics
        if run.random.random() < 0.6
    ]
    response = run.cluster.request("AlterPartitionReassignments", 0, Topics=topics)
    errors = [result for topic in response["Responses"] for result in topic["Partitions"] if result["ErrorCode"]]
    assert not errors, f"a reassignment was refused: {errors[0]}"
    yield


def elect(run, nodes):
    run.cluster.request("ElectLeaders", 2, TopicPartitions=None)
    yield


def outage(run, nodes):
    run.cluster.bucket.disconnect()
    yield
    run.cluster.bucket.reconnect()


@dataclass(frozen=True)
class Kind:
    act: Callable
    weight: int
    nodes: str = "one"  # one, all or none
    crashes: bool = False
    loses_unsynced: bool = False
    copies_replicas: bool = False  # the new copies are not synced
    is_scenario: bool = False  # of scenarios.py or operator_actions.py


KINDS = {
    "kill": Kind(kill, 2, crashes=True),
    "kill-all": Kind(kill, 1, "all", crashes=True),
    "stop": Kind(stop, 1),
    "pause": Kind(pause, 2),
    "fill": Kind(fill, 3),
    "power": Kind(power, 4, crashes=True, loses_unsynced=True),
    "power-all": Kind(power, 4, "all", crashes=True, loses_unsynced=True),
    "replace": Kind(replace, 2, crashes=True, loses_unsynced=True, copies_replicas=True),
    "reassign": Kind(reassign, 2, "none", copies_replicas=True),
    "elect": Kind(elect, 1, "none"),
    "outage": Kind(outage, 5, "none"),
    "remove-disk": Kind(scenarios.remove_full_disk, 2, loses_unsynced=True, copies_replicas=True, is_scenario=True),
    "start-late": Kind(
        scenarios.start_late, 1, crashes=True, loses_unsynced=True, copies_replicas=True, is_scenario=True
    ),
    "old-copy": Kind(scenarios.restore_old_copy, 2, loses_unsynced=True, copies_replicas=True, is_scenario=True),
    "torn-write": Kind(scenarios.tear_writes, 2, "all", crashes=True, loses_unsynced=True, is_scenario=True),
    "lost-response": Kind(scenarios.kill_before_response, 2, crashes=True, is_scenario=True),
    "never-returns": Kind(
        operator_actions.lose_node, 2, crashes=True, loses_unsynced=True, copies_replicas=True, is_scenario=True
    ),
    "restore": Kind(operator_actions.restore_snapshots, 2, crashes=True, copies_replicas=True, is_scenario=True),
    "online-copy": Kind(
        operator_actions.restore_online_copy, 2, loses_unsynced=True, copies_replicas=True, is_scenario=True
    ),
    "empty-directory": Kind(
        operator_actions.empty_directory, 2, loses_unsynced=True, copies_replicas=True, is_scenario=True
    ),
    "metadata-directory": Kind(operator_actions.change_metadata_directory, 1, is_scenario=True),
    "new-addresses": Kind(operator_actions.roll_to_new_addresses, 2, is_scenario=True),
}


class Fault(NamedTuple):
    name: str
    nodes: list

    @property
    def kind(self):
        return KINDS[self.name]

    def __str__(self):
        return f"{self.name} {self.nodes[0].node_id}" if self.kind.nodes == "one" else self.name


def _count_nodes(faults, condition):
    return len({node.node_id for fault in faults if condition(fault.kind) for node in fault.nodes})


def may_leave_holes(faults):
    """Apache Kafka keeps the segments that follow one whose end was lost, and its followers copy that hole."""
    return any(fault.kind.act is power and node.kind != "castellan" for fault in faults for node in fault.nodes)


def may_lose_unsynced(faults, is_mixed):
    """With min.insync.replicas=2 one copy may go. Apache Kafka can elect that copy after a second crash."""
    losses = _count_nodes(faults, lambda kind: kind.loses_unsynced)
    return losses > 1 or (is_mixed and losses > 0 and _count_nodes(faults, lambda kind: kind.crashes) > 1)


def _is_survivable(faults, is_mixed):
    names = [fault.name for fault in faults]
    if any(fault.kind.is_scenario for fault in faults):
        return len(faults) == 1 and not is_mixed and faults[0].nodes[0].node_id <= VOTERS
    if names.count("replace") > 1 or names.count("reassign") > 1:
        return False
    # A node creates its reserve at its first start, so that start needs free space.
    if set(names) == {"replace", "fill"} and faults[0].nodes == faults[1].nodes:
        return False
    # Apache Kafka exits on a full disk, and does not compare logs before it elects a replica with a new disk.
    if any(fault.name == "fill" and fault.nodes[0].kind != "castellan" for fault in faults):
        return False
    return not (is_mixed and any(f.kind.copies_replicas for f in faults) and may_lose_unsynced(faults, is_mixed))


def choose(random, cluster, names):
    """One or two faults, in the order in which they begin. Requests to the controller come first."""
    # A restored cluster would have to take its bucket over.
    names = [name for name in names if name != ("restore" if cluster.bucket else "outage")]
    assert not cluster.is_mixed or not all(KINDS[name].is_scenario for name in names), (
        f"{names} need Castellan on all nodes"
    )
    while True:
        faults = []
        for name in random.choices(names, [KINDS[name].weight for name in names], k=random.randint(1, 2)):
            count = {"one": 1, "all": len(cluster.nodes), "none": 0}[KINDS[name].nodes]
            faults.append(Fault(name, random.sample(cluster.nodes, count)))
        if _is_survivable(faults, cluster.is_mixed):
            return sorted(faults, key=lambda fault: bool(fault.nodes))
