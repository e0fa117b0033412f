# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node finds its directories and its addresses where a user would expect them, or says how they are found."""

import re
import socket
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.hosts import with_hosts  # noqa: E402
from lib.node import Node  # noqa: E402
from lib.paths import skip, system_under_test  # noqa: E402


def setUpModule():
    if system_under_test() != "castellan":
        skip("these are promises of ours")


class FoundAgain(unittest.TestCase):
    def test_what_is_said_of_a_lost_identity_brings_it_back(self):
        node = self.enterContext(Node())
        node.create_topic("kept")
        node.produce("kept", 0, wire.record_batch([(b"k", b"v")]))
        self.assertEqual(node.stop(), 0)
        identity = node.data / "meta.properties"
        lost = dict(re.findall(r"^([\w.]+)=(.*)$", identity.read_text(), re.MULTILINE))
        identity.unlink()
        node.start(wait=False)
        self.assertEqual(node.process.wait(20), 1)
        said = node.log_tail(1)
        for part in (str(identity), "Do not format it", "node.id=1", f"directory.id={lost['directory.id']}"):
            self.assertIn(part, said)
        command = [*node.format_command(), "--ignore-formatted"]
        formatting = subprocess.run(command, capture_output=True, text=True, timeout=60)
        self.assertEqual((formatting.returncode, identity.exists()), (1, False))
        self.assertIn(f"directory.id={lost['directory.id']}", formatting.stderr)
        told = re.search(r"version=1, node\.id=1, .* and directory\.id=([\w-]+)", said)
        identity.write_text(f"version=1\nnode.id=1\ncluster.id={lost['cluster.id']}\ndirectory.id={told[1]}\n")
        node.start()
        with node.connect() as connection:
            self.assertEqual([value for _, _, value in connection.read_all("kept", 0)], [b"v"])

    def test_a_folder_that_java_spelled_from_utf_8_is_found(self):
        node = self.enterContext(Node(start=False))
        spelled = node.folder / "büro".encode().decode("latin-1")  # what Apache Kafka makes of it
        node.properties["log.dirs"] = str(spelled)
        node.format()
        node.properties["log.dirs"] = str(node.folder / "büro")
        node.start()
        node.create_topic("there")
        self.assertTrue((spelled / "there-0").is_dir())

    def test_every_address_of_a_listeners_host_is_served(self):
        node = self.enterContext(Node(start=False))
        node.properties["listeners"] = node.properties["listeners"].replace("127.0.0.1", "both.test")
        node.format()
        node.start(prefix=with_hosts(node.folder, "::1 both.test\n127.0.0.1 both.test localhost\n"))
        for address in ("127.0.0.1", "::1"):
            with self.subTest(address), socket.create_connection((address, node.port), timeout=10):
                pass


if __name__ == "__main__":
    unittest.main()
