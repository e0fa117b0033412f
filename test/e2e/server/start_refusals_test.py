# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node that cannot run says so in one clear line, ends with exit code 1, and leaves everything as it was."""
import hashlib
import re
import signal
import socket
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.node import CLUSTER_ID, Node, wait_until  # noqa: E402
from lib.paths import ROOT, castellan_binary, skip, system_under_test  # noqa: E402


def setUpModule():
    if system_under_test() != "castellan":
        skip("these are promises of ours; Apache Kafka fails in its own ways")


def picture(folder):
    """Every file's name and content."""
    return {str(p.relative_to(folder)): hashlib.sha256(p.read_bytes()).hexdigest() if p.is_file() else None
            for p in sorted(folder.rglob("*")) if p.name != ".lock"}


class Refusals(unittest.TestCase):
    def node(self, **options):
        return self.enterContext(Node(**options))

    def assert_refused(self, node, *words, lines=3):
        """It ends with 1 within seconds; its last lines have every word; no stack trace, no abort."""
        log_before = len(node.log_text())
        node.start(wait=False)
        code = node.process.wait(20)
        said = node.log_text()[log_before:]
        self.assertEqual(code, 1, said)
        last = "\n".join(said.strip().splitlines()[-lines:])
        for word in words:
            self.assertIn(str(word), last)
        self.assertNotRegex(said, r"terminate called|Aborted|core dumped|CHECK")
        return said

    def refused_properties(self, *words, **properties):
        """A formatted node whose file is then changed; None takes a key away."""
        node = self.node(start=False)
        node.format()
        before = picture(node.data)
        node.properties.update({k.replace("_", "."): v for k, v in properties.items()})
        self.assert_refused(node, *words)
        self.assertEqual(picture(node.data), before, "nothing half-written")

    def test_each_broker_setting_that_the_reference_marks_as_refused_is_refused(self):
        page = (ROOT / "doc/reference/configuration.md").read_text().split("## Topics")[0]
        refused = re.findall(r"(?m)^\| `([\w.]+)` \| (\w+) \|.*\| refused \|$", page)
        self.assertGreater(len(refused), 10)
        for key, kind in refused:
            with self.subTest(key):
                settings = {key: "true" if kind == "boolean" else "com.example.Plugin"}
                if key.startswith("remote.log."):  # These classes count only with tiered storage.
                    settings["remote.log.storage.system.enable"] = "true"
                self.refused_properties(key, **settings)

    # -- directories

    def test_second_process_on_the_same_directories_is_refused_before_it_touches_anything(self):
        first = self.node()
        first.create_topic("kept")
        first.produce("kept", 0, wire.record_batch([(b"k", b"v")]))
        second = self.node(start=False)
        second.properties["log.dirs"] = str(first.data)
        first.pause()  # what changes now is the second one's doing
        try:
            before = picture(first.data)
            self.assert_refused(second, first.data)
            self.assertEqual(picture(first.data), before)
        finally:
            first.process.send_signal(signal.SIGCONT)
        first.produce("kept", 0, wire.record_batch([(b"k", b"more")]))
        with first.connect() as connection:
            self.assertEqual([value for _, _, value in connection.read_all("kept", 0)], [b"v", b"more"])
        self.assertEqual(first.stop(), 0)
        first.start()

    def test_unformatted_directory(self):
        node = self.node(start=False)
        self.assert_refused(node, node.data)
        self.assertFalse(node.data.exists() and any(p.name != ".lock" for p in node.data.iterdir()), "nothing half-written")

    def test_directory_of_another_node(self):
        self.refused_properties("node.id", node_id="2")

    def test_directories_of_two_clusters(self):
        one, other = self.node(start=False), self.node(start=False)
        one.format()
        other.format()
        path = other.data / "meta.properties"
        path.write_text(re.sub(r"cluster\.id=.*", "cluster.id=anotherClusterOf22char", path.read_text()))
        one.properties["log.dirs"] = f"{one.data},{other.data}"
        self.assert_refused(one, "anotherClusterOf22char")

    def test_log_directory_that_is_a_file(self):
        node = self.node(start=False)
        node.data.write_text("not a directory")
        self.assert_refused(node, node.data)

    def test_empty_meta_properties(self):
        node = self.node(start=False)
        node.format()
        (node.data / "meta.properties").write_text("")
        self.assert_refused(node, node.data / "meta.properties")

    def test_the_remedy_of_each_refused_directory_works(self):
        node = self.node()
        node.create_topic("kept")
        node.produce("kept", 0, wire.record_batch([(b"k", b"v")]))
        node.stop()
        identity, added = node.data / "meta.properties", node.folder / "added"
        lines = identity.read_text()

        def assert_serves():
            with node.start().connect() as connection:
                self.assertEqual(len(connection.read_all("kept", 0)), 1)
            node.stop()

        identity.unlink()
        said = self.assert_refused(node, "Do not format it")
        given = re.findall(r"(?:version|node\.id|directory\.id)=[\w-]+", said)
        identity.write_text("\n".join([*given, f"cluster.id={CLUSTER_ID}"]))
        assert_serves()

        identity.write_text(re.sub(r"directory\.id=.*", "", lines))
        self.assert_refused(node, "write the line directory.id=ID again")
        identity.write_text(lines)
        node.properties["node.id"] = "2"
        self.assert_refused(node, "belongs to node 1")
        node.properties.update({"node.id": "1", "log.dirs": f"{node.data},{added}"})
        self.assert_refused(node, "--ignore-formatted")
        added.mkdir()
        for other, words in ((lines, "one is a copy"), (lines.replace(CLUSTER_ID, "other"), "cluster other")):
            (added / "meta.properties").write_text(other)
            self.assert_refused(node, words)
        (added / "meta.properties").unlink()
        subprocess.run([*node.format_command(), "--ignore-formatted"], check=True, capture_output=True)
        assert_serves()

    # -- ports

    def test_broker_port_in_use(self):
        first, second = self.node(), self.node(start=False)
        second.format()
        before = picture(second.data)
        second.properties["listeners"] = f"PLAINTEXT://127.0.0.1:{first.port},CONTROLLER://127.0.0.1:{second.controller_port}"
        self.assert_refused(second, first.port, "in use")
        self.assertEqual(picture(second.data), before)

    def test_controller_port_in_use(self):
        first, second = self.node(), self.node(start=False)
        second.format()
        second.properties["listeners"] = f"PLAINTEXT://127.0.0.1:{second.port},CONTROLLER://127.0.0.1:{first.controller_port}"
        second.properties["controller.quorum.bootstrap.servers"] = f"127.0.0.1:{first.controller_port}"
        self.assert_refused(second, first.controller_port, "in use")

    def test_http_address(self):
        if system_under_test() != "castellan":
            skip("Apache Kafka has none")
        first, second = self.node(), self.node(start=False)
        second.format()
        second.properties["castellan.http.address"] = f"127.0.0.1:{first.port}"
        self.assert_refused(second, "castellan.http.address", first.port, "in use")
        second.properties["castellan.http.address"] = "here"
        self.assert_refused(second, "castellan.http.address", "host:port")

    # -- server.properties

    def test_missing_file(self):
        run = subprocess.run([castellan_binary(), "server", "/nowhere/server.properties"], capture_output=True, text=True, timeout=20)
        self.assertEqual(run.returncode, 1)
        self.assertIn("/nowhere/server.properties", run.stdout + run.stderr)

    def test_missing_roles(self):
        self.refused_properties("process.roles", process_roles=None)

    def test_missing_node_id(self):
        self.refused_properties("node.id", node_id=None)

    def test_unknown_role(self):
        self.refused_properties("process.roles", "janitor", process_roles="broker,janitor")

    def test_number_that_is_none(self):
        self.refused_properties("num.io.threads", "many", num_io_threads="many")

    def test_number_out_of_range(self):
        self.refused_properties("log.segment.bytes", "-7", log_segment_bytes="-7")

    def test_combined_node_without_a_controller_listener(self):
        self.refused_properties("controller.listener.names", controller_listener_names=None)

    def test_listener_that_is_none(self):
        self.refused_properties("listeners", listeners="PLAINTEXT//localhost")

    def test_security_that_cannot_be_had_is_refused_and_not_ignored(self):
        for key, value in (("authorizer.class.name", "com.example.OwnAuthorizer"),
                           ("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"),
                           ("listener.security.protocol.map", "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT"),
                           ("principal.builder.class", "org.example.Builder")):
            with self.subTest(key=key, value=value):
                self.refused_properties(key, **{key.replace(".", "_"): value})

    def test_unknown_key_is_named_in_a_warning_and_no_more(self):
        node = self.node(properties={"no.such.key": "1"})
        self.assertIn("no.such.key", node.log_text())

    def test_a_starting_broker_with_many_replicas_lets_no_client_wait(self):
        node = self.enterContext(Node(start=False))
        own = f"PLAINTEXT://{node.bootstrap}"
        node.properties.update({"process.roles": "broker", "listeners": own, "advertised.listeners": own})
        subprocess.run(node.format_command()[:-1], check=True, capture_output=True)
        for index in range(1000):
            (node.data / f"t-{index}").mkdir()
        node.start(wait=False)
        wait_until(lambda: "open to everybody" in node.log_text(), 30, "its port is bound")
        with self.assertRaises(ConnectionError), node.connect(timeout=4) as waiting:
            waiting.api_versions()

    def test_a_broker_refuses_clients_until_it_finds_a_controller_and_keeps_its_port(self):
        controller, node = self.enterContext(Node(start=False)), self.enterContext(Node(start=False))
        own = f"PLAINTEXT://{node.bootstrap}"
        node.properties.update({"process.roles": "broker", "node.id": "2", "listeners": own, "advertised.listeners": own,
                                "controller.quorum.bootstrap.servers": f"127.0.0.1:{controller.controller_port}"})
        subprocess.run(node.format_command()[:-1], check=True, capture_output=True)
        node.start(wait=False)
        wait_until(lambda: "open to everybody" in node.log_text(), 30, "its port is bound")
        with self.assertRaises((ConnectionResetError, ConnectionRefusedError)), node.connect(timeout=30) as waiting:
            waiting.api_versions()
        self.assertRaises(ConnectionRefusedError, node.connect)
        self.assertRaises(OSError, socket.create_server, ("127.0.0.1", node.port))
        controller.format()
        controller.start()
        node.wait_ready()

    def test_sigterm_ends_it_with_0(self):
        self.assertEqual(self.node().stop(), 0)


if __name__ == "__main__":
    unittest.main()
