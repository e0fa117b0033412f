# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Listeners with SASL: PLAIN, SCRAM and delegation tokens, JAAS and providers, logging in again, and strangers."""

import functools
import base64
import os
import pwd
import re
import socket
import struct
import unittest.mock

from lib import kafka_tools, secure, wire
from lib.messages import ask, send
from lib.node import wait_until
from lib.record_tools import Running, command
from lib.secure import OAUTH, PASSWORD, PLAIN, SCRAM, Refused
from lib.secured_node import SecuredNodeTest

ALICE = ("PLAIN", "alice", PASSWORD)
JAAS = f"""\ufeff/* as people keep it */\r
KafkaServer {{ {SCRAM}; // with a comment\r
  {PLAIN} user_alice="{PASSWORD}" user_b.o-b='a\\"\\101;' user_carol="${{of.carol}}";
  {OAUTH} unsecuredLoginStringClaim_sub=node; }};
again.KafkaServer {{ {PLAIN} user_alice="{PASSWORD}" user_dave=word
  user_eve="${{user.name}}${{file.separator}}${{user.dir}}${{java.io.tmpdir}}"; }};
KafkaClient {{ {SCRAM} username="alice" password="{PASSWORD}"; }};
"""
TOKENS = (
    f"{'TOKENID':16}{'HMAC':31}{'OWNER':16}{'REQUESTER':16}{'RENEWERS':26}{'ISSUEDATE':16}{'EXPIRYDATE':16}"
    f"{'MAXDATE':15}\n\nID SECRET {'User:alice':16}{'User:alice':16}{'[User:r]':26}DATE DATE DATE"
)
LIFE_OF_A_TOKEN = f"""Calling create token operation with renewers :[User:r] , max-life-time-period :-1
Created delegation token with tokenId : ID

{TOKENS}
Calling describe token operation for owners: [User:r]
Total number of tokens : 1
{TOKENS}
Calling renew token operation with hmac :SECRET , renew-time-period :-1
Completed renew operation. New expiry date : DATE
Calling expire token operation with hmac :SECRET , expire-time-period :-1
Completed expire operation. New expiry date : DATE"""
PROVIDERS = {"config.providers": "File,Directory,EnvVar"} | {
    f"config.providers.{name}.class": f"org.apache.kafka.common.config.provider.{name}ConfigProvider"
    for name in ("File", "Directory", "EnvVar")
}


def client(mechanism, options=None):
    line = {"sasl.jaas.config": f"{SCRAM} {options};"} if options else {}
    return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism, **line}


class SaslTest(SecuredNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (cls.folder / "jaas").write_text(JAAS)
        (cls.folder / "secrets").write_text("key=one")
        cls.enterClassContext(unittest.mock.patch.dict(os.environ, OF_C="three"))
        cls.options = f"-Djava.security.auth.login.config={cls.folder}/jaas -Dof.carol=hers"
        provided = f'user_a="${{File:{cls.folder}/secrets:key}}" user_b="${{Directory:{cls.folder}:secrets}}"'
        cls.start(
            PROVIDERS
            | {
                "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
                "ssl.client.auth": "required",
                "socket.connection.setup.timeout.max.ms": 5000,
            },
            ["--add-scram", f"SCRAM-SHA-512=[name=alice,password={PASSWORD}]"],
            SASL=("SASL_PLAINTEXT", {}),
            ALL=("SASL_PLAINTEXT", {"sasl.enabled.mechanisms": "GSSAPI,PLAIN,SCRAM-SHA-512,OAUTHBEARER"}),
            BOTH=("SASL_SSL", secure.stores(cls.server)),
            AGAIN=("SASL_PLAINTEXT", {"connections.max.reauth.ms": 2000}),
            PROVIDED=("SASL_PLAINTEXT", {"plain.sasl.jaas.config": f'{PLAIN} {provided} user_c="${{EnvVar:OF_C}}";'}),
        )

    def connect(self, listener="SASL", login=None):
        return self.enterContext(secure.connect(self.ports[listener], login=login))

    def test_a_tool_without_a_login_is_told_where_to_look(self):
        for line in ("broker-api-versions", "console-consumer --topic hers"):
            with Running(command(line, f"127.0.0.1:{self.ports['SASL']}")) as tool:
                tool.wait_for("is security.protocol right?")

    def test_users_come_from_the_jaas_file_from_providers_and_from_the_metadata(self):
        known = {
            "SASL": {"b.o-b": 'a"A;', "carol": "hers"},
            "AGAIN": {"dave": "word", "eve": f"{pwd.getpwuid(os.getuid()).pw_name}/{self.node.folder.resolve()}/tmp"},
            "PROVIDED": {"a": "one", "b": "key=one", "c": "three"},
        }
        for listener, users in known.items():
            self.assertEqual([self.who(listener, login=("PLAIN", *user)) for user in users.items()], list(users))
        self.assertEqual(self.who("BOTH", self.ca, login=("SCRAM-SHA-512", "alice", PASSWORD)), "alice")

    def test_a_listener_that_would_admit_anybody_does_not_start(self):
        oauth = {"sasl.enabled.mechanisms": "OAUTHBEARER"}
        oauth["listener.name.other.oauthbearer.sasl.jaas.config"] = f"{OAUTH};"
        self.refused_start("sasl.oauthbearer.jwks.endpoint.url", "SASL_PLAINTEXT", oauth)
        mutual = secure.stores(self.server) | {"ssl.client.auth": "required"}
        self.refused_start("ssl.truststore.location", "SSL", mutual)

    def test_kerberos_without_a_login_module_is_left_out_beside_other_mechanisms(self):
        self.logged("listener ALL does not offer GSSAPI")
        with self.assertRaises(Refused) as refusal:
            secure.shake_hands(self.connect("ALL"), "GSSAPI")
        self.assertEqual(refusal.exception.args, (33, ["PLAIN", "SCRAM-SHA-512", "OAUTHBEARER"]))

    def test_a_refusal_tells_the_log_why_and_nobody_a_secret(self):
        for mechanism in ("PLAIN", "SCRAM-SHA-512"):
            told = set()
            for user in (("alice", PASSWORD + "x"), (PASSWORD, "alice")):
                with self.assertRaisesRegex(Refused, "58") as refusal:
                    self.connect(login=(mechanism, *user))
                told.add(refusal.exception.args)
            self.assertEqual(len(told), 1)
        self.logged("wrong password of alice")
        self.assertNotIn(PASSWORD, self.node.log_text())

    def test_the_tool_for_tokens_prints_what_apache_kafkas_does(self):
        """ALL_COMMANDS=1 holds Apache Kafka's against the same words."""
        settings = client("SCRAM-SHA-512", f'username="alice" password="{PASSWORD}"')

        def ours(line):
            return self.tool("SASL", settings, f"delegation-tokens {line}")

        def theirs(line):
            where = (
                f"--bootstrap-server 127.0.0.1:{self.ports['SASL']} --command-config {self.folder}/client.properties"
            )
            return kafka_tools.run("kafka-delegation-tokens", *f"{line} {where}".split())

        for tool in [ours, theirs] if os.environ.get("ALL_COMMANDS") else [ours]:
            said = tool("--create --max-life-time-period -1 --renewer-principal User:r")
            name, secret = said.splitlines()[-1].split()[:2]
            said += tool("--describe --owner-principal User:r")
            said += tool(f"--renew --renew-time-period -1 --hmac {secret}") + "\n"
            said += tool(f"--expire --expiry-time-period -1 --hmac {secret}")
            said = re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d", "DATE", said.replace(name, "ID").replace(secret, "SECRET"))
            self.assertEqual(said, LIFE_OF_A_TOKEN)

    def test_a_delegation_token_logs_in_as_its_owner_until_it_is_expired(self):
        made = self.tool("SASL", client("SCRAM-SHA-512"), "delegation-tokens --create --max-life-time-period -1")
        name, secret = re.search(r"^(\S{22})\s+(\S+)\s+User:alice", made, re.MULTILINE).groups()
        self.assertIn(
            "hers", self.tool("SASL", client("SCRAM-SHA-256", f'username="{name}" password="{secret}" tokenauth=true'))
        )
        login = ("SCRAM-SHA-512", name, secret, ",tokenauth=true")
        self.assertIsNone(self.who("SASL", login=login), "a token makes no token")
        self.assertRaises(Refused, self.connect, login=login[:3])
        ask(self.connect(login=ALICE), "ExpireDelegationToken", 2, Hmac=base64.b64decode(secret), ExpiryTimePeriodMs=-1)
        self.assertRaises(Refused, self.connect, login=login)

    def test_a_login_ends_with_its_lifetime_and_is_renewed_only_as_it_was(self):
        for other in (("PLAIN", "dave", "word"), ("SCRAM-SHA-512", "alice", PASSWORD)):
            self.assertRaisesRegex(Refused, "re-authenticat", secure.log_in, self.connect("AGAIN", ALICE), *other)
        self.assertRaisesRegex(Refused, "34", secure.log_in, self.connect(login=ALICE), *ALICE)
        renewed, left = self.connect("AGAIN", ALICE), self.connect("AGAIN", ALICE)
        self.assertEqual(left.lifetime_ms, 2000)
        self.assertRaises(OSError, wait_until, lambda: not left.api_versions(), 30, "the connection ends")
        secure.log_in(renewed, *ALICE)
        self.assertTrue(renewed.api_versions())

    def test_a_second_login_has_frames_no_larger_than_the_first(self):
        connection = self.connect("AGAIN", ALICE)
        self.assertRaises(OSError, secure.log_in, connection, "PLAIN", "alice", "x" * 524288)
        self.logged("bytes in its login; sasl.server.max.receive.size is 524288")

    def test_a_request_that_waits_in_line_beyond_the_end_of_its_login_is_not_served(self):
        connection = self.connect("AGAIN", ALICE)
        topics = [{"Topic": "hers", "Partitions": [{"PartitionMaxBytes": 1 << 20}]}]
        connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)  # both are read at once
        send(connection, "Fetch", 12, MaxWaitMs=connection.lifetime_ms + 100, MinBytes=1 << 20, Topics=topics)
        send(connection, "ApiVersions", 0)
        connection.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
        with self.assertRaises(ConnectionError):
            connection.receive(connection.correlation - 1)  # on a slow machine even this comes too late
            connection.receive()

    def test_tools_log_in_again_and_say_why_they_cannot(self):
        line = "producer-perf-test --topic hers --num-records 300 --record-size 9 --throughput 100"
        self.assertIn("300 records sent", self.tool("AGAIN", client("SCRAM-SHA-512"), line))
        self.assertIn("Invalid username or password", self.tool("SASL", client("PLAIN", "username=a password=b")))
        self.assertIn("not enabled in the server", self.tool("ALL", client("SCRAM-SHA-256")))

    def test_behind_the_old_handshake_messages_are_bare(self):
        connection = self.connect()
        secure.shake_hands(connection, "PLAIN", 0)
        connection.send_frame(f"\0alice\0{PASSWORD}".encode())
        self.assertEqual(connection.receive_exactly(4), bytes(4))
        self.assertIn("hers", connection.metadata(["hers"])[1])

    def test_a_stranger_gets_the_versions_once_and_nothing_else(self):
        silent = self.connect()
        versions, metadata = wire.Connection.api_versions, wire.Connection.metadata
        handshake = functools.partial(secure.shake_hands, mechanism="PLAIN")
        for begin, wish in (versions, versions), (versions, metadata), (handshake, metadata):
            connection = self.connect()
            begin(connection)
            self.assertRaises(OSError, wish, connection)
        handshake(connection := self.connect())
        self.assertRaisesRegex(ValueError, "error 34", versions, connection)  # ILLEGAL_SASL_STATE
        self.assertRaises(OSError, secure.say, self.connect(), f"\0alice\0{PASSWORD}")
        self.connect().send_raw(struct.pack(">i", 524289))
        self.logged("sasl.server.max.receive.size")
        self.assertRaises(wire.Closed, silent.receive)

    def test_lengths_that_are_only_claimed_push_nobody_out(self):
        honest = self.connect()
        secure.shake_hands(honest, "PLAIN")
        for number in range(160):
            self.connect().send_raw(struct.pack(">i", 524288))
            if number % 20 == 19:
                self.connect().api_versions()
        self.assertEqual(secure.say(honest, f"\0alice\0{PASSWORD}"), "")

    def test_messages_that_are_cut_or_out_of_order_are_refused(self):
        first = "n,,n=alice,r=x"
        for mechanism, talks in {
            "PLAIN": [[""], ["\0alice"], ["\0\0x"], ["\0nobody\0"], [f"carol\0alice\0{PASSWORD}"]],
            "SCRAM-SHA-512": [
                ["n,,n=alice"],
                ["c=biws,r=x,p="],
                [first, first],
                [first, "c=biws,r=x,p="],
                [first * 999],
                ["n,a=b,n=alice,r=x"],
            ],
            "OAUTHBEARER": [["\1"], ["n,,\1auth=Bearer"], ["n,,\1auth=\1\1"], ["n,,\1auth=Bearer x\1\1"] * 2],
        }.items():
            for *before, last in talks:
                connection = self.connect("ALL")
                secure.shake_hands(connection, mechanism)
                for message in before:
                    secure.say(connection, message)
                self.assertRaisesRegex(Refused, "58", secure.say, connection, last)
                self.assertRaises(OSError, connection.metadata)

    def test_what_cannot_work_is_named_at_the_start(self):
        line = "listener.name.other.plain.sasl.jaas.config"
        for text, settings in {
            "semicolon": {line: f'{PLAIN} password="{PASSWORD}"'},
            "closing quote": {line: f'{PLAIN} password="{PASSWORD};'},
            "expected `=`": {line: f"{PLAIN} {PASSWORD};"},
            "control flag": {line: "a.B;"},
            "one login module": {line: f"{PLAIN}; {SCRAM};"},
            "my.Module": {line: "my.Module required;"},
            "NTLM is not known": {"sasl.enabled.mechanisms": "NTLM"},
            "no login module for GSSAPI": {"sasl.enabled.mechanisms": None},
            "my.Vault": {"config.providers.File.class": "my.Vault"},
            "has no variable": {line: "${EnvVar:NOT_THERE}"},
            "allowlist.pattern": {line: "${EnvVar:OF_C}", "config.providers.EnvVar.param.allowlist.pattern": "OF"},
            "has no key": {line: f"${{File:{self.folder}/secrets:other}}"},
            "allowed.paths": {
                line: f"${{File:{self.folder}/secrets:key}}",
                "config.providers.File.param.allowed.paths": self.folder / "sec",
            },
        }.items():
            self.refused_start(text, "SASL_PLAINTEXT", PROVIDERS | {"sasl.enabled.mechanisms": "PLAIN"} | settings)
