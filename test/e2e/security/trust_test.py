# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Certificates as people make them by hand, which Java takes and OpenSSL by itself does not; and their look-alikes.

SUT=kafka shows that Apache Kafka takes and refuses the same."""

import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib import secure
from lib.hosts import with_hosts  # noqa: E402
from lib.node import Node
from lib.paths import castellan_binary

NO_KEY_ID = "authorityKeyIdentifier=none"  # as `openssl x509 -req` leaves it
LEAF = ["basicConstraints=CA:FALSE"]
HOSTS = {
    "*.kafka": {"b0.kafka": True, "kafka": False, "a.b0.kafka": False, "b0.other": False},
    "*.*.kafka": {"a.b0.kafka": True, "b0.kafka": False},
    "b0.*": {"b0.kafka": False},
}


class Trust(unittest.TestCase):
    @classmethod
    def made(cls, subject, issuer=None, *extensions):
        cls.count += 1
        return secure.Certificate(cls.folder, str(cls.count), f"/CN={subject}", issuer, extensions)

    @classmethod
    def setUpClass(cls):
        cls.folder, cls.count = Path(cls.enterClassContext(tempfile.TemporaryDirectory())), 0
        cls.ca = secure.Authority(cls.folder)
        cls.old, cls.new = cls.made("twin", None, NO_KEY_ID), cls.made("twin", None, NO_KEY_ID)
        cls.for_servers = cls.made("for servers", None, "extendedKeyUsage=serverAuth")
        cls.peer = cls.made("peer", None, "extendedKeyUsage=serverAuth", *LEAF, NO_KEY_ID)
        trusted = "".join(one.chain for one in (cls.ca, cls.old, cls.new, cls.for_servers, cls.peer))
        (cls.folder / "trusted").write_text(trusted)

        def with_key(own):
            keystore = {"ssl.keystore.location": own.pkcs12(), "ssl.keystore.password": secure.PASSWORD}
            return "SSL", keystore | secure.stores(None, cls.ca) | {"ssl.truststore.location": cls.folder / "trusted"}

        mutual = with_key(cls.ca.issue("localhost"))
        mutual[1]["ssl.client.auth"] = "required"
        stars = {f"STAR{i}": with_key(cls.ca.issue(f"star{i}", hosts=f"DNS:{name}")) for i, name in enumerate(HOSTS)}
        node = cls.enterClassContext(Node(start=False))
        cls.ports = secure.listen(node, MUTUAL=mutual, **stars)
        node.format()
        node.start()

    def gets_in(self, own):
        """It shows its own certificate alone."""
        own.pem.write_text(own.key.read_text() + own.crt.read_text())
        try:
            with secure.connect(self.ports["MUTUAL"], self.ca, own) as connection:
                return bool(connection.api_versions())
        except (ssl.SSLError, ConnectionError):
            return False

    def test_a_certificate_may_have_the_name_of_its_authority(self):
        self.assertTrue(self.gets_in(self.made("twin", self.old, *LEAF, NO_KEY_ID)))
        self.assertFalse(self.gets_in(self.made("twin", None, NO_KEY_ID)), "it has signed itself")
        self.assertFalse(self.gets_in(self.made("peer", self.peer, *LEAF, NO_KEY_ID)), "a peer is no authority")

    def test_two_authorities_may_have_one_name_and_a_third_of_that_name_is_none(self):
        third = self.made("twin", None, NO_KEY_ID)
        clients = [self.made("alice", issuer, *LEAF, NO_KEY_ID) for issuer in (self.old, self.new, third)]
        self.assertEqual([self.gets_in(one) for one in clients], [True, True, False])

    def test_only_the_usage_of_a_certificate_that_is_not_itself_trusted_counts(self):
        self.assertTrue(self.gets_in(self.peer))
        self.assertTrue(self.gets_in(self.made("any", self.ca, *LEAF, "extendedKeyUsage=anyExtendedKeyUsage")))
        self.assertTrue(self.gets_in(self.made("below", self.for_servers, *LEAF)))
        for issuer in (self.ca, self.old, self.new):
            self.assertFalse(self.gets_in(self.made("twin", issuer, *LEAF, NO_KEY_ID, "extendedKeyUsage=serverAuth")))

    def test_who_is_no_authority_cannot_issue(self):
        forged = self.made("admin", self.ca.issue("alice"), *LEAF)
        with self.assertRaises(OSError), secure.connect(self.ports["MUTUAL"], self.ca, forged) as connection:
            connection.api_versions()

    def test_a_star_stands_for_any_one_label_but_the_last(self):
        names = " ".join({host for some in HOSTS.values() for host in some})
        alone = with_hosts(self.folder, f"127.0.0.1 localhost {names}\n")
        settings = self.folder / "client.properties"
        settings.write_text(f"security.protocol=SSL\nssl.truststore.location={self.ca.crt}\n")
        for i, (name, cases) in enumerate(HOSTS.items()):
            for host, fits in cases.items():
                words = f"cluster cluster-id --bootstrap-server {host}:{self.ports[f'STAR{i}']} --command-config"
                command = [*alone, castellan_binary(), *words.split(), settings]
                run = subprocess.run(command, capture_output=True, text=True, timeout=120)
                self.assertIn("Cluster ID" if fits else "hostname mismatch", run.stdout + run.stderr, (name, host))
