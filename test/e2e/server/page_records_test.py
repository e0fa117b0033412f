# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What is behind the record view: who may read it, where a read starts, and its bounds."""

import base64
import contextlib
import http.client
import json
import unittest
import urllib.parse

from lib import acls
from lib.node import Node, wait_until
from lib.page_stage import commit, records_batch
from lib.paths import sanitized
from lib.watching import watched

SHOWN = {"castellan.http.page.records.enable": "true"}
AS_THE_PAGE = {"X-Requested-With": "test"}


def request(node, path, headers=AS_THE_PAGE):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=30)) as connection:
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        return response.status, response.read().decode(), response.headers


def started(properties):
    node = watched(Node("castellan", properties, start=False))
    node.format()
    return node.start()


class Records(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(started({**SHOWN, "castellan.http.page.hosts": "proxy.example"}))
        cls.node.create_topic("t", 3, **{"retention.ms": "-1"})
        for number in range(120):
            cls.node.produce("t", number % 3, records_batch([(None, b"v%d" % number, {})], 1000 + number))

    def read(self, route="records.json", **query):
        status, text, _ = request(self.node, f"/{route}?{urllib.parse.urlencode({'topic': 't', **query})}")
        self.assertEqual(status, 200, text)
        return json.loads(text)

    def numbers(self, **query):
        """Follows the cursor to the end."""
        found = []
        while True:
            page = self.read(**query)
            found += [int(base64.b64decode(row["value"]["base64"])[1:]) for row in page["rows"]]
            if not any(one["has_more"] for one in page["partitions"]):
                return found
            query["cursor"] = ",".join(f"{one['partition']}:{one['next']}" for one in page["partitions"])

    def test_partitions_are_merged_by_time_from_each_kind_of_position(self):
        for query, expected in (
            ({}, range(119, -1, -1)),
            ({"from": "start"}, range(120)),
            ({"from": "time", "at": 1050}, range(50, 120)),
            ({"from": "time", "at": 5000}, []),
            ({"from": "offset", "at": 38, "partition": 1}, [115, 118]),
            ({"from": "offset", "at": 2**63 - 1}, []),
            ({"after": "0:39,1:40,2:38"}, [119, 117, 116]),
            ({"from": "start", "search": "V11"}, [11, *range(110, 120)]),
        ):
            self.assertEqual(self.numbers(**query), list(expected), query)

    def test_deleted_records_are_not_shown_although_their_batch_is_stored(self):
        self.node.create_topic("trimmed", **{"retention.ms": "-1"})
        self.node.produce("trimmed", 0, records_batch([(None, b"v%d" % number, {}) for number in range(4)], 1))
        with self.node.connect() as admin:
            self.assertEqual(admin.delete_records("trimmed", 0, 2), (0, 2))
        for query in {}, {"from": "start"}, {"from": "offset", "at": 0}, {"cursor": "0:4", "after": "0:0"}:
            self.assertEqual(sorted(self.numbers(topic="trimmed", **query)), [2, 3], query)

    def test_a_wide_topic_and_a_batch_that_expands_are_read_within_bounds(self):
        self.node.create_topic("wide", 101, **{"retention.ms": "-1"})
        self.node.produce("wide", 0, records_batch([(None, bytes(20 << 20), {})], 1, gzip=True))
        self.node.produce("wide", 100, records_batch([(None, b"v7", {})], 1))
        page = self.read(topic="wide")
        self.assertEqual([row["kind"] for row in page["rows"]], ["unreadable"])
        self.assertIn("partitions 0 to 99 of 101", page["notes"][0])
        self.assertEqual(self.numbers(topic="wide", partition=100), [7])

    def test_viewers_who_wait_for_a_slow_search_leave_connections_for_health_checks(self):
        self.node.create_topic("slow", 3, **{"retention.ms": "-1"})
        size = (2 if sanitized() else 15) << 20  # The search must end within the listener's timeout of 10 s.
        batch = records_batch([(None, bytes(size), {})] * 2, 1, gzip=True)
        for partition in range(3):
            self.node.produce("slow", partition, batch)
        wait_until(lambda: request(self.node, "/topic.json?topic=slow")[0] == 200, 30, "the page knows the topic")
        viewers = [http.client.HTTPConnection("127.0.0.1", self.node.http_port, timeout=30) for _ in range(100)]
        for count, viewer in enumerate(viewers):
            self.addCleanup(viewer.close)
            path = "/records.json?topic=slow&search=x" if count == 0 else "/topic.json?topic=slow"
            viewer.request("GET", path, headers=AS_THE_PAGE)
            self.assertEqual(request(self.node, "/live")[0], 200)
        self.assertLessEqual({viewer.getresponse().status for viewer in viewers}, {200, 429})
        self.assertEqual(self.numbers(partition=0, **{"from": "offset", "at": 39}), [117])

    def test_only_the_groups_of_the_topic_are_listed_with_their_lag_in_it(self):
        self.node.create_topic("other")
        commit([self.node], "reader", "t", [40, 30])
        for group in "reader", "stranger":
            commit([self.node], group, "other", [0])

        def groups():
            return [(row["name"], row["lag"]) for row in (self.read("topic.json")["groups"] or {"rows": []})["rows"]]

        wait_until(lambda: groups() == [("reader", 10)], 60, groups)

    def test_a_lag_is_incomplete_while_a_partition_has_records_and_no_offset(self):
        self.node.create_topic("halves", 2)
        self.node.produce("halves", 0, records_batch([(None, b"read", {})], 1000))
        commit([self.node], "stopped", "halves", [1])

        def lags():
            responses = [request(self.node, f"/{route}.json?topic=halves") for route in ("state", "topic")]
            lists = [json.loads(text)["groups"] or {"rows": []} for status, text, _ in responses if status == 200]
            return [(row["lag"], row["complete"]) for one in lists for row in one["rows"] if row["name"] == "stopped"]

        wait_until(lambda: lags() == [(0, True)] * 2, 60, lags)
        self.node.produce("halves", 1, records_batch([(None, b"unread", {})], 1000))
        wait_until(lambda: lags() == [(0, False)] * 2, 60, lags)
        commit([self.node], "stopped", "halves", [1, 0])
        wait_until(lambda: lags() == [(1, True)] * 2, 60, lags)

    def test_another_site_can_read_nothing(self):
        for path in "/", "/state.json", "/records", "/records.json?topic=t", "/topic.json?topic=t":
            for host, expected in ("evil.example", 403), ("", 403), ("localhost:1", 200), ("proxy.example", 200):
                status, text, headers = request(self.node, path, {**AS_THE_PAGE, "Host": host})
                self.assertEqual(status, expected, (path, host))
                self.assertEqual("castellan.http.page.hosts" in text, expected == 403)
                self.assertEqual(headers["Cross-Origin-Resource-Policy"], "same-origin")
                self.assertNotIn("Access-Control-Allow-Origin", headers)
        self.assertEqual(request(self.node, "/records.json?topic=t", {})[0], 403)
        self.assertEqual(request(self.node, "/ready", {"Host": "any.example"})[0], 200)

    def test_a_bad_query_is_refused_by_name(self):
        for query, expected, words in ("topic=t&at=x", 400, "at=x"), ("topic=none", 404, "none does not exist"):
            status, text, _ = request(self.node, f"/records.json?{query}")
            self.assertEqual((status, words in text), (expected, True), text)

    def test_it_is_off_by_default_and_needs_the_right_to_read(self):
        node = self.enterContext(started({**acls.AUTHORIZER, "super.users": acls.ANONYMOUS}))
        node.create_topic("t", **{"retention.ms": "-1"})
        node.produce("t", 0, records_batch([(None, b"secret", {})], 1))
        with node.connect(timeout=30) as admin:
            acls.grant(admin, "describe topic t")
        node.restart(properties=SHOWN)
        self.assertIn("the page is off", request(node, "/records.json?topic=t")[1])
        node.restart(properties={"castellan.http.page.enable": "true", **dict.fromkeys(SHOWN)})
        self.assertRegex(str(request(node, "/records.json?topic=t")), "404.*records.enable=true")
        for path in "/", "/state.json":  # The page listens on loopback.
            self.assertEqual(request(node, path, {"Host": "any.example"})[0], 403)
            self.assertEqual(request(node, path, {"Host": "localhost"})[0], 200)
        node.restart(properties={**SHOWN, "super.users": None})
        wait_until(lambda: "needs Read on the topic" in request(node, "/records.json?topic=t")[1], 60, "a note")
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
