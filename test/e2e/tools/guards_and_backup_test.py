# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Topic policies, `castellan backup`, and messages that name the right way."""

import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import Node
from lib.operating import castellan
from lib.runbook import Runbook

AUTHORIZER = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}
OPEN_WITHOUT_ACLS = AUTHORIZER | {"super.users": "", "allow.everyone.if.no.acl.found": "true"}


class OneCluster(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node("castellan", AUTHORIZER, start=False))
        self.audit = self.node.folder / "audit.log"
        self.node.properties["castellan.audit.log.file"] = str(self.audit)
        self.node.format()
        self.node.start()
        self.at = f"-b {self.node.bootstrap}"
        castellan(f"topics create orders --partitions 2 --config retention.ms=1000000 {self.at}")

    def test_the_commands_of_the_page_protect_and_bound_topics(self):
        page, server = Runbook("../topic-policies"), {"HOST:PORT": self.node.bootstrap}
        page.run("protected.topics=", server)
        self.assertIn("castellan.policy.protected.topics", castellan(f"topics delete orders {self.at}", 1))
        page.run("partitions.max", server)
        self.assertIn("replication.factor.min allows at least 3", castellan(f"topics create other {self.at}", 1))
        self.assertIn("castellan.policy.partitions.max=100", page.run("configs describe", server))
        page.run("--delete-config", server)
        castellan(f"topics delete orders {self.at}")
        self.node.stop()
        events = [json.loads(line) for line in self.audit.read_text().splitlines()]
        deletion = next(one for one in events if one["message"].startswith("Deleting topic"))
        self.assertEqual((deletion["resource_type"], deletion["resource"]), ("Topic", "orders"))
        self.assertGreater(deletion["metadata_offset"], 0)

    def test_an_export_gives_another_cluster_the_same_export(self):
        for line in (
            "acls add --deny-principal User:eve --operation Read --topic ord --resource-pattern-type prefixed",
            "configs alter --user-defaults --client app --add-config consumer_byte_rate=2048",
            "configs alter --user carol --add-config SCRAM-SHA-256=[password=a-secret]",
            "configs alter --broker-defaults --add-config castellan.policy.partitions.max=1",
            "consumer-groups reset-offsets billing --topic orders --to-latest --execute",
        ):
            castellan(f"{line} {self.at}")
        exported = castellan(f"backup export {self.at}")
        self.assertEqual(json.loads(exported)["topics"][0]["settings"], {"retention.ms": "1000000"})
        file = self.node.folder / "metadata.json"
        file.write_bytes(b"\xef\xbb\xbf" + json.dumps(json.loads(exported), indent=2).replace("\n", "\r\n").encode())
        other = f"-b {self.enterContext(Node('castellan', AUTHORIZER)).bootstrap}"
        self.assertIn("To do: create topic orders", castellan(f"backup import {file} --dry-run {other}"))
        self.assertEqual(castellan(f"topics list {other}").strip(), "")
        castellan(f"backup import {file} {other}")
        self.assertEqual(json.loads(castellan(f"backup export {other}"))["offsets"], [])
        self.assertIn("Exists, and is not changed", castellan(f"backup import {file} --offsets {other}"))
        self.assertEqual(json.loads(castellan(f"backup export {other}")), json.loads(exported) | {"scramUsers": []})

        castellan(f"configs alter --broker-defaults --add-config min.insync.replicas=2 {other}")
        self.assertIn(
            "Is 2 here, and is not changed: min.insync.replicas=1", castellan(f"backup import {file} {other}")
        )

        file.write_text(exported.replace('"orders"', '"wide"').replace('"Deny"', '"Maybe"'))
        self.assertIn("'Maybe' is no permission", castellan(f"backup import {file} {other}", 1))
        file.write_text(exported.replace('"orders"', '"wide"'))
        self.assertRegex(castellan(f"backup import {file} {other}", 1), "Cannot create topic wide: .*partitions.max")

    def test_ordinary_spellings_work_or_name_the_way(self):
        castellan(f"produce --topic orders {self.at}", given="one\n")
        self.assertEqual(castellan(f"consume --topic orders {self.at}"), "one\n")
        for time in ("2026-01-31T12:00:00Z", "2026-01-31", "1h"):
            castellan(f"consumer-groups reset-offsets g --topic orders --to-datetime {time} --dry-run {self.at}")
        refusal = castellan(f"topics alter orders --replication-factor 3 {self.at}", 1)
        self.assertIn("balance replication-factor", refusal)
        self.assertIn("add --yes", castellan(f"transactions repair {self.at}", 1))
        castellan(f"features downgrade --release-version 4.0 --unsafe {self.at}")
        self.assertIn("does not support", castellan(f"cluster unregister-controller --id 5 {self.at}", 1))


class WithFewerRights(unittest.TestCase):
    def test_a_hidden_resource_stops_the_export_and_the_repair(self):
        node = self.enterContext(Node("castellan", OPEN_WITHOUT_ACLS))
        at = f"-b {node.bootstrap}"
        for topic in ("__consumer_offsets", "__transaction_state"):
            node.create_topic(topic)
        for resource, line, named in (
            ("--topic payments", "backup export", "payments"),
            ("--group pay --resource-pattern-type prefixed", "backup export", "pay*"),
            ("--topic payments", "transactions repair --yes", "payments"),
            ("--transactional-id till", "transactions repair --yes", "till"),
        ):
            castellan(f"acls add --allow-principal User:bob --operation All {resource} {at}")
            self.assertIn(f"{named} from this user", castellan(f"{line} {at}", 1))
            castellan(f"acls remove --force {resource} {at}")
            castellan(f"{line} {at}")

    def test_produce_names_the_topic(self):
        node = self.enterContext(Node("castellan", OPEN_WITHOUT_ACLS))
        at = f"-b {node.bootstrap}"
        node.create_topic("orders")
        allow = f"acls add {at} --allow-principal User:ANONYMOUS --operation Describe"
        castellan(f"{allow} --topic '*'")
        castellan(f"{allow} --operation ClusterAction --cluster")
        self.assertIn("needs Write on the topic orders", castellan(f"produce orders {at}", 1, "one\n"))


if __name__ == "__main__":
    unittest.main()
