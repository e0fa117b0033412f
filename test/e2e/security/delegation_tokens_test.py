# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Who may do what with a delegation token, asked of a broker that passes it on to another node's controller."""

import hmac
import struct
import unittest

from lib import acls, secure, wire
from lib.api_rights import envelope
from lib.cluster import Cluster
from lib.messages import ask
from lib.node import wait_until
from lib.ports import free_ports
from lib.quorum import Quorum

USERS = ("alice", "bob", "carol", "dave")
NOT_FOUND, OWNER_MISMATCH, NOT_ALLOWED, DENIED, INVALID_PRINCIPAL_TYPE = 62, 63, 64, 65, 67
JAAS = "org.apache.kafka.common.security.plain.PlainLoginModule required "
SETTINGS = {
    **acls.AUTHORIZER,
    "super.users": acls.ANONYMOUS,
    "delegation.token.secret.key": "only-for-this-test",
    "delegation.token.expiry.check.interval.ms": "100",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl.plain.sasl.jaas.config": JAAS + " ".join(f'user_{name}="{name}"' for name in USERS) + ";",
}


def user(name, kind="User"):
    return {"PrincipalType": kind, "PrincipalName": name}


class DelegationTokensTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        nodes = cls.enterClassContext(Cluster(properties=SETTINGS, start=False)).nodes
        for node, port in zip(nodes, free_ports(3), strict=True):
            node.sasl_port = port
            for key in ("listeners", "advertised.listeners"):
                node.properties[key] += f",SASL://127.0.0.1:{port}"
            node.format()
            node.start(wait=False)
        for node in nodes:
            node.wait_ready()
        with wire.Connection(nodes[0].controller_port) as controller:
            leader = controller.active_controller() - 1
        cls.controller = cls.enterClassContext(wire.Connection(nodes[leader].controller_port))
        cls.admin = cls.enterClassContext(nodes[leader - 1].connect())
        cls.clients = {name: cls.enterClassContext(wire.Connection(nodes[leader - 1].sasl_port)) for name in USERS}
        for name, client in cls.clients.items():
            ask(client, "SaslHandshake", 1, Mechanism="PLAIN")
            ask(client, "SaslAuthenticate", 2, AuthBytes=f"\0{name}\0{name}".encode())

    def call(self, name, verb, **body):
        return ask(self.clients[name], f"{verb}DelegationToken", 3 if verb in ("Create", "Describe") else 2, **body)

    def seen_by(self, token, owners=None):
        return [
            name
            for name in USERS
            if token["Hmac"] in [one["Hmac"] for one in self.call(name, "Describe", Owners=owners)["Tokens"]]
        ]

    def test_owner_and_renewers_see_renew_and_expire_a_token(self):
        token = self.call("alice", "Create", Renewers=[user("bob")], MaxLifetimeMs=600000)
        self.assertEqual(token["Hmac"], hmac.digest(b"only-for-this-test", token["TokenId"].encode(), "sha512"))
        wait_until(lambda: self.seen_by(token) == ["alice", "bob"], 10, "both see it")
        self.assertEqual(self.seen_by(token, [user("carol")]), [])
        acls.grant(self.admin, f"describe token {token['TokenId']}", principal="User:carol")
        self.assertEqual(self.seen_by(token), ["alice", "bob", "carol"])
        for verb in ("Renew", "Expire"):
            forever = {**token, "RenewPeriodMs": 2**63 - 1, "ExpiryTimePeriodMs": 2**63 - 1}
            self.assertEqual(self.call("carol", verb, **forever)["ErrorCode"], OWNER_MISMATCH)
            self.assertEqual(self.call("bob", verb, **forever)["ExpiryTimestampMs"], token["IssueTimestampMs"] + 600000)
        self.assertEqual(
            [self.call("alice", "Expire", ExpiryTimePeriodMs=-1, **token)["ErrorCode"] for _ in range(2)],
            [0, NOT_FOUND],
        )

    def test_a_token_for_another_needs_a_right_on_that_user(self):
        owner = {"OwnerPrincipalType": "User", "OwnerPrincipalName": "dave"}
        self.assertEqual(self.call("bob", "Create", **owner)["ErrorCode"], DENIED)
        acls.grant(self.admin, "create_tokens user User:dave", principal="User:bob")
        token = self.call("bob", "Create", **owner)
        acls.grant(self.admin, "describe_tokens user User:dave", principal="User:alice")
        self.assertEqual((token["PrincipalName"], token["TokenRequesterPrincipalName"]), ("dave", "bob"))
        self.assertEqual(self.seen_by(token), ["alice", "bob", "dave"])

    def test_the_broker_asks_for_that_right_where_its_controller_has_no_authorizer(self):
        keyed = {key: value for key, value in SETTINGS.items() if key.startswith("delegation.")}
        quorum = self.enterContext(Quorum(["castellan"], start=False, properties=keyed))
        port = secure.listen(quorum.broker, SASL=("SASL_PLAINTEXT", {}))["SASL"]
        quorum.broker.properties.update(SETTINGS)
        quorum.start()
        with secure.connect(port, login=("PLAIN", "bob", "bob")) as bob:
            for owner, error in ("dave", DENIED), ("bob", 0):
                answer = ask(bob, "CreateDelegationToken", 3, OwnerPrincipalType="User", OwnerPrincipalName=owner)
                self.assertEqual(answer["ErrorCode"], error)

    def test_renewers_are_users_whose_names_fit_into_a_record(self):
        for renewer, error in ((user("staff", "Group"), INVALID_PRINCIPAL_TYPE), (user("x" * 32767), 42)):
            self.assertEqual(self.call("alice", "Create", Renewers=[renewer])["ErrorCode"], error)

    def test_expired_tokens_are_removed(self):
        token = self.call("alice", "Create", MaxLifetimeMs=1)
        self.assertEqual(token["ErrorCode"], 0)
        wait_until(lambda: self.call("alice", "Renew", **token)["ErrorCode"] == NOT_FOUND, 10, "it is gone")

    def test_an_envelope_says_whether_its_client_came_with_a_token(self):
        create, renew = (struct.pack(">hhihiq", key, 1, 1, -1, 0, -1) for key in (38, 39))
        for request, by_token, error in ((create, False, 0), (create, True, NOT_ALLOWED), (renew, True, NOT_ALLOWED)):
            answer = ask(self.controller, "Envelope", 0, **envelope("erin", by_token, request))
            self.assertEqual(struct.unpack_from(">ih", answer["ResponseData"])[1], error)
