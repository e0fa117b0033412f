# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Runs every example of every help text against three nodes, and checks that the kafka-* names behave as before."""

import json
import os
import re
import select
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.dev import Dev
from lib.node import free_ports
from lib.paths import ROOT, castellan_binary

# These examples need a state that this test lacks. The output shows that their arguments were accepted.
EXPECTED_FAILURES = {
    "castellan acls": "No Authorizer is configured",
    "castellan balance drain": "Too few running brokers",
    "castellan cluster unregister": "BROKER_ID_NOT_REGISTERED",
    "castellan delegation-tokens": "Delegation Token",
    "castellan doctor server.properties": "not formatted",
    "castellan resend": "records.truncated",
    "castellan restore": "remote.log.storage.system.enable",
    "castellan salvage": "data/orders-0",
    "castellan server": "format it",
    "castellan stop": "there is no signal",
}
# These run until they are stopped. The words show that they have started.
ENDLESS = {
    "castellan consume orders --follow": "\n",
    "castellan dev": "127.0.0.1",
    "castellan replica-verification": "verification process is started",
}
# Each needs what the examples of an earlier one leave. The tools that are not named run afterwards.
ORDER = ["server", "doctor", "storage", "console-producer", "producer-perf-test", "console-consumer"]
ORDER += ["console-share-consumer", "dump-log"]


def setUpModule():
    global folder, variables, nodes
    folder = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    (folder / "bin").mkdir()
    for name in ("castellan", "kafka-topics", "kafka-topics.sh", "kafka-run-class.sh"):
        (folder / "bin" / name).symlink_to(castellan_binary().resolve())
    dev = unittest.enterModuleContext(Dev("--nodes", 3, "--topic", "orders"))
    nodes = dev.wait_ready()["nodes"]
    # With this SIGNAL, `castellan stop` signals no process.
    variables = {**os.environ, "PATH": f"{folder}/bin:{os.environ['PATH']}", "HOME": str(folder), "SIGNAL": "none"}
    variables["CASTELLAN_BOOTSTRAP_SERVER"] = nodes[0]["broker"]  # no example may reach the default address
    variables.update(CLUSTER_ID="castellanTestCluster0w", KAFKA_NODE_ID="1")

    settings = (ROOT / "config/combined.properties").read_text().replace("@DATA@", str(folder))
    for default, port in zip((9092, 9093), free_ports(2), strict=True):
        settings = settings.replace(f"localhost:{default}", f"127.0.0.1:{port}")
    partition = {"topic": "orders", "partition": 0}
    (folder / "defaults").mkdir()
    (folder / "config").mkdir()
    (folder / "orders-0").symlink_to(Path(nodes[0]["log"]).parent / "log/orders-0")
    for name, text in {
        "server.properties": settings,
        "defaults/server.properties": settings,
        "client.properties": "",
        "order.json": "{}",
        "offsets.json": json.dumps({"partitions": [{**partition, "offset": 0}]}),
        "plan.json": json.dumps({"partitions": [{**partition, "replicas": [1, 2, 3]}]}),
    }.items():
        (folder / name).write_text(text)


def run(line, **more_variables):
    command = ["bash", "-euo", "pipefail", "-c", line]
    options = {"cwd": folder, "env": {**variables, **more_variables}, "stdin": subprocess.DEVNULL}
    return subprocess.run(command, capture_output=True, text=True, timeout=120, **options)


def help_of(tool):
    done = run(f"castellan help {tool}")
    assert (done.returncode, done.stderr) == (0, ""), done
    return done.stdout


def examples_of(tool):
    return re.findall(r"(?m)^  ([^#].*)", help_of(tool).split("\nExamples:\n")[1])


def lookup(table, example):
    return next((words for start, words in table.items() if example.startswith(start)), None)


class Examples(unittest.TestCase):
    def assert_starts(self, line, words):
        options = {"cwd": folder, "env": variables, "stdout": subprocess.PIPE, "bufsize": 0}
        with subprocess.Popen(["bash", "-c", line], **options) as process:
            try:
                printed = b""
                while words.encode() not in printed:
                    self.assertTrue(select.select([process.stdout], [], [], 120)[0], printed)
                    printed += (piece := process.stdout.read(65536))
                    self.assertTrue(piece, printed)
            finally:
                process.terminate()
                process.communicate(timeout=120)

    def run_examples(self, tool):
        examples = examples_of(tool)
        self.assertTrue(examples)
        for example in examples:
            line = example.replace("localhost:9092", nodes[0]["broker"])
            line = line.replace("localhost:9093", nodes[0]["controller"])
            with self.subTest(example):
                if words := lookup(ENDLESS, line):
                    free_port = " --port 0" if line.startswith("castellan dev") else ""
                    self.assert_starts(f"exec {line}{free_port}", words)
                elif words := lookup(EXPECTED_FAILURES, line):
                    done = run(line)
                    self.assertIn(words, done.stdout + done.stderr)
                else:
                    done = run(line)
                    self.assertEqual(done.returncode, 0, done)
                    self.assertNotRegex(done.stdout + done.stderr, r"Error|usage:")

    def test_the_examples_of_the_program(self):
        self.run_examples("")

    def test_the_examples_of_each_tool(self):
        listed = re.findall(r"(?m)^  ([a-z][a-z2-]+)  ", help_of("").split("This program:")[0])
        self.assertGreater(len(listed), 40)
        for group in ("workers", "perf-share-consumer"):
            earliest = f"castellan configs alter --group {group} --add-config share.auto.offset.reset=earliest"
            self.assertEqual(run(earliest, CASTELLAN_BOOTSTRAP_SERVER=nodes[0]["broker"]).returncode, 0)
        for tool in [*ORDER, *(tool for tool in listed if tool not in ORDER)]:
            self.run_examples(tool)

    def test_each_man_page_has_the_examples_of_its_help(self):
        run("castellan man pages")
        for page, tool in (("castellan", ""), ("castellan-topics", "topics"), ("castellan-dev", "dev")):
            text = (folder / f"pages/{page}.1").read_text().replace("\\-", "-").replace("\\:", "")
            text = text.replace("\\(aq", "'")
            for example in examples_of(tool):
                self.assertIn(example, text)


class Names(unittest.TestCase):
    def test_a_changing_command_names_its_cluster_on_standard_error(self):
        address = nodes[0]["broker"]
        done = run("castellan topics create --topic named", CASTELLAN_BOOTSTRAP_SERVER=address)
        self.assertEqual(done.stdout, "Created topic named.\n")
        self.assertEqual(done.stderr, f"Using the cluster at {address} (CASTELLAN_BOOTSTRAP_SERVER).\n")
        done = run("castellan topics list", CASTELLAN_BOOTSTRAP_SERVER=address, CASTELLAN_COMMAND_CONFIG="missing")
        self.assertIn("with the client file missing (CASTELLAN_COMMAND_CONFIG)", done.stderr)

    def test_the_names_of_apache_kafka_ignore_the_variables_and_keep_their_help(self):
        address = nodes[0]["broker"]
        defaults = {"CASTELLAN_BOOTSTRAP_SERVER": address, "CASTELLAN_COMMAND_CONFIG": "missing"}
        by_class = "run-class.sh org.apache.kafka.tools.TopicCommand"
        for name in ("kafka-topics", "kafka-topics.sh", "castellan kafka-topics.sh", f"kafka-{by_class}"):
            for arguments, code, words in (
                ("--list", 1, "--bootstrap-server must be specified"),
                (f"list --bootstrap-server {address}", 1, "exactly one action"),
                ("--help", 1, "usage: kafka-topics"),
                ("-h", 1, "h is not a recognized option"),
                (f"--list --topic none --bootstrap-server {address}", 0, ""),
            ):
                done = run(f"{name} {arguments}", **defaults)
                self.assertEqual((done.returncode, done.stdout.strip()), (code, ""), done)
                self.assertIn(words, done.stderr)
                self.assertNotIn("CASTELLAN_", done.stderr)

    def test_help_that_cannot_be_written_or_found_fails(self):
        self.assertIn("could not be written", run("castellan topics --help > /dev/full").stderr)
        done = run("castellan help topic")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("Did you mean 'topics'?", done.stderr)


if __name__ == "__main__":
    unittest.main()
