# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Every API on both kinds of listeners, in its first and last version, has Apache Kafka's answer: with each choice of
the rights that bear on it, and with all rights but one of those.

SUT=kafka asks Apache Kafka itself; with RECORD=1 that writes golden/api_rights.txt anew.
"""

import itertools
import os
import re
import unittest
from pathlib import Path

from lib import acls, api_rights, messages
from lib.messages import ask, topic_id
from lib.node import Node, wait_until

RECORDED = Path(__file__).resolve().parents[2] / "golden" / "api_rights.txt"
# On purpose: doc/operations/authorization.md.
DIFFERENT = re.compile(r"controller DescribeQuorum v\d with (cluster_action|all but describe) cluster")
NAMES = ("Name", "Topic", "TopicName", "GroupId", "TransactionalId", "ResourceName", "Key")
SETTINGS = {
    "unstable.api.versions.enable": "true",
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    **{
        f"group.{kind}.{bound}session.timeout.ms": "900000"
        for kind in ("consumer", "share", "streams")
        for bound in ("", "max.")
    },
}


def told(value):
    """Of an answer the error codes, names and operations, in no order."""
    if isinstance(value, list):
        return " ".join(sorted(f"({text})" for text in map(told, value) if text))
    if not isinstance(value, dict):
        return ""
    words = [value[key] for key in NAMES if isinstance(value.get(key), str)]
    words += [str(code) for key, code in value.items() if key.endswith("ErrorCode") and code]
    words += [f"may {bits}" for key, bits in value.items() if key.endswith("AuthorizedOperations") and bits >= 0]
    words += [told(inner) for key, inner in value.items() if key != "Configs"]
    return " ".join(filter(None, words))


def choices(rights):
    for size in range(len(rights) + 1):
        for some in itertools.combinations(rights, size):
            yield ", ".join(some) or "nothing", some
    for one in rights:
        yield f"all but {one}", (*acls.EVERYTHING, f"deny {one}")


def succeed(admin, api, version, **body):
    def attempt():
        answer = ask(admin, api, version, **body)
        return not any(map(str.isdigit, told(answer))) and answer

    return wait_until(attempt, 90, f"{api} succeeds", 0.05)


def join(admin, kind, group, **body):
    member = {"GroupId": group, "MemberId": "member"}
    answer = succeed(admin, f"{kind}GroupHeartbeat", 1, RebalanceTimeoutMs=900000, **member, **body)

    def assigned():
        if kind == "Streams" or (answer["Assignment"] or {}).get("TopicPartitions"):
            return True
        answer.update(succeed(admin, f"{kind}GroupHeartbeat", 1, MemberEpoch=answer["MemberEpoch"], **member))
        return False

    wait_until(assigned, 90, f"the member of {group} has partitions", 0.05)


def prepare(node, admin):
    topics = [api_rights.topic(node.create_topic(name)) for name in "tu"]
    for kind in (0, 1):
        succeed(admin, "FindCoordinator", 1, KeyType=kind, Key="g")
    succeed(admin, "OffsetCommit", 8, GroupId="g", Topics=topics)
    producer = succeed(admin, "InitProducerId", 4, TransactionalId="x", TransactionTimeoutMs=900000)
    added = {**producer, "TransactionalId": "x", "Topics": [{**one, "Partitions": [0]} for one in topics]}
    succeed(admin, "AddPartitionsToTxn", 4, Transactions=[added])
    join(admin, "Consumer", "consumers", SubscribedTopicNames=["t"], TopicPartitions=[])
    join(admin, "Share", "sharers", SubscribedTopicNames=["t"])
    topology = {"Subtopologies": [{"SubtopologyId": "s", "SourceTopics": ["t"]}]}
    join(
        admin, "Streams", "streamers", Topology=topology, ProcessId="p", ActiveTasks=[], StandbyTasks=[], WarmupTasks=[]
    )


class ApiRightsTest(unittest.TestCase):
    maxDiff = None

    def answers(self, listener, port, rows, hosts):
        clients = {rights: self.enterContext(acls.ConnectionFrom(host, port)) for rights, host in hosts.items()}
        offered = clients[()].api_versions()
        self.assertEqual(set(offered) - {messages.key_of(row.api) for row in rows}, set(), "APIs without a row")
        for row in rows:
            if messages.key_of(row.api) not in offered or (listener == "controller" and not row.on_controller):
                continue
            first, last = offered[messages.key_of(row.api)]
            for version in sorted({max(first, row.versions[0]), min(last, row.versions[-1])}):
                for label, rights in choices(row.rights):
                    question = f"{listener} {row.api} v{version} with {label}"
                    try:
                        yield question, told(ask(clients[rights], row.api, version, **row.body)) or "0"
                    except OSError:
                        clients[rights] = self.enterContext(acls.ConnectionFrom(hosts[rights], port))
                        yield question, "no answer"

    def test_every_api_answers_as_apache_kafka(self):
        node = self.enterContext(acls.guarded(Node(properties=SETTINGS, start=False)))
        admin = self.enterContext(node.connect(timeout=30))
        prepare(node, admin)
        rows = api_rights.rows(topic_id(admin, "t"), topic_id(admin, "u"))
        wanted = sorted({rights for row in rows for _, rights in choices(row.rights)})
        hosts = {rights: f"127.0.1.{number}" for number, rights in enumerate(wanted, 1)}
        acls.create(admin, [acls.acl(text, host) for rights, host in hosts.items() for text in rights])
        got = [
            *self.answers("broker", node.port, rows, hosts),
            *self.answers("controller", node.controller_port, rows, hosts),
        ]
        if node.kind != "castellan" and os.environ.get("RECORD"):
            RECORDED.write_text("".join(f"{question}: {answer}\n" for question, answer in got))
        recorded = [line.split(": ") for line in RECORDED.read_text().splitlines()]
        self.assertEqual([question for question, _ in got], [question for question, _ in recorded])
        differing = [
            f"{question}: {answer} instead of {expected}"
            for (question, answer), (_, expected) in zip(got, recorded, strict=True)
            if answer != expected and not DIFFERENT.fullmatch(question)
        ]
        self.assertFalse(len(differing), "\n" + "\n".join(differing))
