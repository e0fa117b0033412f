# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan dev` of the unpacked tarball and .deb serves kcat outside the checkout. Only with PACKAGES=1."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import containers
from lib.dev import Dev
from lib.paths import need_program, skip


class Packages(unittest.TestCase):
    def setUp(self):
        if not os.environ.get("PACKAGES"):
            skip("scripts/proof packages runs these")
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.folder / "any folder"
        self.root.mkdir()

    def assert_serves_kcat(self, program):
        with Dev("--nodes", 3, "--topic", "t", program=program, cwd="/") as dev:
            kcat = [need_program("kcat"), "-b", dev.wait_ready()["bootstrapServers"]]
            subprocess.run([*kcat, "-P", "-t", "t"], input=b"hello\n", check=True, timeout=60)
            in_group = [*kcat, "-G", "g", "-X", "auto.offset.reset=earliest", "-q", "-c", "1", "t"]
            self.assertEqual(subprocess.check_output(in_group, timeout=60), b"hello\n")
            self.assertEqual(dev.stop(), (0, "", ""))

    def test_the_tarball(self):
        archive = containers.build("tarball", self.folder)
        subprocess.run(["tar", "-xf", archive, "-C", self.root, "--strip-components=1"], check=True)
        self.assert_serves_kcat(self.root / "bin/castellan")

    def test_the_deb(self):
        subprocess.run([need_program("dpkg-deb"), "-x", containers.build("deb", self.folder), self.root], check=True)
        self.assert_serves_kcat(self.root / "usr/bin/castellan")


if __name__ == "__main__":
    unittest.main()
