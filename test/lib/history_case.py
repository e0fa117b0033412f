# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Changes the metadata as several users, through brokers and controllers, and compares the history."""

import unittest

from lib import secure as passwords
from lib.node import free_ports, wait_until
from lib.operating import castellan, history
from lib.quorum import Quorum

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
USERS = ("node", "alice", "bob")


def login(user: str) -> str:
    return f'{PLAIN} username="{user}" password="{passwords.PASSWORD}"'


class HistoryCase(unittest.TestCase):
    def start(self, kinds: list[str], broker_kind: str) -> None:
        self.quorum = self.enterContext(Quorum(kinds, broker_kind, start=False))
        known = " ".join(f'user_{user}="{passwords.PASSWORD}"' for user in USERS)
        for node in self.quorum.nodes():
            # The tests' own clients use the listeners without a login.
            (port,) = free_ports(1)
            is_broker = node is self.quorum.broker
            name = "USERS" if is_broker else "ADMINS"
            node.login_address = f"127.0.0.1:{port}"
            for key in {"listeners", "advertised.listeners"} & node.properties.keys():
                node.properties[key] += f",{name}://{node.login_address}"
            node.properties |= {
                "controller.listener.names": "CONTROLLER" if is_broker else "CONTROLLER,ADMINS",
                "listener.security.protocol.map": f"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,{name}:SASL_PLAINTEXT",
                "sasl.enabled.mechanisms": "PLAIN",
                f"listener.name.{name.lower()}.plain.sasl.jaas.config": f"{login('node')} {known};",
                "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users": "User:ANONYMOUS;User:alice;User:bob",
                "metadata.log.max.record.bytes.between.snapshots": "1000",
            }
        self.quorum.start()
        for user in USERS:
            (self.quorum.broker.folder / user).write_text(
                f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={login(user)};\n"
            )

    def change(self, user: str, line: str, at_controller: bool = False) -> None:
        quorum = self.quorum
        at = f"-b {quorum.broker.login_address}"
        if at_controller:
            at = f"--bootstrap-controller {quorum.leader().login_address}"
        castellan(f"{line} {at} --command-config {quorum.broker.folder / user}")

    def lead_with(self, node_id: int) -> None:
        """Kills leaders until that node leads."""
        self.quorum.make_lead(self.quorum.controllers[node_id - 1])

    def is_in_each_log(self) -> bool:
        """Writes a record, and returns whether each controller has an earlier one in a segment."""
        self.quorum.leader()
        logs = [(one.data / "__cluster_metadata-0").glob("*.log") for one in self.quorum.controllers]
        return all(any(b"probe-" in segment.read_bytes() for segment in log) for log in logs)

    def change_as_several_users(self, kinds: list[str], broker_kind: str = "castellan") -> None:
        """The first two controllers are Castellan's."""
        self.start(kinds, broker_kind)
        self.lead_with(1)
        wait_until(self.is_in_each_log, 120, "each controller follows the log, and needs no snapshot", interval=0.5)
        self.change("alice", "topics create orders --partitions 2 --config retention.ms=1000")
        self.change("bob", "configs alter orders --add-config retention.ms=2000", at_controller=True)
        self.change("bob", "acls add --allow-principal User:carol --operation Read --topic orders")
        self.change("alice", "configs alter --user carol --add-config SCRAM-SHA-256=[password=a-secret]")
        self.lead_with(2)
        self.change("bob", "configs alter --user carol --add-config producer_byte_rate=1024")
        self.change("alice", "topics alter orders --partitions 3")
        self.change("alice", "acls remove --topic orders --force", at_controller=True)
        self.change("bob", "topics delete orders")
        self.lead_with(3)
        for node in self.quorum.nodes():
            folder = node.data / "__cluster_metadata-0"
            wait_until(lambda folder=folder: any(folder.glob("*[1-9]*.checkpoint")), 30, "a snapshot")

        at = f"-b {self.quorum.broker.bootstrap}"
        changes = history(f"--kind topic,setting,acl,quota,user {at}")
        # The quorum's methods create topics of their own.
        changes = [one for one in changes if not one["resource"].startswith(("not-on-", "by-", "probe-"))]
        acl = "allow User:carol from * Read on Topic orders"
        self.assertEqual(
            [(one["principal"], one["property"], one["old"], one["new"]) for one in changes if one["resource"]],
            [
                ("User:alice", None, None, "2 partitions, replication factor 1"),
                ("User:alice", "retention.ms", None, "1000"),
                ("User:bob", "retention.ms", "1000", "2000"),
                ("User:bob", "ACL", None, acl),
                ("User:alice", "SCRAM-SHA-256 credential", None, "[hidden]"),
                ("User:bob", "producer_byte_rate", None, "1024"),
                ("User:alice", "partitions", "2", "3"),
                ("User:alice", "ACL", acl, None),
                ("User:bob", None, "3 partitions, replication factor 1", None),
            ],
        )
        self.assertRegex(castellan(f"history topic orders --principal bob {at}"), "deleted.* retention.ms=2000")
        leaders = [one["new"] for one in history(f"cluster --kind leader {at}")]
        self.assertEqual(leaders[-1], "3")
        self.assertIn("2", leaders)
