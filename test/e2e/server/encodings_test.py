# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""One properties file is other text to Java, which reads Latin-1, than to us. Passwords work in either decoding."""

import base64
import hmac

from lib import secure
from lib.messages import ask
from lib.secure import PLAIN, SCRAM, Refused
from lib.secured_node import SecuredNodeTest

SECRET = "pa§wört"
AS_JAVA = SECRET.encode().decode("latin-1")


class EncodingsTest(SecuredNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        store = cls.folder / "java.p12"
        secure.run("openssl", "pkcs12", "-export", "-in", cls.server.pem, "-out", store, "-passout", f"pass:{AS_JAVA}")
        users = f'{PLAIN} user_jörg="{SECRET}" user_alice="{SECRET}";'
        sasl = {"plain.sasl.jaas.config": users, "scram-sha-256.sasl.jaas.config": f"{SCRAM};"}
        cls.start(
            {"sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256", "delegation.token.secret.key": SECRET},
            ["--add-scram", f"SCRAM-SHA-256=[name=alice,password={AS_JAVA}]"],
            SASL=("SASL_PLAINTEXT", sasl),
            TLS=("SSL", {"ssl.keystore.location": store, "ssl.keystore.password": SECRET}),
        )

    def test_a_listener_accepts_each_decoding_and_no_other_password(self):
        for user, password in (("jörg", SECRET), ("jörg".encode().decode("latin-1"), AS_JAVA)):
            self.assertEqual(self.who("SASL", login=("PLAIN", user, password)), "jörg")
        self.assertRaises(Refused, self.who, "SASL", login=("PLAIN", "jörg", "pa§wort"))
        with secure.connect(self.ports["SASL"]) as connection:
            secure.shake_hands(connection, "PLAIN", 0)
            connection.send_frame(f"\0alice\0{SECRET}".encode("latin-1"))
            self.assertEqual(connection.receive_exactly(4), bytes(4))

    def test_a_keystore_opens_with_javas_password(self):
        self.assertIsNone(self.who("TLS", self.ca))

    def test_a_tool_tries_each_decoding_and_then_gives_up(self):
        for password, expected in ((SECRET, "hers"), ("wröng", "Authentication failed")):
            line = f'{SCRAM} username="alice" password="{password}";'
            client = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256"}
            self.assertIn(expected, self.tool("SASL", client | {"sasl.jaas.config": line}))

    def test_a_token_that_apache_kafka_has_signed_logs_in_and_can_be_expired(self):
        with secure.connect(self.ports["SASL"], login=("PLAIN", "alice", SECRET)) as owner:
            name = ask(owner, "CreateDelegationToken", 2)["TokenId"]
            for key in (SECRET, AS_JAVA):
                signature = hmac.digest(key.encode(), name.encode(), "sha512")
                login = ("SCRAM-SHA-256", name, base64.b64encode(signature).decode(), ",tokenauth=true")
                secure.connect(self.ports["SASL"], login=login).close()
            expired = ask(owner, "ExpireDelegationToken", 2, Hmac=signature, ExpiryTimePeriodMs=-1)
            self.assertEqual(expired["ErrorCode"], 0)
