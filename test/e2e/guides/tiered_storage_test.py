# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The trial of doc/operations/tiered-storage.md. The program under test replaces the build."""

import shutil
import unittest

from lib.guide import Guide
from lib.machines import PREFIX, Machines
from lib.node import wait_until
from lib.paths import ROOT, need_program


class TieredTrial(unittest.TestCase):
    def test_the_consumer_gets_records_that_have_left_the_disks(self):
        need_program("make")
        machines = self.enterContext(Machines(["laptop"]))
        clone = machines.path("laptop", "/root")
        shutil.copy(ROOT / "Makefile", clone)
        for folder in ("config", "scripts"):
            shutil.copytree(ROOT / folder, clone / folder)
        (clone / "build/release").mkdir(parents=True)
        (clone / "build/release/castellan").symlink_to(f"/{PREFIX}/bin/castellan")
        first, second = machines.terminal("laptop"), machines.terminal("laptop")
        first.run("export CASTELLAN_BIN=$PWD/build/release/castellan AWS_EC2_METADATA_DISABLED=true")
        page = Guide("operations/tiered-storage")

        first.run_until_interrupted(page.next("make cluster"))
        logs = [clone / f"data/cluster/node-{number}/server.out" for number in (1, 2, 3)]
        wait_until(lambda: all(log.exists() and "ready to serve" in log.read_text() for log in logs), 60, first.printed)
        second.run(page.next("--create"))
        printed = second.run(page.next("console-consumer"))
        self.assertIn(".rsm-manifest", printed)
        self.assertIn("\n1\n2\n3\n", printed)


if __name__ == "__main__":
    unittest.main()
