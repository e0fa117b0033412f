# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan dev`: readiness, ports, data folders, and what remains after each kind of stop."""

import os
import signal
import socket
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.dev import BATCH, RECORDS, DevCase, port_of
from lib.messages import ask
from lib.node import free_ports, pause_process, wait_until
from lib.paths import ROOT, castellan_binary


def is_running(pid):
    """A chroot may have no process that reaps an orphan."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


class Starting(DevCase):
    def test_an_installed_node_serves_at_once_on_loopback_with_its_page(self):
        subprocess.run(
            [ROOT / "scripts/install-tree", self.folder, castellan_binary()], check=True, stdout=subprocess.DEVNULL
        )
        options = ["--topic", "t", "--topic", "wide:7", "--override", "num.partitions=2", "--override", "colour=red"]
        dev = self.start(*options, program=self.folder / "bin/castellan")
        self.assert_serves(dev)
        with dev.connect() as connection:
            topics = connection.replicas()
            self.assertEqual((len(topics["t"]), len(topics["wide"])), (2, 7))
            self.assertEqual([group["GroupId"] for group in ask(connection, "ListGroups", 2)["Groups"]], ["g"])
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(dev.ready["webPage"]) as page:
            self.assertIn(b"<html", page.read())
        for key in ("bootstrapServers", "bootstrapControllers", "webPage"):
            with self.assertRaises(ConnectionRefusedError):
                socket.create_connection(("127.0.0.2", port_of(dev.ready[key]))).close()
        code, output, errors = dev.stop()
        self.assertEqual((code, output), (0, ""))
        self.assertIn("colour", errors)

    def test_twenty_start_at_once_on_free_ports(self):
        devs = [self.launch("--topic", "t", "--timeout", "2m") for _ in range(20)]
        self.assertEqual(len({dev.wait_ready()["bootstrapServers"] for dev in devs}), 20)
        for dev in devs:
            self.assert_serves(dev)

    def test_three_nodes_replicate_and_outlive_one_of_them(self):
        dev = self.start("--nodes", 3, "--topic", "t:3")
        with dev.connect() as connection:
            partitions = connection.replicas()["t"]
        for index, (leader, _, in_sync) in partitions.items():
            self.assertEqual(sorted(in_sync), [1, 2, 3])
            with dev.connect(leader) as connection:
                self.assertEqual(connection.produce("t", index, BATCH), (0, 0))
        os.kill(dev.ready["nodes"][0]["pid"], signal.SIGKILL)
        self.assertIn("node 1 was killed by signal 9", dev.process.stderr.readline())
        # The port of the dead node is still reserved.
        with socket.socket() as other, self.assertRaises(OSError):
            other.bind(("127.0.0.1", port_of(dev.ready["nodes"][0]["broker"])))
        with dev.connect(2) as connection:
            wait_until(lambda: 1 not in connection.metadata()[0], 60, "node 1 is fenced")
        self.assertEqual(dev.stop()[0], 0)

    def test_a_failed_start_prints_no_line_and_gives_the_reason(self):
        with socket.create_server(("127.0.0.1", free_ports(1)[0])) as other:
            port = other.getsockname()[1]
            self.assert_refused(f"port {port} is in use", "--port", port)
        self.assert_refused("cannot create the topic a/b", "--topic", "a/b")
        self.assert_refused(
            "not ready after 1 s", "--timeout", "1s", "--override", "offsets.topic.replication.factor=2"
        )
        self.assert_refused("no.Such", "--nodes", 3, "--override", "authorizer.class.name=no.Such")
        # The node must be able to start. Otherwise its exit could be reported first.
        login = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="p" user_u="p";'
        secured = ["--override", "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT"]
        secured += ["--override", "sasl.enabled.mechanisms=PLAIN"]
        secured += ["--override", "sasl.mechanism.inter.broker.protocol=PLAIN"]
        secured += ["--override", f"listener.name.plaintext.plain.sasl.jaas.config={login}"]
        self.assert_refused("no PLAINTEXT listener", *secured)
        self.assert_refused("has a comma", "--data", "a,b")
        self.assert_refused("Set TMPDIR", env={**os.environ, "TMPDIR": str(self.folder / "none")})

    def test_a_cluster_that_refuses_the_check_runs_only_without_json(self):
        secured = ["--override", "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"]
        secured += ["--override", "allow.everyone.if.no.acl.found=true"]
        first = self.start("--data", self.data, *secured)
        acl = "acls add --group * --allow-principal User:other --bootstrap-server".split()
        subprocess.run(
            [castellan_binary(), *acl, first.ready["bootstrapServers"]],
            check=True,
            stdout=subprocess.DEVNULL,
            timeout=60,
        )
        first.stop()
        self.assert_refused("authorization failed", "--data", self.data, *secured)
        command = [castellan_binary(), "dev", "--port", "0", "--stop-on-eof", "--data", self.data, *secured]
        with subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as process:
            self.assertTrue(any("Castellan is running on" in line for line in process.stdout))
            process.communicate(timeout=60)
        self.assertEqual(process.returncode, 0)


class Stopping(DevCase):
    def test_each_kind_of_stop_ends_the_nodes_and_deletes_only_the_temporary_folder(self):
        (self.temporary / "castellan-dev-other").mkdir()
        stops = {
            "SIGTERM": (0, lambda process: process.terminate()),
            "Ctrl-C": (0, lambda process: os.killpg(process.pid, signal.SIGINT)),
            "end of input": (0, lambda process: process.communicate(timeout=60)),
            "SIGKILL": (-9, lambda process: process.kill()),
            "SIGKILL to the group": (-9, lambda process: os.killpg(process.pid, signal.SIGKILL)),
        }
        for name, (code, stop) in stops.items():
            with self.subTest(name):
                options = {"end of input": ["--stop-on-eof"], "SIGKILL": ["--nodes", 3]}.get(name, [])
                dev = self.start(*options, start_new_session=True)
                self.assertEqual(Path(dev.ready["dataFolder"]).parent, self.temporary)
                stop(dev.process)
                self.assertEqual(dev.wait(), (code, "", ""))
                self.assertEqual([path.name for path in self.temporary.iterdir()], ["castellan-dev-other"])
                pids = [node["pid"] for node in dev.ready["nodes"]]
                wait_until(lambda pids=pids: not any(map(is_running, pids)), 60, "the nodes have ended")

    def test_it_exits_with_1_when_its_only_node_dies(self):
        dev = self.start()
        os.kill(dev.ready["nodes"][0]["pid"], signal.SIGKILL)
        self.assertEqual(dev.process.wait(60), 1)

    def test_the_reason_and_the_whole_stack_trace_of_a_crash_are_shown(self):
        dev = self.start()
        node = dev.ready["nodes"][0]
        report = ["CHECK failed: the reason", "Stack trace:", *(f"  #{frame} castellan" for frame in range(64))]
        pause_process(node["pid"])
        with open(node["log"], "a") as log:
            log.write("\n".join(["an early line", *["a later line"] * 100, *report, ""]))
        os.kill(node["pid"], signal.SIGVTALRM)  # the node prints no report of its own for this signal
        os.kill(node["pid"], signal.SIGCONT)
        code, _, errors = dev.wait()
        self.assertEqual(code, 1)
        self.assertIn("\n  ".join(["a later line", *report]), errors)
        self.assertLess(errors.count("a later line"), 10)

    def test_it_stops_if_nobody_can_read_its_line(self):
        with open("/dev/full", "w") as full:
            command = [castellan_binary(), "dev", "--port", "0", "--json"]
            done = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, text=True, timeout=120)
        self.assertEqual((done.returncode, done.stderr), (1, "castellan dev: cannot write to standard output\n"))

    def test_a_second_signal_kills_a_node_that_does_not_stop(self):
        dev = self.start("--data", self.data)
        pause_process(dev.ready["nodes"][0]["pid"])
        wait_until(lambda: dev.process.terminate() or dev.process.poll() is not None, 60, "it has ended")
        self.assertEqual(dev.wait(), (1, "", "castellan dev: node 1 was killed by signal 9\n"))


class DataFolder(DevCase):
    def test_records_survive_a_stop_a_kill_and_a_new_port(self):
        first = self.start("--data", "my data", "--topic", "t")
        self.assert_serves(first)
        self.assert_refused("another castellan dev is running", "--data", self.data)
        self.assertEqual(first.stop(), (0, "", ""))
        self.assertTrue((self.data / "log/.kafka_cleanshutdown").exists())
        for _ in range(2):
            with self.start("--data", self.data, "--topic", "t:5", cwd="/") as again, again.connect() as connection:
                self.assertEqual(again.ready["clusterId"], first.ready["clusterId"])
                self.assertEqual(connection.read_all("t", 0), RECORDS)
                self.assertEqual(len(connection.replicas()["t"]), 1)

    def test_a_cluster_is_recognised_and_keeps_its_ports(self):
        first = self.start("--data", self.data, "--nodes", 3, "--tiered", "--http-port", "off")
        self.assertIsNone(first.ready["webPage"])
        with first.connect() as connection:
            self.assertEqual(connection.create_topic("t", configs={"remote.storage.enable": "true"}), 0)
        self.assertEqual(first.stop(), (0, "", ""))
        self.assertEqual(self.start("--data", self.data).ready["bootstrapServers"], first.ready["bootstrapServers"])

    def test_a_single_node_uploads_with_tiered_storage(self):
        lag = "castellan.remote.upload.lag.max.ms=1000"
        with self.start("--data", self.data, "--tiered", "--override", lag).connect() as connection:
            self.assertEqual(connection.create_topic("t", configs={"remote.storage.enable": "true"}), 0)
            wait_until(lambda: connection.produce("t", 0, BATCH)[0] == 0, 30, lambda: "t has no leader")
        wait_until(lambda: list(self.data.glob("bucket/**/*.rsm-manifest")), 60, (self.data / "server.out").read_text)

    def test_a_damaged_cluster_id_is_not_replaced(self):
        self.data.mkdir()
        (self.data / "cluster-id").write_text("damaged\n")
        self.assert_refused("cluster-id does not hold an id", "--data", self.data)
        self.assertEqual(list(self.data.glob("node-*/log")), [])

    def test_a_folder_of_the_storage_tool_is_used_and_the_stop_tool_finds_its_node(self):
        """As `make run` has written it before it used this command."""
        number = 1_000_000_000 + os.getpid()  # no other node on this machine has it
        port, controller_port = free_ports(2)
        text = (ROOT / "config/combined.properties").read_text().replace("node.id=1", f"node.id={number}")
        text = text.replace(":9092", f":{port}").replace(":9093", f":{controller_port}")
        text = text.replace("localhost", "127.0.0.1").replace("@DATA@", str(self.data))
        self.data.mkdir()
        file = self.data / "server.properties"
        file.write_text(text)
        format_it = ["storage", "format", "--standalone", "-t", "castellanTestCluster0w", "-c", file]
        subprocess.run([castellan_binary(), *format_it], check=True, stdout=subprocess.DEVNULL, timeout=60)
        dev = self.start("--data", self.data, "--port", port)
        self.assertEqual((dev.ready["clusterId"], file.read_text()), ("castellanTestCluster0w", text))
        subprocess.run([castellan_binary(), "stop", "--node-id", str(number)], check=True, timeout=60)
        self.assertEqual(dev.process.wait(60), 0)


if __name__ == "__main__":
    unittest.main()
