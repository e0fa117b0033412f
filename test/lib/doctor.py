# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Runs `castellan doctor`, and checks what it reports."""

import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from lib.node import CLUSTER_ID, Node, wait_until
from lib.paths import castellan_binary
from lib.quorum import Quorum

OTHER_CLUSTER_ID = "anotherTestCluster0001"


def doctor(*arguments, prefix=()):
    command = [*prefix, castellan_binary(), "doctor", *arguments]
    return subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=60)


def format_node(node, *options, cluster_id=CLUSTER_ID):
    command = [castellan_binary(), "storage", "format", "-t", cluster_id, "-c", node.write_properties(), *options]
    subprocess.run(command, check=True, capture_output=True, timeout=60)


class DoctorCase(unittest.TestCase):
    maxDiff = None

    def run(self, result=None):
        # The doctor warns of a log directory under /tmp.
        with mock.patch.object(tempfile, "tempdir", "/var/tmp"):
            return super().run(result)

    def folder(self):
        folder = Path(tempfile.mkdtemp(prefix="castellan-doctor-"))
        self.addCleanup(shutil.rmtree, folder)
        return folder

    def node(self, settings=None, formatted=True):
        """A stopped combined node. The settings apply after it is formatted."""
        node = self.enterContext(Node("castellan", start=False))
        if formatted:
            format_node(node, "--standalone")
        node.properties.update(settings or {})
        return node

    def quorum(self, start=True):
        return self.enterContext(Quorum(["castellan"] * 3, start=start))

    def findings(self, target, *options, **how):
        """`target` is a node, or the arguments that name one."""
        arguments = [target.write_properties()] if isinstance(target, Node) else target
        done = doctor(*arguments, "--json", *options, **how)
        self.assertEqual(done.stderr, "")
        findings = json.loads(done.stdout)["findings"]
        severities = {finding["severity"] for finding in findings}
        self.assertEqual(done.returncode, 1 if "error" in severities else 2 if "warning" in severities else 0)
        return findings

    def assert_finds(self, target, expected, *words, also=(), options=(), **how):
        """The first finding is `expected`, as in "error node-id", and has the words. Others have a check in `also`."""
        findings = self.findings(target, *options, **how)
        self.assertTrue(findings, "nothing was found")
        first = findings[0]
        self.assertEqual(f"{first['severity']} {first['check']}", expected, findings)
        for word in words:
            self.assertIn(str(word), f"{first['problem']} {first['remedy']}")
        self.assertLessEqual({finding["check"] for finding in findings}, {first["check"], *also}, findings)
        return findings

    def assert_sound(self, target, *options):
        self.assertEqual(self.findings(target, *options), [])

    def wait_until_found(self, target, check):
        """For a state that the nodes reach by themselves."""
        checks = lambda: [finding["check"] for finding in self.findings(target)]  # noqa: E731
        wait_until(lambda: check in checks(), 30, lambda: self.findings(target), interval=0.1)
