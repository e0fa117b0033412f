# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What an operator can tell from the log alone (doc/operations/logging.md)."""

import json
import re
import sys
import unittest
from datetime import datetime, timedelta, timezone
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import acls, secure, wire  # noqa: E402
from lib.cluster import Cluster  # noqa: E402
from lib.group_members import Member  # noqa: E402
from lib.messages import ask, send  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.paths import ROOT  # noqa: E402
from lib.secure import PASSWORD, PLAIN  # noqa: E402

TOPIC, BROKER, BROKER_LOGGER = 2, 4, 8
INVALID_CONFIG, INVALID_REQUEST = 40, 42
JAAS = f'{PLAIN} user_alice="{PASSWORD}" user_app="{PASSWORD}";'


def levels(connection):
    resources = [{"ResourceType": BROKER_LOGGER, "ResourceName": "1", "ConfigurationKeys": None}]
    result = ask(connection, "DescribeConfigs", 4, Resources=resources)["Results"][0]
    return {entry["Name"]: entry["Value"] for entry in result["Configs"]}


class StartLines(unittest.TestCase):
    def test_a_node_logs_each_line_of_the_manual_once_at_every_level(self):
        node = self.enterContext(Node("castellan", start=False))
        node.format()
        node.start(prefix=["env", "KAFKA_LOG4J_ROOT_LOGLEVEL=ERROR"])
        wait_until(lambda: "Kafka Server started" in node.log_text(), 30, node.log_tail)
        section = (ROOT / "doc/operations/logging.md").read_text().split("## Lines that scripts wait for")[1]
        lines = re.findall(r"(?m)^\| `(.*)` \|", section.split("\n## ")[0])
        self.assertIn("[BrokerServer id=1] Transition from STARTING to STARTED", lines)
        for line in lines:
            expected = line.replace("HOST:PORT", node.bootstrap).removesuffix("TIME")
            self.assertEqual(node.log_text().count(expected), 1, expected)


class JsonLog(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        settings = {
            **acls.AUTHORIZER,
            "super.users": f"{acls.ANONYMOUS};User:alice",
            "castellan.logging.format": "json",
            "delegation.token.secret.key": PASSWORD,
            "group.consumer.min.session.timeout.ms": 500,
            "group.consumer.session.timeout.ms": 1000,
            "group.consumer.min.heartbeat.interval.ms": 100,
            "group.consumer.heartbeat.interval.ms": 100,
        }
        cls.node = cls.enterClassContext(Node(properties=settings, start=False))
        sasl = {"sasl.enabled.mechanisms": "PLAIN", "plain.sasl.jaas.config": JAAS}
        cls.port = secure.listen(cls.node, USERS=("SASL_PLAINTEXT", sasl))["USERS"]
        cls.node.format()
        cls.node.start(prefix=["env", "TZ=XXX+3:30", "KAFKA_LOG4J_LOGGERS=kafka.network=warn, no.such=INFO"])
        cls.node.create_topic("t")

    def setUp(self):
        self.alice = self.user("alice")

    def user(self, name):
        return self.enterContext(secure.connect(self.port, login=("PLAIN", name, PASSWORD)))

    def lines(self):
        return [json.loads(line) for line in self.node.log_text().split("\n")[:-1]]

    def messages(self, logger):
        return [line["message"] for line in self.lines() if line["logger"] == logger]

    def logged(self, logger, pattern):
        wait_until(lambda: any(re.search(pattern, m) for m in self.messages(logger)), 20, self.node.log_tail)

    def turn_on(self, logger, level="DEBUG"):
        self.assertEqual(self.alice.set_configs(BROKER_LOGGER, "1", {logger: level}), 0)
        self.addCleanup(self.alice.set_configs, BROKER_LOGGER, "1", {logger: None})

    def test_a_line_has_time_zone_level_logger_and_node(self):
        line = next(line for line in self.lines() if "Kafka Server started" in line["message"])
        self.assertEqual((line["level"], line["logger"], line["node_id"]), ("INFO", "kafka.server", 1))
        time = datetime.fromisoformat(line["timestamp"])
        self.assertEqual(time.utcoffset(), -timedelta(hours=3, minutes=30))
        self.assertLess(abs(datetime.now(timezone.utc) - time), timedelta(minutes=10))

    def test_levels_are_set_inherited_and_checked(self):
        self.assertEqual(levels(self.alice)["kafka.network"], "WARN")
        self.logged("kafka.server", "KAFKA_LOG4J_LOGGERS .* no.such")
        self.turn_on("kafka", "ERROR")
        self.assertEqual(levels(self.alice)["kafka.controller"], "ERROR")
        self.logged("kafka.server", "^User:alice from 127.0.0.1: Updated the log level of kafka to ERROR")
        self.node.create_topic("unlogged")
        self.assertNotIn("unlogged", " ".join(self.messages("kafka.controller")))
        for change, error in (
            ({"kafka": "INFO", "no.such": "INFO"}, INVALID_CONFIG),
            ({"kafka": "LOUD"}, INVALID_CONFIG),
            ({"no.such": None}, INVALID_CONFIG),
            ({"root": None}, INVALID_REQUEST),
        ):
            self.assertEqual(self.alice.set_configs(BROKER_LOGGER, "1", change), error, change)
        self.assertEqual(levels(self.alice)["kafka"], "ERROR")

    def test_why_a_group_rebalanced_and_who_reset_its_offsets(self):
        logger = "org.apache.kafka.coordinator.group"
        Member(self.node, "Consumer", "g", "silent").beat()
        self.logged(logger, r"rebalance consumer group g \(reason: member silent .* joined")
        self.logged(logger, r"rebalance consumer group g \(reason: member silent .* its session expired")
        topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 7}]}]
        ask(self.alice, "OffsetCommit", 8, GroupId="g", GenerationIdOrMemberEpoch=-1, Topics=topics)
        self.logged(logger, r"^\[GroupId g\] User:alice from 127.0.0.1 .* resets offsets .* t-0 from none to 7")

    def test_who_changed_a_topic_a_setting_or_an_acl(self):
        self.assertEqual(self.alice.create_topic("audited", configs={"retention.ms": "1000"}), 0)
        self.assertEqual(self.alice.set_configs(TOPIC, "audited", {"retention.ms": "2000"}), 0)
        self.assertEqual(self.alice.set_configs(TOPIC, "audited", {"retention.ms": "refused"}), INVALID_CONFIG)
        self.assertEqual(self.alice.set_configs(TOPIC, "audited", {"retention.ms": None}), 0)
        self.logged("state.change.logger", "Partition audited-0 is created with leader 1")
        acls.grant(self.alice, "read topic audited", principal="User:bob")
        ask(self.alice, "DeleteAcls", 3, Filters=[{**acls.ANY, "PrincipalFilter": "User:bob"}])
        self.assertEqual(self.alice.delete_topic("audited"), 0)
        changes = [message for message in self.messages("kafka.controller") if "audited" in message]
        expected = (
            "Creating topic audited",
            r"Setting retention.ms of topic audited to 1000 \(was not set\)",
            r"Setting retention.ms of topic audited to 2000 \(was 1000\)",
            r"Deleting retention.ms of topic audited \(was 2000\)",
            "Creating ACL .*principal=User:bob, host=\\*, operation=READ",
            "Deleting ACL .*principal=User:bob",
            "Deleting topic audited",
        )
        for change, pattern in zip(changes, expected, strict=True):
            self.assertRegex(change, "^User:alice from 127.0.0.1: " + pattern)

    def test_which_acls_an_application_used(self):
        acls.grant(self.alice, "write topic t", "read topic t*", "read topic unused", principal="User:app")
        app = self.user("app")
        app.fetch("t", 0, 0, max_wait_ms=0)
        self.assertNotIn("User:app is Allowed", self.node.log_text())
        self.turn_on("kafka.authorizer.logger")
        self.assertEqual(app.produce("t", 0, wire.record_batch([(None, b"x")]))[0], 0)
        app.fetch("t", 0, 0, max_wait_ms=0)
        rule = r"User:app is Allowed .* request = (\w+) .*resourceName=(\w+), patternType=(\w+),.* operation=(\w+),"
        used = set(re.findall(rule, "\n".join(self.messages("kafka.authorizer.logger"))))
        self.assertEqual(used, {("Produce", "t", "LITERAL", "WRITE"), ("Fetch", "t", "PREFIXED", "READ")})

    def test_requests_are_logged_without_secrets_or_records(self):
        self.turn_on("kafka.request.logger", "TRACE")
        alice = self.user("alice")
        alice.client_id = 'x"}\n{"forged'
        key = "listener.name.spare.plain.sasl.jaas.config"
        self.assertEqual(alice.set_configs(BROKER, "1", {key: JAAS, "my.token": PASSWORD}), 0)
        self.assertEqual(ask(alice, "CreateDelegationToken", 2)["ErrorCode"], 0)
        credential = {"Name": "carol", "Mechanism": 1, "Iterations": 4096, "Salt": b"s", "SaltedPassword": bytes(32)}
        ask(alice, "AlterUserScramCredentials", 0, Upsertions=[credential])
        batch = wire.record_batch([(None, PASSWORD.encode())])
        partitions = [{"Index": 0, "Records": batch}]
        send(alice, "Produce", 9, Acks=0, TopicData=[{"Name": "t", "PartitionData": partitions}])
        alice.fetch("t", 0, 0)
        completed = [json.loads(m.removeprefix("Completed request:")) for m in self.messages("kafka.request.logger")]
        own = {
            entry["requestHeader"]["requestApiKeyName"]: entry
            for entry in completed
            if entry["requestHeader"]["clientId"] == alice.client_id
        }
        self.assertEqual((own["FETCH"]["principal"], own["FETCH"]["listener"]), ("User:alice", "USERS"))
        self.assertGreater(own["FETCH"]["response"]["responses"][0]["partitions"][0]["recordsSizeInBytes"], 0)
        self.assertIsNone(own["PRODUCE"]["response"])
        self.assertEqual(own["CREATE_DELEGATION_TOKEN"]["response"]["hmac"], "[hidden]")
        self.assertEqual(own["ALTER_USER_SCRAM_CREDENTIALS"]["request"]["upsertions"][0]["saltedPassword"], "[hidden]")
        self.logged("kafka.controller", re.escape(f"Setting {key} of broker 1 to [hidden]"))
        self.logged("kafka.controller", "Setting the SCRAM-SHA-256 credential of user carol")
        self.logged("kafka.controller", "Creating delegation token .* of User:alice")
        self.assertNotIn(PASSWORD, self.node.log_text())


class TextLog(unittest.TestCase):
    def test_a_forwarded_change_and_a_failover(self):
        cluster = self.enterContext(Cluster(["castellan"] * 3))
        cluster.create("t")
        with wire.Connection(cluster.nodes[0].controller_port) as controller:
            active = cluster.node(controller.active_controller())
        with wire.Connection(active.controller_port) as controller:
            change = {"kafka.request.logger": "DEBUG"}
            self.assertEqual(controller.set_configs(BROKER_LOGGER, str(active.node_id), change), 0)
        other = next(node for node in cluster.nodes if node is not active)
        with acls.ConnectionFrom("127.0.0.9", other.port) as client:
            self.assertEqual(client.set_configs(TOPIC, "t", {"retention.ms": "5"}), 0)
        line = "info User:ANONYMOUS from 127.0.0.9: Setting retention.ms of topic t to 5 (was not set)"
        self.assertIn(f"{line} (kafka.controller)\n", active.log_text())
        self.assertRegex(active.log_text(), r'"isForwarded":true,.*"retention.ms".* \(kafka.request.logger\)\n')

        leader = cluster.leader("t")
        leader.stop()
        survivor = next(node for node in cluster.nodes if node is not leader)
        line = f"Partition t-0 changes its leader from {leader.node_id} to"
        wait_until(lambda: line in survivor.log_text(), 20, survivor.log_tail)


if __name__ == "__main__":
    unittest.main()
