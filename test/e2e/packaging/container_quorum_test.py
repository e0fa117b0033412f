# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""castellan container: when a controller starts a quorum of its own, and which file is formatted."""

import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import CLUSTER_ID
from lib.paths import ROOT, castellan_binary

# The resolver needs no network for these two.
ELSEWHERE = "203.0.113.7"
UNRESOLVABLE = "x" * 64
SERVERS = "KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS"


class Quorum(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.data = self.folder / "data"
        self.variables = {
            "CLUSTER_ID": CLUSTER_ID,
            "KAFKA_KRAFT_VERSION": "1",
            "KAFKA_CFG_NODE_ID": "2",
            "KAFKA_CFG_PROCESS_ROLES": "controller,broker",
            "KAFKA_CFG_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://:9193",
            "KAFKA_CFG_ADVERTISED_LISTENERS": "PLAINTEXT://own-name:9092",
            "KAFKA_CFG_LOG_DIRS": str(self.data),
        }

    def run_tool(self, *words, **variables):
        command = [castellan_binary(), "container", *words, "-M", "none", "-F", ".", "--root-dir", self.folder]
        variables = self.variables | variables
        done = subprocess.run(command, cwd=self.folder, env=variables, capture_output=True, text=True, timeout=60)
        return done.returncode, done.stderr

    def has_voters(self):
        return any(b"CONTROLLER" in path.read_bytes() for path in self.data.glob("*/*.checkpoint"))

    def test_a_controller_that_is_its_own_bootstrap_server_starts_a_quorum(self):
        hosts = "own-name", "localhost", "127.0.0.1", f"{socket.gethostname()}.example"
        for variables in {}, *({SERVERS: f"{host}:9193"} for host in hosts):
            with self.subTest(variables):
                self.assertEqual(self.run_tool("setup", **variables), (0, ""))
                self.assertTrue(self.has_voters())
                shutil.rmtree(self.data)

    def test_a_controller_that_is_none_of_its_bootstrap_servers_is_refused(self):
        named = {"KAFKA_CFG_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://own-name:9193"}
        for servers, more in ("localhost:9093", {}), (f"{ELSEWHERE}:9193", {}), (f"{UNRESOLVABLE}:9193", named):
            code, errors = self.run_tool("setup", **{SERVERS: servers}, **more)
            self.assertEqual(code, 1)
            self.assertRegex(errors, f"{servers}, so it would start a second quorum.*--no-initial-controllers")
            self.assertFalse(self.data.exists())
        joining = {SERVERS: f"{ELSEWHERE}:9193", "CASTELLAN_FORMAT_OPTIONS": "--no-initial-controllers"}
        self.assertEqual(self.run_tool("setup", **joining), (0, ""))
        self.assertFalse(self.has_voters())

    def test_a_bootstrap_server_that_may_be_this_node_gets_a_warning(self):
        code, errors = self.run_tool("setup", **{SERVERS: f"{UNRESOLVABLE}:9193"})
        self.assertEqual((code, self.has_voters()), (0, True))
        self.assertIn("WARN this controller starts a quorum of its own", errors)

    def test_a_formatted_node_restarts_but_gets_no_second_quorum(self):
        self.assertEqual(self.run_tool("setup"), (0, ""))
        new = self.folder / "new"
        for variables in {"KAFKA_CFG_METADATA_LOG_DIR": str(new)}, {"KAFKA_CFG_LOG_DIRS": f"{new},{self.data}"}:
            code, errors = self.run_tool("setup", **variables)
            self.assertEqual((code, new.exists()), (1, False))
            self.assertIn(f"{self.data} is formatted, but the metadata directory {new} is not", errors)
        grown = {SERVERS: f"{ELSEWHERE}:9193", "KAFKA_CFG_LOG_DIRS": f"{self.data},{new}"}
        self.assertEqual(self.run_tool("setup", **grown), (0, ""))
        self.assertTrue((new / "meta.properties").exists() and self.has_voters())

    def test_ensure_formats_the_file_that_launch_runs_with_its_appended_voters(self):
        steps = ROOT / "packaging/image/root/etc/confluent/docker"
        launched = (steps / "launch").read_text().split()[-1]
        self.assertIn(f"container format --config {launched}\n", (steps / "ensure").read_text())
        for version in "0", "1":
            self.variables |= {"KAFKA_KRAFT_VERSION": version, SERVERS: f"{ELSEWHERE}:9193"}
            self.assertEqual(self.run_tool("configure"), (0, ""))
            edited = self.folder / f"edited{version}"
            appended = f"log.dirs={edited}\ncontroller.quorum.voters=2@own-name:9193\n"
            (self.folder / "kafka.properties").write_text((self.folder / "server.properties").read_text() + appended)
            self.assertEqual(self.run_tool("format", "--config", "kafka.properties"), (0, ""))
            self.assertEqual(((edited / "meta.properties").exists(), self.data.exists()), (True, False))


if __name__ == "__main__":
    unittest.main()
