# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What is behind the page: its setting, its bounds, its cost; and the metrics that packaging/monitoring names."""

import contextlib
import http.client
import json
import re
import unittest

from lib import acls, secured_cluster, wire
from lib.cluster import Member
from lib.node import Node, wait_until
from lib.page_stage import commit, state
from lib.paths import ROOT
from lib.quorum import Broker
from lib.secure import listen
from lib.tiered import folder_settings
from lib.watching import get, metrics, watched

MONITORING = ROOT / "packaging/monitoring"


class Serving(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(watched(Node("castellan", start=False)))
        tls = secured_cluster.mutual_tls(cls.node.folder)
        listen(cls.node, SAFE=(tls.protocol, tls.settings))
        cls.node.format()
        cls.node.start().create_topic("t")
        for number in range(60):
            commit([cls.node], f"ü {number:02}", "t", [0])

    def viewer(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.node.http_port, timeout=30)
        self.enterContext(contextlib.closing(connection)).request("GET", "/")
        answer = connection.getresponse()
        answer.read()
        return answer

    def test_browsers_are_told_to_load_and_guess_nothing(self):
        headers = self.viewer().headers
        self.assertIn("default-src 'none'", headers["Content-Security-Policy"])
        self.assertEqual(headers["X-Content-Type-Options"], "nosniff")
        self.assertIn(f"page is at http://127.0.0.1:{self.node.http_port}/", self.node.log_text())

    def test_a_crowd_of_viewers_leaves_room_for_probes(self):
        for _ in range(80):
            self.viewer()
        self.assertEqual(get(self.node, "/live")[0], 200)

    def test_lists_come_a_window_at_a_time(self):
        def numbers(query):
            def whole():
                groups = state(self.node, **query)["groups"]
                return groups and not groups["notes"] and groups

            return [int(row["name"][2:]) for row in wait_until(whole, 60, "all groups are asked")["rows"]]

        self.assertEqual(numbers({}), list(range(25)))
        self.assertEqual(numbers({"from.groups": 2**64 - 1}), list(range(50, 60)))
        self.assertEqual(numbers({"groups": "ü 3"}), list(range(30, 40)))
        self.assertEqual(numbers({"groups": "none", "from.groups": 25}), [])

    def test_a_topic_that_takes_several_requests_has_its_whole_size(self):
        self.node.create_topic("wide", 1100)
        batch = wire.record_batch([(None, b"v")])
        for partition in 0, 1099:
            self.node.produce("wide", partition, batch)

        def seen():
            now = state(self.node, topics="wide")
            rows = [(row["bytes"], row["records"], row["complete"]) for row in now["topics"]["rows"]]
            return rows, now["storage"] and now["storage"]["count"]

        wait_until(lambda: seen() == ([(2 * len(batch), 2, True)], 1), 60, seen)

    def test_a_bad_query_is_refused_by_name(self):
        for query, status, words in (
            ("from.topics=-1", 400, "from.topics=-1"),
            ("&".join(f"open={key}" for key in range(11)), 400, "10 at most"),
            ("sort=age", 400, "size or rate"),
            ("&&=&other&topics=%ff%zz%&groups=%4&open=", 200, "cluster_id"),
        ):
            answer = get(self.node, f"/state.json?{query}")
            self.assertEqual(answer[0], status)
            self.assertIn(words, answer[1])

    def test_no_connection_is_left_when_nobody_looks(self):
        def connections():
            return sum(value for name, value in metrics(self.node).items() if "_connection_count" in name)

        wait_until(lambda: state(self.node) and connections(), 30, "the page asks")
        wait_until(lambda: not connections(), 30, "it has stopped", interval=0.25)
        wait_until(lambda: state(self.node)["groups"], 30, "it begins again")

    def test_with_an_authorizer_it_needs_its_setting_and_names_the_rights_that_it_lacks(self):
        node = self.enterContext(watched(Node("castellan", {"castellan.http.page.enable": "false"}, start=False)))
        node.format()
        node.start().create_topic("t")
        commit([node], "g", "t", [0])
        self.assertEqual(get(node, "/")[0], 404)
        node.restart(properties={**acls.AUTHORIZER, "super.users": acls.ANONYMOUS, "castellan.http.page.enable": None})
        for path in "/", "/state.json":
            self.assertRegex(str(get(node, path)), "404.*castellan.http.page.enable=true")
        with node.connect(timeout=30) as admin:
            acls.grant(admin, "describe group g")
        node.restart(properties={"super.users": None, "castellan.http.page.enable": "true"})
        for part in "groups", "quorum", "storage":
            wait_until(lambda p=part: "needs Describe on the cluster" in str(state(node)[p]), 60, f"a note in {part}")
        self.assertEqual(node.stop(), 0)

    def test_a_broker_that_is_left_alone_remembers_static_voters_and_their_groups(self):
        voter, broker = self.enterContext(Member("castellan", 1)), self.enterContext(watched(Broker("castellan", 2)))
        address = f"127.0.0.1:{voter.controller_port}"
        voter.properties.update({"controller.quorum.voters": f"1@{address}", "offsets.topic.replication.factor": "1"})
        broker.properties["controller.quorum.bootstrap.servers"] = address
        voter.format()
        voter.start().create_topic("t")
        commit([voter], "g", "t", [0])
        broker.format()
        broker.start()

        def seen():
            now = state(broker)
            groups = now["groups"] and [row["state"] for row in now["groups"]["rows"]]
            return now["nodes"][0]["state"], now["nodes"][0]["voter"], groups

        wait_until(lambda: seen() == ("up", True, ["Empty"]), 60, seen)
        voter.kill()
        wait_until(lambda: seen() == ("down", True, ["Unknown"]), 60, seen)

    def test_each_metric_of_the_dashboard_and_the_alerts_is_served(self):
        tiered = self.enterContext(watched(Node("castellan", start=False)))
        tiered.properties.update(folder_settings(tiered.folder))
        tiered.format()
        tiered.start()
        served = {name.split("{")[0] for node in (self.node, tiered) for name in metrics(node)}
        dashboard = json.loads((MONITORING / "dashboard.json").read_text())
        for text in str(dashboard), (MONITORING / "alerts.yml").read_text():
            named = set(re.findall(r"\b(?:kafka|castellan|process)_\w+", text))
            self.assertGreater(len(named), 10)
            self.assertEqual(named - served, set())

    def test_each_alert_has_a_case_for_promtool(self):
        cases = ROOT / "test/e2e/server/alerts_test.yml"
        for alert in re.findall(r"alert: (\w+)", (MONITORING / "alerts.yml").read_text()):
            self.assertIn(alert, cases.read_text())


if __name__ == "__main__":
    unittest.main()
