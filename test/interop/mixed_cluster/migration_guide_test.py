# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The commands of doc/operations/migrate.md move three Apache Kafka nodes to Castellan under load, and one back.

conversion_test.py covers crashes, transactions, groups and the whole way back. older_migration_test.py covers 3.x.
"""

import contextlib
import os
import re
import shlex
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import maven
from lib.cluster import Cluster, Writer
from lib.paths import ROOT, castellan_binary


def setUpModule():
    maven.libraries()


def blocks_by_heading(guide):
    sections = (section.split("\n", 1) for section in guide.read_text().split("\n## ")[1:])
    blocks = {heading: re.findall(r"(?s)```sh\n(.*?)```", text) for heading, text in sections}
    return {heading: found for heading, found in blocks.items() if found}


class GuideCase(unittest.TestCase):
    GUIDE = ROOT / "doc/operations/migrate.md"

    def install(self, cluster):
        self.blocks, self.used = blocks_by_heading(self.GUIDE), set()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        install = [ROOT / "scripts/install-tree", self.folder / "castellan", castellan_binary()]
        subprocess.run(install, check=True, stdout=subprocess.DEVNULL, timeout=300)
        self.cluster = cluster
        # Maven has Apache Kafka's jars, but not its scripts.
        script = self.folder / "kafka/bin/kafka-server-start.sh"
        script.parent.mkdir(parents=True)
        script.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, self.cluster.nodes[0].server_command()[:-1]))} "$@"\n')
        script.chmod(0o755)

    def block(self, heading, index=0):
        self.used.add((heading, index))
        return self.blocks[heading][index]

    def variables(self, node):
        return {
            "KAFKA_HOME": str(self.folder / "kafka"),
            "CASTELLAN_HOME": str(self.folder / "castellan"),
            "CONFIG": str(node.folder / "server.properties"),
            "BOOTSTRAP": self.cluster.bootstrap,
        }

    def shell(self, commands, node, check=True, **more):
        variables = os.environ | self.variables(node) | more
        done = subprocess.run(["bash", "-euc", commands], env=variables, capture_output=True, text=True, timeout=300)
        self.assertFalse(done.returncode if check else done.stderr, f"{commands}\n{done.stdout}{done.stderr}")
        return done.stdout

    def findings(self, node, **more):
        """The output of each check. grep exits with 1 when it finds nothing."""
        return [self.shell(line, node, False, **more) for line in self.block("Check the cluster").splitlines()]

    def assert_checks_find_obstacles(self, node):
        config = self.folder / "unsupported.properties"
        back_end = "rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage."
        obstacles = f"authorizer.class.name=com.example.Authorizer\n{back_end}gcs.GcsStorage\n"
        config.write_text(f"{obstacles}{back_end}s3.S3Storage\n")
        self.assertEqual("".join(self.findings(node, CONFIG=str(config))), obstacles)

    def sees_full_isr(self, node):
        with contextlib.suppress(OSError), node.connect() as connection:
            _leader, replicas, isr = connection.replicas(["orders"])["orders"][0]
            return set(replicas) == set(isr)

    def restart_with(self, node, kind, stop, start):
        with ThreadPoolExecutor(1) as pool:
            pool.submit(node.process.wait, 300)  # `kill -0` succeeds until the parent has collected the exit code
            self.shell(stop, node, PID=str(node.process.pid))
        node.kind = kind
        variables = [f"{name}={value}" for name, value in self.variables(node).items()]
        command = ["env", *variables, "bash", "-euc", f"exec {start}"]
        with mock.patch.object(node, "server_command", return_value=command):
            node.start(wait=False)

    def assert_runs(self, node, kind):
        self.assertEqual(Path(f"/proc/{node.process.pid}/exe").resolve().name, kind if kind == "castellan" else "java")

    def assert_all_blocks_ran(self):
        every_block = {(heading, index) for heading, found in self.blocks.items() for index in range(len(found))}
        self.assertEqual(self.used, every_block, "the guide has commands that this test does not run")

    def replace(self, node, kind, heading):
        self.restart_with(node, kind, stop=self.block("1. Stop the node"), start=self.block(heading))
        replication = self.shell(self.block("3. Verify"), node)
        self.assertTrue(any(map(self.sees_full_isr, self.cluster.nodes)), "the guide's loop ended too early")
        self.assertRegex(replication, rf"(?m)^{node.node_id}\s.*(Leader|Follower)")
        self.assert_runs(node, kind)
        self.writer.wait_for_next()

    def nodes_in_order(self):
        status = self.shell(self.block("Choose the order"), self.cluster.nodes[0])
        leader = int(re.search(r"LeaderId:\s+(\d+)", status)[1])
        return sorted(self.cluster.nodes, key=lambda node: node.node_id == leader)


class MigrationGuide(GuideCase):
    def test_its_commands_migrate_a_cluster_and_go_back(self):
        self.install(self.enterContext(Cluster(["kafka"] * 3)))
        cluster, first = self.cluster, self.cluster.nodes[0]
        cluster.create("orders")
        self.writer = Writer(cluster, "orders", pause=0.2).start()
        self.assertEqual(re.findall(r"(?m)^\w+", self.block("Set the variables")), list(self.variables(first)))
        self.assertEqual(self.findings(first), [""] * 3)
        self.assert_checks_find_obstacles(first)
        self.assertIn("metadata.version", self.shell(self.block("Check the cluster", 1), first))

        for node in self.nodes_in_order():
            self.replace(node, "castellan", "2. Start Castellan")
        self.shell(self.block("Finish"), first)
        self.replace(first, "kafka", "Going back")

        self.writer.stop()
        self.writer.check()
        self.assert_all_blocks_ran()


if __name__ == "__main__":
    unittest.main()
