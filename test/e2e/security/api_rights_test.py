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
from lib.api_stage import SETTINGS, prepare, told
from lib.messages import ask, topic_id
from lib.node import Node

RECORDED = Path(__file__).resolve().parents[2] / "golden" / "api_rights.txt"
# On purpose: doc/operations/authorization.md.
DIFFERENT = re.compile(r"controller DescribeQuorum v\d with (cluster_action|all but describe) cluster")


def choices(rights):
    for size in range(len(rights) + 1):
        for some in itertools.combinations(rights, size):
            yield ", ".join(some) or "nothing", some
    for one in rights:
        yield f"all but {one}", (*acls.EVERYTHING, f"deny {one}")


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
                    answer = "no answer"
                    for _ in range(2):  # All connections pose as one transactional producer, so older ones are closed.
                        try:
                            answer = told(ask(clients[rights], row.api, version, **row.body)) or "0"
                            break
                        except OSError:
                            clients[rights] = self.enterContext(acls.ConnectionFrom(hosts[rights], port))
                    yield question, answer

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
