# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""kafka-server-start.sh -daemon and kafka-server-stop.sh: a node without a terminal, and how it is found again."""
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import Node, wait_until  # noqa: E402
from lib.paths import castellan_binary, skip, system_under_test  # noqa: E402


def setUpModule():
    if system_under_test() != "castellan":
        skip("Apache Kafka's scripts are not in its jars")


class Background(unittest.TestCase):
    def setUp(self):
        # An id of its own: nothing else on this machine is to be stopped.
        self.node = self.enterContext(Node(start=False, properties={"node.id": str(1_000_000_000 + os.getpid())}))
        self.node.format()
        self.scripts = self.node.folder / "bin"
        self.scripts.mkdir()
        for name in ("kafka-server-start.sh", "kafka-server-stop.sh"):
            (self.scripts / name).symlink_to(castellan_binary())

    def run_script(self, name, *arguments, **variables):
        return subprocess.run([self.scripts / name, *arguments], cwd=self.node.folder, env={**os.environ, **variables}, capture_output=True, text=True, timeout=60)

    def stop(self, *arguments, **variables):
        return self.run_script("kafka-server-stop.sh", *arguments, **variables)

    def test_it_goes_on_in_the_background_until_it_is_stopped_by_its_node_id(self):
        logs = self.node.folder / "logs of it"
        started = self.run_script("kafka-server-start.sh", "-daemon", "server.properties", LOG_DIR=str(logs))
        self.assertEqual((started.returncode, started.stdout, started.stderr), (0, "", ""))
        this = f"--node-id={self.node.properties['node.id']}"
        self.addCleanup(self.stop, this, SIGNAL="KILL")
        wait_until(self.node.ready, 60, "it serves")
        self.assertIn("is ready to serve", (logs / "kafkaServer.out").read_text())
        # Those that are asked for, and no others.
        for other in ("--node-id=999999999", "--process-role=none"):
            found = self.stop(other)
            self.assertEqual((found.returncode, found.stdout), (1, "No kafka server to stop\n"))
        self.assertTrue(self.node.ready())
        stopped = self.stop(this)
        # The containers of other tests have configuration files that cannot be read from here.
        complaints = [line for line in stopped.stderr.splitlines() if " is left alone: cannot open " not in line]
        self.assertEqual((stopped.returncode, stopped.stdout, complaints), (0, "", []))
        wait_until(lambda: self.stop(this).returncode == 1, 60, "it has ended")
        self.assertRegex((logs / "kafkaServer.out").read_text(), re.compile(r"has stopped$", re.M))

    def test_what_cannot_start_says_so_before_it_leaves(self):
        missing = self.run_script("kafka-server-start.sh", "-daemon", "none.properties", LOG_DIR=str(self.node.folder))
        self.assertEqual(missing.returncode, 1)
        self.assertIn("none.properties", missing.stderr)
        nowhere = self.run_script("kafka-server-start.sh", "-daemon", "server.properties", LOG_DIR="/dev/null/logs")
        self.assertEqual(nowhere.returncode, 1)
        self.assertIn("/dev/null/logs/kafkaServer.out", nowhere.stderr)

    def test_a_wrong_word_stops_nothing(self):
        for arguments, variables, words in ((("--node=1",), {}, "usage"), ((), {"SIGNAL": "NONE"}, "no signal NONE")):
            refused = self.stop(*arguments, **variables)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(words, refused.stderr)


if __name__ == "__main__":
    unittest.main()
