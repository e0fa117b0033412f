# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What a node sends behind a TLS 1.3 handshake, as OpenSSL reads it: each cipher, new keys, alerts, the end."""

import os
import re
import ssl
import struct
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib import secure, wire
from lib.node import Node, wait_until

SUITES = ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_CCM_SHA256"]
# A Fetch of all of t-0, without its size.
FETCH = struct.pack(">hhihiiiibih1siiqi", wire.FETCH, 4, 7, -1, -1, 0, 0, 1 << 30, 0, 1, 1, b"t", 1, 0, 0, 1 << 30)


def framed(request):
    return struct.pack(">i", len(request)) + request


class Records(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.ca = secure.Authority(cls.folder)
        settings = secure.stores(cls.ca.issue("localhost")) | {"ssl.cipher.suites": ",".join(SUITES)}
        cls.node = cls.enterClassContext(Node(start=False))
        cls.port = secure.listen(cls.node, TLS=("SSL", settings))["TLS"]
        cls.node.format()
        cls.node.start()
        cls.node.create_topic("t")
        cls.value = os.urandom(700_001)
        cls.node.produce("t", 0, wire.record_batch([(None, cls.value)]))

    def client(self, *flags):
        """openssl s_client: what is written to it is sent, and it tells of TLS's own messages in a file."""
        self.out, self.messages = self.folder / "out", self.folder / "messages"
        words = f"stdbuf -o0 openssl s_client -connect 127.0.0.1:{self.port} -quiet -no_ign_eof -msg -msgfile".split()
        with self.out.open("wb") as out:
            process = subprocess.Popen(
                [*words, self.messages, *flags], stdin=subprocess.PIPE, stdout=out, stderr=out, bufsize=0
            )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def fetch(self, client):
        before = self.out.read_bytes().count(self.value)
        client.stdin.write(framed(FETCH))
        wait_until(lambda: self.out.read_bytes().count(self.value) > before, 60, lambda: self.out.read_bytes()[-300:])

    def told(self, client):
        """Its file is whole when it has ended."""
        client.stdin.close()
        client.wait(60)
        return self.messages.read_text()

    def test_each_cipher_carries_records_and_takes_a_new_key_when_it_is_asked_to(self):
        for suite in SUITES:
            with self.subTest(suite):
                client = self.client("-ciphersuites", suite)
                self.fetch(client)
                for count, wish in enumerate((b"K\n", b"k\n", b"K\n"), 1):  # the capital asks for the node's too
                    client.stdin.write(wish)
                    wait_until(lambda count=count: self.out.read_bytes().count(b"KEYUPDATE") == count, 60, "it is read")
                    self.fetch(client)
                self.assertEqual(len(re.findall("^<<<.*KeyUpdate", self.told(client), re.MULTILINE)), 2)

    def test_a_client_that_asks_for_small_records_gets_them(self):
        client = self.client("-maxfraglen", "1024")
        self.fetch(client)
        self.assertGreater(self.told(client).count("<<<"), len(self.value) // 1024)

    def test_the_end_of_a_connection_is_sealed(self):
        with wire.Connection(self.port) as connection:
            context = secure.context(self.ca)
            context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
            sealed = context.wrap_socket(connection.socket, server_hostname="localhost", suppress_ragged_eofs=False)
            connection.socket = sealed
            connection.api_versions()
            sealed.sendall(struct.pack(">i", -1))  # no frame: the node closes
            self.assertEqual(sealed.recv(1), b"")

    def test_a_forged_record_is_answered_by_an_alert_that_can_be_read(self):
        with secure.connect(self.port, self.ca) as connection:
            connection.api_versions()
            os.write(connection.socket.fileno(), b"\x17\x03\x03\x00\x20" + bytes(32))
            self.assertRaisesRegex(ssl.SSLError, "ALERT_BAD_RECORD_MAC", connection.socket.recv, 1)


if __name__ == "__main__":
    unittest.main()
