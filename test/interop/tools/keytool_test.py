# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Keystores that the JDK's keytool writes: JKS, and several keys in one store."""

import socket
import ssl
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure
from lib.paths import need_program
from lib.secure import stores
from lib.secured_node import SecuredNodeTest

PRINCIPAL_IS_CN = {"ssl.principal.mapping.rules": "RULE:^CN=([^,]*)$/$1/"}


def setUpModule():
    need_program("keytool")


class JksTest(SecuredNodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start(MUTUAL=("SSL", stores(cls.server, cls.ca) | {"ssl.client.auth": "required"} | PRINCIPAL_IS_CN))

    def test_jks_opens_with_both_passwords_and_unharmed_only(self):
        path = self.alice.jks("of-the-key")
        client = {"security.protocol": "SSL", **stores(None, self.ca), "ssl.keystore.location": path}
        client["ssl.keystore.password"] = secure.PASSWORD
        self.assertIn("ssl.key.password", self.tool("MUTUAL", client))
        client["ssl.key.password"] = "of-the-key"
        self.assertIn("hers", self.tool("MUTUAL", client))
        whole = path.read_bytes()
        for content, text in ((whole.replace(b"own", b"owl"), "tampered"), (whole[:300], "cut short")):
            path.write_bytes(content)
            self.assertIn(text, self.tool("MUTUAL", client))


class SeveralKeysTest(SecuredNodeTest):
    def test_a_client_gets_the_key_that_it_can_use(self):
        rsa, store = self.ca.issue("rsa", "/CN=localhost", rsa=True), self.folder / "both.p12"
        for alias, one in (("ec", self.server), ("rsa", rsa)):
            words = f"-srcalias own -destalias {alias} -srcstorepass {secure.PASSWORD} -storepass {secure.PASSWORD}"
            secure.run(
                "keytool", "-importkeystore", "-srckeystore", one.pkcs12(), "-destkeystore", store, *words.split()
            )
        self.start(BOTH=("SSL", {"ssl.keystore.location": store, "ssl.keystore.password": secure.PASSWORD}))
        for suites, expected in (("ECDHE+aRSA", rsa), ("ECDHE+aECDSA", self.server)):
            context = secure.context(self.ca, newest=ssl.TLSVersion.TLSv1_2)
            context.set_ciphers(suites)
            with context.wrap_socket(
                socket.create_connection(("127.0.0.1", self.ports["BOTH"])), server_hostname="localhost"
            ) as sealed:
                self.assertEqual(sealed.getpeercert(True), expected.der)


if __name__ == "__main__":
    unittest.main()
