# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The README's commands in a fresh Debian 12 and 13 with only git, make and sudo. Only with FRESH_DEBIAN=1, as root.

It clones the last commit, so changes that are not committed are not tried. It builds everything, an hour for each.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.debian import debootstrap
from lib.paths import ROOT, skip
from lib.secure import run

# ROOT IDENTITY SCRIPT. The mounts and all processes end with the namespaces.
# With chroot instead of pivot_root, a test that enters a mount namespace would leave the fresh system.
ENTER = """mount --bind "$1" "$1"; cd "$1"; mount -t proc proc proc; mount --rbind /dev dev; mount --rbind /sys sys
mkdir -p .old; pivot_root . .old; cd /; umount -l .old
exec $2 bash -ec "cd /castellan; $3"
"""
AS_ROOT = "env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin"
AS_USER = "setpriv --reuid tester --regid tester --init-groups env -i HOME=/home/tester PATH=/usr/bin:/bin"
SYSTEM_AUTHORITIES = "NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt"  # npm has its own list
ADD_USER = """useradd --create-home tester; chown -R tester: .; git config --global safe.directory /castellan
echo 'tester ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/tester"""
IMPORT_ALL = """PATH=$PWD/build/toolchain/bin:$PATH
cd test; export CASTELLAN_BIN=/usr/bin/true  # some ask for its path while they are imported
for file in {e2e,interop}/*/*_test.py; do name=${file%.py}; python3 -c "import ${name//\\//.}"; done"""
QUICKSTART = """sudo ip link set lo up; make run > /tmp/run.log 2>&1 &
until grep -q 'Castellan is running' /tmp/run.log; do kill -0 $! || { cat /tmp/run.log; exit 1; }; sleep 1; done
kcat -b localhost:9092 -t hello -P <<< "a first record"; kcat -b localhost:9092 -t hello -C -e"""


class Debian12(unittest.TestCase):
    suite = "bookworm"

    @classmethod
    def setUpClass(cls):
        if not os.environ.get("FRESH_DEBIAN"):
            skip("scripts/proof debian runs these")
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.root = debootstrap(folder / "root", "git,make,sudo", cls.suite)
        for name in ("hosts", "resolv.conf"):
            shutil.copy(f"/etc/{name}", cls.root / "etc")
        # A mirror of the registries may have a certificate of a local authority.
        if (authorities := Path("/usr/local/share/ca-certificates")).is_dir():
            shutil.copytree(authorities, cls.root / authorities.relative_to("/"), dirs_exist_ok=True)
        no_services = cls.root / "usr/sbin/policy-rc.d"  # or installing a package would start its server
        no_services.write_text("#!/bin/sh\nexit 101\n")
        no_services.chmod(0o755)
        run("git", "clone", "--quiet", "--no-hardlinks", ROOT, cls.root / "castellan")
        cls.shell(ADD_USER, AS_ROOT)

    @classmethod
    def shell(cls, script, identity=AS_USER, namespaces=()):
        words = ["unshare", "-mpf", "--kill-child", *namespaces, "sh", "-ec", ENTER, "-", cls.root, identity, script]
        begun = time.monotonic()
        done = subprocess.run(words, input="", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if done.returncode:
            raise AssertionError(f"{script} ended with {done.returncode}:\n{done.stdout[-8000:]}")
        last = done.stdout.strip().rpartition("\n")[2]
        print(f"{(time.monotonic() - begun) / 60:.1f} min: {script.splitlines()[0][:60]}: {last}", flush=True)
        return done.stdout

    def test_1_make_run_builds_and_serves(self):
        """Only the build's packages are there for the build. The node's fixed ports are in a network of their own."""
        self.shell("scripts/setup build")
        self.assertNotIn("warning:", self.shell("scripts/build -p release castellan"))
        self.shell("apt-get install -y -qq --no-install-recommends iproute2 kcat", AS_ROOT)
        self.assertIn("a first record\n", self.shell(QUICKSTART, namespaces=["--net"]))

    def test_2_the_tests_load(self):
        self.shell("scripts/setup build test")
        self.shell(IMPORT_ALL)

    def test_3_make_test_passes_without_other_toolchains(self):
        for name, identity in (("a user with sudo", AS_USER), ("root", AS_ROOT)):
            with self.subTest(name):
                self.assertRegex(self.shell("make test", identity), r"\d+ passed, 0 failed")
        self.shell("! command -v java mvn npm go")

    def test_4_make_interop_passes(self):
        self.assertRegex(self.shell(f"{SYSTEM_AUTHORITIES} make interop", AS_ROOT), r"\d+ passed, 0 failed")


class Debian13(Debian12):
    suite = "trixie"


if __name__ == "__main__":
    unittest.main()
