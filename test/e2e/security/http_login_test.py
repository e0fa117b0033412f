# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""TLS and logins at the HTTP port, and the rights that the web page and /metrics require."""

import base64
import contextlib
import http.client
import json
import shutil
import socket
import ssl
import time
import unittest
import urllib.parse

from lib import secure, wire
from lib.doctor import doctor
from lib.logins import AS_THE_PAGE, OVERVIEW, LoginNode, basic, request
from lib.node import Node, wait_until
from lib.page_stage import commit
from lib.paths import ROOT
from lib.routed_network import own_network
from lib.watching import get, watched

DELAY_MS = 400


class Logins(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        settings = {
            "castellan.http.metrics.login.enable": "true",
            "connection.failed.authentication.delay.ms": DELAY_MS,
            "ssl.client.auth": "required",  # It must not apply to the HTTP port.
        }
        cls.node = cls.enterClassContext(LoginNode(settings))
        for topic in "hers", "his":
            cls.node.create_topic(topic, retention_ms=-1)
            cls.node.produce(topic, 0, wire.record_batch([(None, f"value of {topic}".encode())]))
        cls.node.add_user("operator", *OVERVIEW)
        cls.node.add_user("alice", "read topic hers", "describe group her-*")

    def get(self, path, headers=None, source="127.0.0.1"):
        return request(self.node.https(source), path, AS_THE_PAGE | (headers or {}))

    def post_login(self, user, password=secure.PASSWORD, headers=AS_THE_PAGE, source="127.0.0.1"):
        form = urllib.parse.urlencode({"user": user, "password": password})
        return request(self.node.https(source), "/session", headers, form)

    def log_in(self, user):
        response = self.post_login(user)
        self.assertEqual(response.status, 200, response.text)
        self.assertRegex(response.headers["Set-Cookie"], "; HttpOnly; SameSite=Strict; Secure$")
        return {"Cookie": f"other=1; {response.headers['Set-Cookie'].split(';')[0]}"}

    def test_only_the_health_checks_are_served_without_tls_or_a_login(self):
        for path in "/live", "/ready", "/in-sync":
            self.assertEqual((get(self.node, path)[0], self.get(path).status), (200, 200))
        for path in "/", "/metrics", "/state.json", "/session":
            self.assertRegex(str(get(self.node, path)), "400.*needs https")
        for path in "/metrics", "/state.json", "/topic.json?topic=hers", "/records.json?topic=hers":
            for headers in {}, {"Cookie": f"castellan-1-{self.node.http_port}=guess"}, {"Authorization": "Basic ?"}:
                self.assertEqual(self.get(path, headers).status, 401, path)
        self.assertIn("Basic", request(self.node.https(), "/metrics").headers["WWW-Authenticate"])
        self.assertEqual(request(self.node.https(), "/metrics", body="").status, 405)

    def test_the_overview_and_the_metrics_need_describe_on_everything(self):
        def statuses(source="127.0.0.1"):
            return {self.get(path, basic("growing"), source).status for path in ("/state.json", "/metrics")}

        self.node.add_user("growing")
        for right, missing in zip(OVERVIEW, ("the cluster", "some topics", "some groups"), strict=True):
            self.assertIn(f"lacks Describe on {missing}", self.get("/state.json", basic("growing")).text)
            self.assertEqual(statuses(), {403})
            self.node.grant("growing", right)
        self.assertEqual(statuses(), {200})
        for denial, host in ("deny describe topic his", "127.0.0.2"), ("deny describe group h*", "127.0.0.3"):
            self.node.grant("growing", denial, host=host)
            self.assertEqual((statuses(), statuses(host)), ({200}, {403}))

    def test_the_settings_of_a_topic_need_describe_configs(self):
        def row(**query):
            path = f"/state.json?{urllib.parse.urlencode({'topics': 'hers', **query})}"
            return json.loads(self.get(path, basic("tuner")).text)["topics"]["rows"][0]

        self.node.add_user("tuner", *OVERVIEW)
        self.assertNotIn("settings", row(open=row()["key"]))
        self.node.grant("tuner", "describe_configs topic hers")
        self.assertIn("retention.ms", str(row(open=row()["key"])["settings"]))

    def test_records_need_read_and_a_denial_does_not_reveal_whether_the_topic_exists(self):
        alice = self.log_in("alice")
        value = base64.b64encode(b"value of hers").decode()
        wait_until(lambda: value in self.get("/records.json?topic=hers", alice).text, 60, "her record")
        self.node.audit_event(event="page_read", principal="User:alice", address="127.0.0.1", resource="hers")
        for path in "/records.json", "/topic.json":
            for query in "topic=his", "topic=absent", "topic=hers&topic=his":
                self.assertEqual(self.get(f"{path}?{query}", alice).status, 403, query)
            self.assertEqual(self.get(f"{path}?topic=hers", basic("operator")).status, 403)
        self.node.audit_event(event="denial", principal="User:alice", api="Http", operation="Read", resource="his")
        self.assertEqual(self.node.audit_events(event="page_read", resource="his"), [])

    def test_a_topic_lists_only_the_groups_that_the_viewer_may_describe(self):
        def groups(user):
            found = json.loads(self.get("/topic.json?topic=hers", basic(user)).text)["groups"]
            return found and sorted(row["name"] for row in found["rows"])

        self.node.add_user("reader", "read topic *", "describe group *")
        for group in "her-app", "his-app":
            commit([self.node], group, "hers", [0])
        wait_until(lambda: groups("reader") == ["her-app", "his-app"], 60, lambda: groups("reader"))
        self.assertEqual(groups("alice"), ["her-app"])

    def test_a_session_ends_with_a_logout_a_new_password_or_a_removed_user(self):
        def log_out(cookie):
            request(self.node.https(), "/logout", AS_THE_PAGE | cookie, "")

        for end in log_out, lambda _: self.node.set_password("brief", "new"), lambda _: self.node.remove_user("brief"):
            self.node.add_user("brief", *OVERVIEW)
            cookie = self.log_in("brief")
            self.assertEqual(self.get("/state.json", cookie).status, 200)
            end(cookie)
            wait_until(lambda c=cookie: self.get("/state.json", c).status == 401, 30, "the session has ended")

    def test_a_plain_user_logs_in_until_the_listener_loses_that_user(self):
        cookie = self.log_in("plain")
        self.assertEqual(json.loads(self.get("/session", cookie).text)["principal"], "User:plain")
        self.node.set_dynamically("listener.name.users.plain.sasl.jaas.config", f'{secure.PLAIN} user_other="x";')
        wait_until(lambda: self.get("/state.json", cookie).status == 401, 30, "the session has ended")

    def test_a_failed_login_is_slow_and_names_no_unknown_user(self):
        for user in "alice", "typed-a-password-here", "":
            begun = time.monotonic()
            response = self.post_login(user, "wrong")
            self.assertGreaterEqual(time.monotonic() - begun, DELAY_MS / 1000)
            self.assertEqual(response[:2], (401, "The user name or the password is wrong.\n"))
        self.assertIn("wrong password of User:alice", str(self.node.audit_events(event="failed_login")))
        for text in self.node.audit_path.read_text(), self.node.log_text():
            self.assertNotRegex(text, f"typed-a-password|{secure.PASSWORD}")

    def test_parallel_failures_of_one_address_are_throttled_and_others_still_log_in(self):
        guesses = [self.enterContext(contextlib.closing(self.node.https("127.0.0.9"))) for _ in range(30)]
        for connection in guesses:
            connection.connect()
        for connection in guesses:
            connection.request("GET", "/metrics", headers=basic("operator", "wrong"))
        self.assertEqual(self.post_login("alice").status, 200)
        self.assertEqual({connection.getresponse().status for connection in guesses}, {401, 429})

    def test_another_site_cannot_log_a_browser_in(self):
        self.assertEqual(self.post_login("alice", headers={}).status, 403)
        self.assertEqual(self.post_login("alice", headers=AS_THE_PAGE | {"Host": "evil.example"}).status, 403)

    def test_a_renewed_certificate_is_served_and_measured(self):
        def served():
            with contextlib.closing(self.node.https()) as connection:
                connection.connect()
                return connection.sock.getpeercert(binary_form=True)

        renewed = self.node.authority.issue("renewed", "/CN=localhost")
        shutil.copy(renewed.pem, self.node.certificate.pem)
        wait_until(lambda: served() == renewed.der, 30, "the new certificate is served")
        other = self.node.authority.issue("other", "/CN=localhost")
        self.node.set_dynamically("listener.name.http.ssl.keystore.location", str(other.pem))
        wait_until(lambda: served() == other.der, 30, "the dynamic keystore is served")
        self.assertNotIn("has no effect", self.node.log_text())
        self.assertIn('certificate_valid_seconds{listener="http"', self.get("/metrics", basic("operator")).text)


class Settings(unittest.TestCase):
    def sasl_node(self):
        """Returns a formatted node without an authorizer, whose only broker listener needs a login."""
        node = self.enterContext(watched(Node("castellan", start=False)))
        jaas = f'{secure.PLAIN} username="a" password="{secure.PASSWORD}" user_a="{secure.PASSWORD}";'
        node.properties |= {
            "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            "inter.broker.listener.name": "PLAINTEXT",
            "sasl.enabled.mechanisms": "PLAIN",
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listener.name.plaintext.plain.sasl.jaas.config": jaas,
        }
        node.ready = lambda: get(node, "/ready")[0] == 200
        node.format()
        return node

    def test_a_cluster_with_logins_has_no_open_page_unless_a_setting_says_so(self):
        node = self.sasl_node()
        cases = (None, None, 401), (None, "false", 404), ("true", None, 200), ("true", "true", 401)
        for page, login, expected in cases:
            node.restart(properties={"castellan.http.page.enable": page, "castellan.http.page.login.enable": login})
            self.assertEqual((get(node, "/state.json")[0], get(node, "/metrics")[0]), (expected, 200), (page, login))
        self.assertEqual(node.log_text().count("the page has no login"), 1)
        on_loopback = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=30)
        self.assertEqual(request(on_loopback, "/state.json", basic("a")).status, 200)

    def test_a_password_counts_only_where_a_listener_would_accept_it_alone(self):
        node = self.enterContext(LoginNode({"castellan.http.page.login.enable": "true"}))
        node.add_user("scram")

        def statuses():
            """The status 403 follows a login, because these users have no rights."""
            return [request(node.https(), "/state.json", basic(user)).status for user in ("scram", "plain")]

        self.assertEqual(statuses(), [403, 403])
        node.restart(properties={"listener.name.users.sasl.enabled.mechanisms": "PLAIN"})
        self.assertEqual(statuses(), [401, 403])
        node.properties["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_SSL"
        stores = secure.stores(node.certificate, node.authority)
        node.restart(properties={"listener.name.users.ssl.client.auth": "required", **stores})
        self.assertEqual(statuses(), [401, 401])
        node.restart(properties={"listener.name.http.ssl.client.auth": "required"})
        self.assertRaises(OSError, statuses)
        self.assertEqual(get(node, "/live")[0], 200)

    def test_a_controller_accepts_the_scram_users_of_the_metadata(self):
        node = self.enterContext(watched(Node("castellan", start=False)))
        node.properties |= {"process.roles": "controller", "castellan.http.metrics.login.enable": "true"}
        node.properties |= dict.fromkeys(("listeners", "advertised.listeners"), f"CONTROLLER://127.0.0.1:{node.controller_port}")
        node.ready = lambda: get(node, "/live")[0] == 200  # The login must work before there is a quorum.
        secure.run(*node.format_command(), "--add-scram", f"SCRAM-SHA-512=[name=scraper,password={secure.PASSWORD}]")
        node.start()
        for password, expected in (secure.PASSWORD, 200), ("wrong", 401):
            connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=30)
            self.assertEqual(request(connection, "/metrics", basic("scraper", password)).status, expected)

    def test_the_containers_health_check_passes_during_a_crowd_of_tls_handshakes(self):
        node = self.enterContext(LoginNode())
        hello = ssl.MemoryBIO()
        with contextlib.suppress(ssl.SSLWantReadError):
            secure.context(node.authority).wrap_bio(ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
        first_flight = hello.read()
        for _ in range(300):
            client = socket.create_connection(("127.0.0.1", node.http_port), 30, ("127.0.0.2", 0))
            self.enterContext(client).sendall(first_flight)
        (node.folder / "health").write_text(f"127.0.0.1 {node.http_port}\n")
        script = ROOT / "packaging/image/root/usr/bin/castellan-health"
        self.assertIn(b"ready", secure.run("env", f"CASTELLAN_HEALTH_FILE={node.folder / 'health'}", script, "ready"))
        self.assertEqual(request(node.https(), "/ready").status, 200)
        self.assertEqual(node.stop(), 0)

    def test_a_missing_keystore_stops_the_start_and_the_doctor_says_so(self):
        node = self.enterContext(watched(Node("castellan", {"castellan.http.ssl.enable": "true"}, start=False)))
        node.format()
        with self.assertRaisesRegex(AssertionError, "castellan.http.ssl.enable: ssl.keystore.location: it is not set"):
            node.start()
        self.assertIn("[tls]: Listener http", doctor("--offline", node.write_properties()).stdout)
        certificate = secure.Authority(node.folder).issue("localhost")
        node.properties |= {f"listener.name.http.{key}": value for key, value in secure.stores(certificate).items()}
        self.assertNotRegex(doctor("--offline", node.write_properties()).stdout, r"\[tls\]|shadowed-setting")

    def test_passwords_from_another_machine_need_tls(self):
        self.enterContext(own_network())
        secure.run("ip", "address", "add", "192.0.2.7/32", "dev", "lo")
        node = self.sasl_node().start()

        def from_outside(*arguments):
            connection = http.client.HTTPConnection("127.0.0.1", node.http_port, 30, ("192.0.2.7", 0))
            return request(connection, *arguments)

        self.assertFalse(json.loads(from_outside("/session").text)["accepts_passwords"])
        for response in (
            from_outside("/state.json", basic("a")),
            from_outside("/session", AS_THE_PAGE, f"user=a&password={secure.PASSWORD}"),
        ):
            self.assertRegex(str(response[:2]), "403.*only over TLS or on loopback")

    def test_a_stranger_on_another_machine_gets_no_names(self):
        self.enterContext(own_network())
        secure.run("ip", "address", "add", "192.0.2.7/32", "dev", "lo")
        node = self.enterContext(LoginNode())
        node.create_topic("payroll")
        node.produce("payroll", 0, wire.record_batch([(None, b"v")]))
        node.add_user("operator", *OVERVIEW)

        def scrape(source, headers=None):
            response = request(node.https(source), "/metrics", headers)
            self.assertIn("\nkafka_server_brokertopicmetrics_messagesin_total 1\n", response.text)
            return "payroll" in response.text

        self.assertFalse(scrape("192.0.2.7"))
        self.assertTrue(scrape("192.0.2.7", basic("operator")))
        self.assertTrue(scrape("127.0.0.1"))
        node.restart(properties={"castellan.http.metrics.login.enable": "false"})
        self.assertIn("payroll", request(node.https("192.0.2.7"), "/metrics").text)

    def test_an_open_page_on_any_address_checks_the_host(self):
        self.enterContext(own_network())
        node = self.enterContext(watched(Node("castellan", start=False)))
        node.properties["castellan.http.address"] = f":{node.http_port}"
        node.format()
        node.start()
        for host, status in ("rebound.example", 403), ("localhost", 200):
            connection = http.client.HTTPConnection("127.0.0.1", node.http_port, 30)
            self.assertEqual(request(connection, "/state.json", {"Host": host}).status, status)


if __name__ == "__main__":
    unittest.main()
