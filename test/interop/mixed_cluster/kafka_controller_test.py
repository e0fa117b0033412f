# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The broker lease and the live metadata shell, which Apache Kafka lacks, work with its controller."""

import re
import signal
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until  # noqa: E402
from lib.paths import castellan_binary  # noqa: E402
from lib.quorum import Quorum  # noqa: E402

TOPICS = "/image/topics/byName"
CONTROLLER = {"broker.session.timeout.ms": "5000", "metadata.log.max.snapshot.interval.ms": "1000"}


class KafkaController(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.quorum = cls.enterClassContext(Quorum(["kafka"], "castellan", start=False, properties=CONTROLLER))
        cls.quorum.broker.properties["broker.heartbeat.interval.ms"] = "500"
        cls.quorum.start()
        cls.controller = cls.quorum.controllers[0]

    def shell(self, *words):
        command = [castellan_binary(), "metadata-shell", "-C", self.quorum.bootstrap_controllers, *map(str, words)]
        done = subprocess.run(command, capture_output=True, text=True, timeout=90)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return done.stdout

    def offset(self):
        return int(re.match(r"offset (\d+)", self.shell("cat", "/image/provenance"))[1])

    def test_the_lease_follows_its_session_timeout_and_returns_after_a_gap(self):
        def logs(text, since=0):
            wait_until(lambda: text in self.quorum.broker.log_text()[since:], 60, f"the broker logs '{text}'")

        logs("lasts 2750 ms")
        since = len(self.quorum.broker.log_text())
        self.controller.process.send_signal(signal.SIGSTOP)
        try:
            logs("has no lease", since)
        finally:
            self.controller.process.send_signal(signal.SIGCONT)
        logs("holds its lease again", since)

    def test_the_shell_reads_its_snapshot_and_its_log(self):
        self.quorum.create("first")
        before = self.offset()
        self.quorum.create("second")
        after = self.offset()
        folder = self.controller.metadata_log
        wait_until(lambda: any(int(path.name[:20]) > after for path in folder.glob("*.checkpoint")), 60, "a snapshot")
        self.assertEqual(self.shell("ls", TOPICS).split(), ["first", "second"])
        self.assertEqual(self.shell("--at-offset", before, "ls", TOPICS).split(), ["first"])
        self.assertEqual(self.shell("diff", before, after, f"{TOPICS}/*/name"), f"+ {TOPICS}/second/name: second\n")


if __name__ == "__main__":
    unittest.main()
