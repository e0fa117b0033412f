# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The metadata shell on a running cluster: history, watch across a failover, rights, and a terminal."""

import os
import pty
import re
import select
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import Node, wait_until  # noqa: E402
from lib.paths import castellan_binary  # noqa: E402
from lib.quorum import Quorum  # noqa: E402

TOPICS = "/image/topics/byName"


def command(*words):
    return [str(castellan_binary()), "metadata-shell", *map(str, words)]


def shell(*words):
    return subprocess.run(command(*words), capture_output=True, text=True, timeout=90, stdin=subprocess.DEVNULL)


class Session:
    """A shell whose output is read as it comes, on a terminal or not."""

    def __init__(self, test, *words, terminal=False):
        self.text = ""
        if terminal:
            self.fd, theirs = pty.openpty()
            words = ["setsid", "--ctty", *command(*words)]
        else:
            self.fd, theirs = os.pipe()
            words = command(*words)
        self.process = subprocess.Popen(
            words,
            stdin=theirs if terminal else subprocess.DEVNULL,
            stdout=theirs,
            stderr=theirs,
            env={**os.environ, "TERM": "xterm", "EDITRC": os.devnull},
        )
        os.close(theirs)
        test.addCleanup(os.close, self.fd)
        test.addCleanup(self.process.wait)
        test.addCleanup(self.process.kill)

    def expect(self, text, after_typing=""):
        if after_typing:
            os.write(self.fd, after_typing.encode())

        def arrived():
            while text not in self.text and select.select([self.fd], [], [], 0)[0]:
                piece = os.read(self.fd, 4096)
                assert piece, f"the shell has ended: {self.text}"
                self.text += piece.decode(errors="replace")
            return text in self.text

        wait_until(arrived, 30, lambda: f"{text!r} in {self.text!r}")
        self.text = self.text.split(text, 1)[1]


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Node("castellan", {"metadata.log.max.snapshot.interval.ms": "200"}))
        cls.live = ["--bootstrap-controller", f"127.0.0.1:{cls.node.controller_port}"]
        cls.node.create_topic("first")

    def offset(self):
        return int(re.match(r"offset (\d+)", shell(*self.live, "cat", "/image/provenance").stdout)[1])

    def test_offsets_before_the_latest_snapshot_are_shown_and_compared(self):
        before = self.offset()
        self.node.create_topic("second", retention_ms=5000)
        after = self.offset()
        snapshots = self.node.data / "__cluster_metadata-0"
        wait_until(
            lambda: any(int(path.name[:20]) > after for path in snapshots.glob("*.checkpoint")), 30, "a snapshot"
        )
        self.assertEqual(shell(*self.live, "ls", TOPICS).stdout.split(), ["first", "second"])
        self.assertEqual(shell(*self.live, "--at-offset", before, "ls", TOPICS).stdout.split(), ["first"])
        changes = shell(*self.live, "diff", before, after, "/image/configs").stdout
        self.assertEqual(changes, "+ /image/configs/TOPIC:second/retention.ms: 5000\n")
        refused = shell(*self.live, "--at-offset", after + 1_000_000, "ls")
        self.assertEqual((refused.returncode, refused.stdout), (1, ""))
        self.assertIn("is not committed", refused.stderr)

    def test_a_brokers_address_is_refused(self):
        done = shell("-C", self.node.bootstrap, "ls")
        self.assertEqual(done.returncode, 1)
        self.assertIn("is a broker's listener", done.stderr)

    def test_a_terminal_has_completion_history_and_editing(self):
        session = Session(self, *self.live, terminal=True)
        session.expect(">> ")
        session.expect("\nfirst\r\n>> ", "cat /im\tto\tbyN\tfi\tna\t\n")
        session.expect("\nfirst\r\n>> ", "\x10\n")  # Ctrl-P: the line before
        session.expect("\n/\r\n>> ", "wd\x01p\n")  # Ctrl-A: to the start of the line
        session.expect("Watching", "watch\n")
        session.expect(">> ", "\x03")
        session.expect("nonsense", "nonsense")
        session.expect("\n>> ", "\x03")
        session.expect("\n/\r\n>> ", "pwd\n")
        os.write(session.fd, b"\x04")
        self.assertEqual(session.process.wait(30), 0)


class Controllers(unittest.TestCase):
    def test_watch_follows_a_failover_from_one_address_and_is_no_observer(self):
        quorum = self.enterContext(Quorum(["castellan"] * 3))
        leader = quorum.leader()
        standby = next(each for each in quorum.controllers if each is not leader)
        session = Session(self, "-C", f"{standby.node_id}@127.0.0.1:{standby.controller_port}", "watch", TOPICS)
        session.expect("Watching")
        quorum.create("before")
        session.expect(f"+ {TOPICS}/before/name: before\n")
        self.assertEqual(sorted(int(row[0]) for row in quorum.replication()), [1, 2, 3, 101])
        leader.kill()
        quorum.create("after")
        session.expect(f"+ {TOPICS}/after/name: after\n")

    def test_a_user_without_cluster_action_and_an_absent_controller_are_named(self):
        node = self.enterContext(Quorum(["castellan"], start=False)).controllers[0]
        node.properties["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        address = f"127.0.0.1:{node.controller_port}"
        with tempfile.NamedTemporaryFile("w") as config:
            print("default.api.timeout.ms=200", file=config, flush=True)
            absent = shell("--controllers", address, "--config", config.name, "ls")
        self.assertEqual(absent.returncode, 1)
        self.assertIn(address, absent.stderr)
        node.format()
        node.start()
        refused = shell("--controllers", address, "ls")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("needs CLUSTER_ACTION", refused.stderr)


if __name__ == "__main__":
    unittest.main()
