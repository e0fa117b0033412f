# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Listeners with TLS: stores of each kind, who a certificate is, new certificates, and what a stranger can do."""

import contextlib
import os
import resource
import shutil
import socket
import ssl
import subprocess

from lib import secure, watching, wire
from lib.messages import ask
from lib.node import wait_until
from lib.record_tools import Running, command
from lib.secure import PASSWORD, stores
from lib.secured_node import SecuredNodeTest

REQUIRED = {"ssl.client.auth": "required"}
RULES = r"RULE:^CN=(?!alice)([^,]*),OU=(.*)$/$1\\/$2/U, RULE:^CN=([^,]*)$/$1/"  # as a properties file has it


def keystore(path, password=PASSWORD):
    return {"ssl.keystore.location": path, "ssl.keystore.password": password}


class TlsTest(SecuredNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.branch = secure.Authority(cls.folder, "branch", cls.ca)
        key = secure.run("openssl", "pkcs8", "-topk8", "-in", cls.server.key, "-passout", f"pass:{PASSWORD}").decode()
        inline = {
            "ssl.keystore.key": key,
            "ssl.keystore.certificate.chain": cls.server.chain,
            "ssl.key.password": PASSWORD,
        }
        itself = {"ssl.truststore.location": cls.server.pkcs12(), "ssl.truststore.password": PASSWORD}
        cls.watched = shutil.copy(cls.server.pem, cls.folder / "watched")
        cls.start(
            {"socket.listen.backlog.size": 4096},
            MAPPED=("SSL", stores(cls.server, cls.ca) | REQUIRED | {"ssl.principal.mapping.rules": RULES}),
            ASKS=("SSL", stores(cls.server, cls.ca) | {"ssl.client.auth": "requested"}),
            BRANCH=("SSL", stores(cls.server, cls.branch) | REQUIRED),
            ITSELF=("SSL", keystore(cls.server.pkcs12()) | itself | REQUIRED),
            OLD=("SSL", keystore(cls.server.pkcs12("-legacy")) | {"ssl.enabled.protocols": "TLSv1.2,TLSv1.1"}),
            INLINE=("SSL", {name: text.replace("\n", " ") for name, text in inline.items()}),
            AWAY=("SSL", stores(cls.ca.issue("away", hosts="DNS:elsewhere.test"))),
            WATCHED=("SSL", {"ssl.keystore.location": cls.watched}),
            ALTERED=("SSL", {"ssl.keystore.location": shutil.copy(cls.server.pem, cls.folder / "first")}),
        )

    def shown(self, listener):
        with secure.connect(self.ports[listener], self.ca) as connection:
            return connection.socket.getpeercert(True)

    def test_records_of_every_size_come_back_whole(self):
        values = [os.urandom(size) for size in (1, 16383, 16384, 131072, 900000, 7)]
        for listener, version in (("OLD", "TLSv1.2"), ("INLINE", "TLSv1.3")):
            self.node.create_topic(listener)
            with secure.connect(self.ports[listener], self.ca) as connection:
                self.assertEqual(connection.socket.version(), version)
                for value in values:
                    self.assertEqual(connection.produce(listener, 0, wire.record_batch([(None, value)]))[0], 0)
                self.assertTrue([value for _, _, value in connection.read_all(listener, 0)] == values)

    def test_a_name_is_spelled_as_java_spells_it(self):
        odd = self.ca.issue(
            "odd", '/DC=org/O=Castle, Inc./OU= a=b;"c"/CN=Zoë+UID=seven/emailAddress=a@b/serialNumber=1'
        )
        name = r"2.5.4.5=#130131,1.2.840.113549.1.9.1=#1603614062,CN=Zoë+UID=seven,"
        self.assertEqual(self.who("ASKS", self.ca, odd), name + r"OU=\ a\=b\;\"c\",O=Castle\, Inc.,DC=org")
        self.assertIsNone(self.who("ASKS", self.ca))

    def test_the_first_rule_that_matches_names_the_user_and_none_refuses(self):
        self.assertEqual(self.who("MAPPED", self.ca, self.ca.issue("zoe", "/OU=x/CN=zoë")), "ZOË/X")
        self.assertEqual(self.who("MAPPED", self.ca, self.alice, newest=ssl.TLSVersion.TLSv1_2), "alice")
        self.assertRaises(OSError, self.who, "MAPPED", self.ca, self.ca.issue("other", "/OU=x/CN=alice"))
        self.logged("no rule of ssl.principal.mapping.rules applies to CN=alice,OU=x")

    def test_only_what_is_in_the_truststore_is_trusted_and_not_a_keys_chain(self):
        self.assertEqual(self.who("BRANCH", self.ca, self.branch.issue("below")), "CN=below")
        self.assertEqual(self.who("ITSELF", self.ca, self.server), "CN=localhost")
        for listener, own in (("BRANCH", self.alice), ("ITSELF", self.alice), ("BRANCH", None)):
            self.assertRaisesRegex(ssl.SSLError, "alert", self.who, listener, self.ca, own)
        self.logged("the certificate of CN=alice is refused")

    def test_tools_show_their_certificate_and_check_the_servers(self):
        client = {"security.protocol": "ssl", **stores(self.alice, self.ca)}
        lines = "".join(f"{number:01000}\n" for number in range(3000))
        self.tool("MAPPED", client, "console-producer --topic hers", lines)
        self.assertTrue(
            self.tool(
                "MAPPED", client, "console-consumer --topic hers --from-beginning --max-messages 3000"
            ).startswith(lines)
        )
        self.assertIn("DNS:elsewhere.test", self.tool("AWAY", client))
        self.assertIn("hers", self.tool("AWAY", client | {"ssl.endpoint.identification.algorithm": ""}))
        self.assertIn("SSL handshake failed", self.tool("ASKS", client | stores(None, self.branch)))
        self.assertIn("no certificate of an authority", self.tool("BRANCH", client))

    def test_the_verifiable_producer_names_a_failed_handshake_and_keeps_sending(self):
        path = self.folder / "untrusting.properties"
        path.write_text(f"security.protocol=SSL\nssl.truststore.location={self.branch.crt}\n")
        with Running(
            command(f"verifiable-producer --topic hers --command-config {path}", f"127.0.0.1:{self.ports['OLD']}")
        ) as tool:
            wait_until(lambda: len(tool.events("producer_send_error")) >= 3, 30, lambda: tool.lines)
            self.assertTrue(tool.events("producer_send_error")[2]["exception"].endswith(".SslAuthenticationException"))

    def test_a_changed_file_is_served_unless_it_is_bad(self):
        with secure.connect(self.ports["WATCHED"], self.ca) as old:
            shutil.copy(self.alice.pem, self.watched)
            self.logged("listener WATCHED keeps its previous keystore")
            self.assertEqual(self.shown("WATCHED"), self.server.der)
            renewed = self.ca.issue("renewed", "/CN=localhost")
            renewed.pem.replace(self.watched)
            wait_until(lambda: self.shown("WATCHED") == renewed.der, 30, "the new certificate is shown")
            self.assertTrue(old.api_versions())

    def test_a_dynamic_keystore_is_checked_holds_at_once_and_after_a_restart(self):
        def alter(settings):
            configs = [{"Name": f"listener.name.altered.{key}", "Value": str(value)} for key, value in settings.items()]
            with self.node.connect() as admin:
                answer = ask(
                    admin,
                    "IncrementalAlterConfigs",
                    1,
                    Resources=[{"ResourceType": 4, "ResourceName": "1", "Configs": configs}],
                )
            return answer["Responses"][0]["ErrorMessage"]

        good = self.ca.issue("next", "/CN=localhost")
        self.assertIn("password is wrong", alter(keystore(good.pkcs12(), "other")))
        self.assertIn("DistinguishedName", alter(stores(self.alice)))
        self.assertIn("SubjectAltNames", alter(stores(self.ca.issue("fewer", "/CN=localhost", "DNS:localhost"))))
        self.assertFalse(alter(keystore(good.pkcs12())))
        self.assertEqual(self.shown("ALTERED"), good.der)
        (self.folder / "first").unlink()
        self.node.restart()
        self.assertEqual(self.shown("ALTERED"), good.der)
        self.assertNotIn(PASSWORD, self.node.log_text())

    def test_invalid_dynamic_settings_neither_stop_the_next_start_nor_open_a_listener(self):
        odd = {"listener.name.asks.ssl.client.auth": "require", "listener.name.branch.ssl.client.auth": "no"}
        odd["ssl.truststore.location"] = "/nowhere"
        with wire.Connection(self.node.controller_port) as controller:  # which checks nothing
            self.assertEqual(controller.set_configs(4, "1", odd), 0)
        self.node.restart()
        self.logged("listener BRANCH has the stores and settings of its file")
        self.assertRaises(ConnectionRefusedError, self.who, "BRANCH", self.ca)
        self.assertRaises(ConnectionRefusedError, self.who, "ASKS", self.ca, self.alice)
        with wire.Connection(self.node.controller_port) as controller:
            self.assertEqual(controller.set_configs(4, "1", dict.fromkeys(odd)), 0)
        self.logged("listener ASKS (SSL) is added")
        self.logged("listener BRANCH (SSL) is added")
        self.assertEqual(self.who("ASKS", self.ca, self.alice), "CN=alice")

    def test_open_listeners_and_the_certificates_time_are_told(self):
        self.logged("listener ASKS is open to everybody")
        self.assertNotIn("MAPPED is open", self.node.log_text())
        start = 'castellan_certificate_valid_seconds{listener="MAPPED"'
        days = [round(value / 86400) for name, value in watching.metrics(self.node).items() if name.startswith(start)]
        self.assertEqual(days, [30] * 3)

    def test_thousands_of_half_open_handshakes_take_bounded_memory_and_others_are_served(self):
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        if limit < 4096:
            self.skipTest("needs 4096 descriptors")
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        out = ssl.MemoryBIO()
        with contextlib.suppress(ssl.SSLWantReadError):
            secure.context(self.ca).wrap_bio(ssl.MemoryBIO(), out, server_hostname="localhost").do_handshake()
        hello = out.read()
        for number in range(2400):
            crowd = self.enterContext(socket.create_connection(("127.0.0.1", self.ports["ASKS"])))
            crowd.sendall((hello, hello[:50], hello, b"no TLS at all")[number % 4])
        self.assertEqual(self.who("ASKS", self.ca, self.alice), "CN=alice")
        count = 'kafka_server_socket_server_metrics_connection_count{listener="ASKS"}'
        wait_until(lambda: watching.metrics(self.node)[count] <= 1024, 20, "no more are kept than 64 MiB hold")
        self.logged("does not speak TLS")

    def test_key_updates_without_end_end_the_connection(self):
        command = ["openssl", "s_client", "-connect", f"127.0.0.1:{self.ports['INLINE']}"]
        quiet = dict.fromkeys(("stdout", "stderr"), subprocess.DEVNULL)
        with subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0, **quiet) as client:
            self.assertRaises(BrokenPipeError, wait_until, lambda: not client.stdin.write(b"k\n"), 30, "it is cut off")

    def test_what_cannot_work_is_named_at_the_start(self):
        good = stores(self.server)
        for name, content in (
            ("empty", ""),
            ("cut", self.server.chain[:90]),
            ("mixed", self.alice.key.read_text() + self.server.chain),
        ):
            (self.folder / name).write_text(content)
        for text, settings in {
            "needs a key": {},
            "No such file": keystore(self.folder / "none"),
            "is a directory": keystore(self.folder),
            "it is empty": keystore(self.folder / "empty"),
            "has no end": keystore(self.folder / "cut"),
            "belongs to none": keystore(self.folder / "mixed"),
            "is it the truststore": keystore(self.ca.crt),
            "no certificate beside it": keystore(self.ca.key),
            "password is not set": keystore(self.server.pkcs12(), None),
            "is set as well": good | {"ssl.keystore.key": "x"},
            "the store has no certificate": good | {"ssl.truststore.location": self.ca.key},
            "neither TLSv1.2": good | {"ssl.enabled.protocols": "TLSv1"},
            "AES is not known": good | {"ssl.cipher.suites": "AES"},
            "none of them": good | {"ssl.cipher.suites": "TLS_AES_128_GCM_SHA256", "ssl.enabled.protocols": "TLSv1.2"},
            "Invalid rule": good | {"ssl.principal.mapping.rules": "RULE:a/b"},
            "no regular expression": good | {"ssl.principal.mapping.rules": "RULE:(/b/"},
            "my.Engine": good | {"listener.name.other.ssl.engine.factory.class": "my.Engine"},
        }.items():
            self.refused_start(text, "SSL", settings)
        self.options = "-Dcom.sun.net.ssl.checkRevocation=true"
        self.refused_start("checkRevocation", "SSL", good)
