# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""ACLs over time: rights that come and go, a start, what is logged. Who needs what is in api_rights_test.py."""

import itertools
import subprocess
import unittest

from lib import acls, messages, wire
from lib.api_rights import envelope, topic
from lib.cluster import Cluster
from lib.messages import ask
from lib.node import Node, wait_until
from lib.paths import castellan_binary
from lib.quorum import Controller
from lib.watching import metrics, watched

HOSTS = (f"127.0.0.{number}" for number in itertools.count(2))
TOPIC_DENIED, NOT_CONTROLLER, INVALID_REQUEST = 29, 41, 42


class AuthorizationTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        settings = {"group.consumer.assignment.interval.ms": "0", "share.coordinator.state.topic.num.partitions": "1"}
        cls.node = cls.enterClassContext(acls.guarded(watched(Node(properties=settings, start=False))))
        cls.admin = cls.enterClassContext(cls.node.connect(timeout=60))
        names = ("pay-in", "pay-out", "pay-idle")
        cls.ids = {name: messages.topic_id(cls.admin, cls.node.create_topic(name)) for name in names}

    def setUp(self):
        self.host = next(HOSTS)
        self.client = self.enterContext(acls.ConnectionFrom(self.host, self.node.port))

    def grant(self, *texts):
        acls.grant(self.admin, *texts, host=self.host)

    def test_a_session_and_a_waiting_fetch_lose_a_right(self):
        self.grant("read topic pay*")
        session = ask(self.client, "Fetch", 13, SessionEpoch=0, Topics=[topic("", self.ids["pay-in"])])["SessionId"]
        messages.send(self.client, "Fetch", 13, SessionId=session, SessionEpoch=1, MinBytes=1, MaxWaitMs=20000)
        ask(self.admin, "DeleteAcls", 3, Filters=[{**acls.ANY, "HostFilter": self.host}])
        self.node.produce("pay-in", 0, wire.record_batch([(None, b"secret")]))
        for answer in (
            messages.receive(self.client, "Fetch", 13),
            ask(self.client, "Fetch", 13, SessionId=session, SessionEpoch=2),
        ):
            partition = answer["Responses"][0]["Partitions"][0]
            self.assertEqual((partition["ErrorCode"], partition["Records"]), (TOPIC_DENIED, b""))

    def test_only_a_broker_lists_the_offsets_of_a_replica(self):
        def errors():
            topics = [{"Name": "pay-in", "Partitions": [{"Timestamp": -1, "CurrentLeaderEpoch": -1}]}]
            answers = [ask(self.client, "ListOffsets", 7, ReplicaId=asker, Topics=topics) for asker in (-1, -2, 7)]
            return [answer["Topics"][0]["Partitions"][0]["ErrorCode"] for answer in answers]

        self.grant("describe topic pay-in")
        self.assertEqual(errors(), [0, TOPIC_DENIED, TOPIC_DENIED])
        self.grant("cluster_action cluster")
        self.assertEqual(errors(), [0, 0, 0])

    def test_a_denial_holds_for_each_spelling_of_its_host(self):
        def error(name):
            return ask(self.client, "Fetch", 13, Topics=[topic("", self.ids[name])])["Responses"][0]["Partitions"][0]

        self.grant("read topic pay*")
        padded = ".".join(octet.zfill(3) for octet in self.host.split("."))
        for name, host in ("pay-in", f"::ffff:{self.host}"), ("pay-out", padded):
            self.assertEqual(error(name)["ErrorCode"], 0)
            acls.grant(self.admin, f"deny read topic {name}", host=host)
            self.assertEqual(error(name)["ErrorCode"], TOPIC_DENIED, host)

    def test_a_session_without_news_loses_a_right(self):
        self.grant("read topic pay*")
        session = ask(self.client, "Fetch", 13, SessionEpoch=0, Topics=[topic("", self.ids["pay-idle"])])["SessionId"]
        self.assertEqual(ask(self.client, "Fetch", 13, SessionId=session, SessionEpoch=1)["Responses"], [])
        ask(self.admin, "DeleteAcls", 3, Filters=[{**acls.ANY, "HostFilter": self.host}])
        response = ask(self.client, "Fetch", 13, SessionId=session, SessionEpoch=2)
        self.assertEqual(response["Responses"][0]["Partitions"][0]["ErrorCode"], TOPIC_DENIED)

    def test_records_are_acknowledged_only_by_who_may_read_them(self):
        self.grant("read group s")
        member = {"GroupId": "s", "MemberId": "m"}
        ask(self.client, "ShareFetch", 1, **member)
        topics = [topic("", self.ids["pay-in"], [{"AcknowledgementBatches": [{"AcknowledgeTypes": [1]}]}])]
        for epoch, api, field in ((1, "ShareAcknowledge", "ErrorCode"), (2, "ShareFetch", "AcknowledgeErrorCode")):
            answer = ask(self.client, api, 1, ShareSessionEpoch=epoch, Topics=topics, **member)
            self.assertEqual(answer["Responses"][0]["Partitions"][0][field], TOPIC_DENIED)

    def test_an_expression_matches_what_the_member_may_describe(self):
        def assigned():
            ask(self.client, "FindCoordinator", 1, Key="g")  # makes the coordinator's topic, without a right to
            answer = ask(
                self.client,
                "ConsumerGroupHeartbeat",
                1,
                GroupId="g",
                MemberId="m",
                RebalanceTimeoutMs=9000,
                SubscribedTopicRegex="pay.*",
                TopicPartitions=[],
            )
            return {one["TopicId"] for one in (answer["Assignment"] or {}).get("TopicPartitions", ())}

        self.grant("read group g", "read topic pay-in")
        self.assertEqual(wait_until(assigned, 30, "an assignment"), {self.ids["pay-in"]})
        self.grant("read topic pay-out")
        wait_until(lambda: len(assigned()) == 2, 30, "the other topic is assigned")

    def test_topics_on_demand_need_the_right_to_create_them(self):
        def status():
            ask(self.client, "FindCoordinator", 1, Key="app")
            topology = {
                "Subtopologies": [
                    {"SubtopologyId": "0", "SourceTopics": ["pay-in"], "StateChangelogTopics": [{"Name": "new-log"}]}
                ]
            }
            tasks = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}
            return str(
                ask(
                    self.client,
                    "StreamsGroupHeartbeat",
                    0,
                    GroupId="app",
                    MemberId="m",
                    ProcessId="p",
                    RebalanceTimeoutMs=9000,
                    Topology=topology,
                    **tasks,
                )
            )

        self.grant("describe topic *", "read group app")
        self.assertEqual(self.client.metadata(["new"])[1]["new"][0], TOPIC_DENIED)
        wait_until(lambda: "Unauthorized to CREATE on topics new-log." in status(), 30, status)
        self.grant("create topic new*")
        status()
        self.client.metadata(["new"])
        wait_until(lambda: {"new", "new-log"} <= set(self.client.metadata(None)[1]), 30, "both are there")

    def test_denials_are_all_counted_and_some_logged(self):
        line = f"User:ANONYMOUS from {self.host} is denied Describe on Topic two?lines"
        wait_until(lambda: self.client.metadata(["two\nlines"]) and line in self.node.log_text(), 10, line)
        before = metrics(self.node)["castellan_authorization_denials_total"]
        self.client.metadata([f"many-{i}" for i in range(500)])
        self.client.metadata(None)
        self.assertEqual(metrics(self.node)["castellan_authorization_denials_total"], before + 500)
        self.assertLess(self.node.log_text().count("many-"), 50)

    def test_senseless_acls_are_refused_one_by_one_and_equal_ones_are_one(self):
        good = acls.acl("read topic twice*", self.host)
        bad = [
            {"ResourceType": 4},
            {"ResourceType": 1},
            {"ResourceName": ""},
            {"ResourcePatternType": 2},
            {"Principal": "x" * 32767},
            {"Host": ""},
            {"Host": "10.0.0.0/99"},
            {"Operation": 99},
            {"PermissionType": 1},
        ]
        for _ in range(2):
            results = ask(self.admin, "CreateAcls", 3, Creations=[good, good, *({**good, **one} for one in bad)])[
                "Results"
            ]
            self.assertEqual([result["ErrorCode"] for result in results], [0, 0] + [INVALID_REQUEST] * len(bad))
        named = {**acls.ANY, "HostFilter": self.host, "ResourceNameFilter": "twice-more"}
        results = ask(
            self.admin, "DeleteAcls", 3, Filters=[{**named, "PatternTypeFilter": kind} for kind in (0, 1, 2, 2)]
        )["FilterResults"]
        self.assertEqual(
            [(one["ErrorCode"], len(one["MatchingAcls"])) for one in results],
            [(INVALID_REQUEST, 0), (0, 0), (0, 1), (0, 1)],
        )

    def test_filters_that_match_too_much_delete_nothing(self):
        self.grant(*(f"read group many-{i}" for i in range(400)))
        mine = {**acls.ANY, "HostFilter": self.host}
        self.assertEqual(
            ask(self.admin, "DeleteAcls", 3, Filters=[mine] * 300)["FilterResults"][0]["ErrorCode"], INVALID_REQUEST
        )
        self.assertEqual(len(ask(self.admin, "DescribeAcls", 3, **mine)["Resources"]), 400)


class StartTest(unittest.TestCase):
    def test_what_no_acl_is_about_may_be_open_to_everyone(self):
        with (
            Node(properties={**acls.AUTHORIZER, "allow.everyone.if.no.acl.found": "True"}) as node,
            node.connect() as client,
        ):
            for name in ("open", "owned"):
                node.create_topic(name)
            acls.grant(client, "read topic ow*", principal="User:other")
            self.assertEqual(set(client.metadata(None)[1]), {"open"})

    def test_before_the_acls_are_loaded_only_super_users_are_served(self):
        cluster = self.enterContext(
            Cluster(properties={**acls.AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}, start=False)
        )
        node = cluster.nodes[0]  # alone, so without a quorum
        node.format()

        def vote(**settings):
            node.properties.update(settings)
            node.start(wait=False)
            try:
                with wait_until(connect, 30, "it listens") as connection:
                    return ask(connection, "Vote", 0, ClusterId="other")["ErrorCode"]
            finally:
                node.kill()

        def connect():
            try:
                return wire.Connection(node.controller_port)
            except ConnectionRefusedError:
                return None

        self.assertEqual(vote(), -1)
        self.assertIn("If it is a voter, add it to super.users", node.log_text())
        self.assertEqual(vote(**{"super.users": " User:a ; User:ANONYMOUS;"}), 104)  # INCONSISTENT_CLUSTER_ID
        self.assertRaises(ConnectionError, vote, **{"early.start.listeners": "PLAINTEXT"})

    def test_an_envelope_before_the_acls_are_loaded_is_to_be_sent_again(self):
        settings = {**acls.AUTHORIZER, "super.users": acls.ANONYMOUS}
        node = self.enterContext(Cluster(properties=settings, start=False)).nodes[0]  # alone, so without a quorum
        node.format()
        node.start(wait=False)
        wait_until(lambda: Controller.ready(node), 60, "it listens")
        with node.connect_controller(timeout=30) as broker:
            self.assertEqual(ask(broker, "Envelope", 0, **envelope("erin"))["ErrorCode"], NOT_CONTROLLER)

    def test_a_super_user_without_a_type_is_refused(self):
        with self.assertRaisesRegex(AssertionError, "super.users: 'admin' is no principal"):
            Node(properties={**acls.AUTHORIZER, "super.users": "User:a;admin"})

    def test_dumps_hide_passwords(self):
        with Node() as node, wire.Connection(node.controller_port) as controller:
            key = "listener.name.other.ssl.key.password"
            self.assertEqual(controller.set_configs(4, "1", {key: "not-for-tickets"}), 0)
            node.stop()
            log = next(node.data.glob("__cluster_metadata-0/*.log"))
            for words in (
                ["dump-log", "--cluster-metadata-decoder", "--files", log],
                ["dump-log", "--print-data-log", "--files", log],
                ["metadata-shell", "--snapshot", log, "cat", f"/image/configs/BROKER:1/{key}"],
            ):
                shown = subprocess.check_output([castellan_binary(), *words], errors="replace", timeout=30)
                self.assertIn("[hidden]", shown)
                self.assertNotIn("not-for-tickets", shown)
