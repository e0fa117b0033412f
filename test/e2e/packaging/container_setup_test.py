# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""castellan container: variables, a mounted file and secrets become a server.properties and formatted directories."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure
from lib.node import CLUSTER_ID, Node, wait_until
from lib.paths import ROOT, castellan_binary

TLS = {"KAFKA_ADVERTISED_LISTENERS": "SSL://kafka:9093"}
BITNAMI = {
    "KAFKA_CFG_NODE_ID": "1",
    "KAFKA_CFG_PROCESS_ROLES": "controller,broker",
    "KAFKA_CFG_LISTENERS": "CLIENT://:9092,CONTROLLER://:9093",
    "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,CLIENT:SASL_PLAINTEXT",
    "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": "1@kafka:9093",
    "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "CLIENT",
    "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "PLAIN",
    "KAFKA_CLIENT_PASSWORDS": "of-client",
    "KAFKA_INTER_BROKER_PASSWORD": "of-broker",
    "CLUSTER_ID": CLUSTER_ID,
}
NO_PASSWORDS = {key: value for key, value in BITNAMI.items() if "PASSWORD" not in key}
DYNAMIC_BITNAMI = {
    "KAFKA_CFG_NODE_ID": "1",
    "KAFKA_CFG_PROCESS_ROLES": "controller,broker",
    "KAFKA_CFG_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://first-host:9093",
    "CLUSTER_ID": CLUSTER_ID,
}
PLAIN_LINE = "listener.name.client.plain.sasl.jaas.config"


class Setup(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("defaults", "mounted", "secrets"):
            (self.folder / name).mkdir()
        example = (ROOT / "config/combined.properties").read_text()
        (self.folder / "defaults/server.properties").write_text(example.replace("@DATA@", str(self.folder)))

    def run_tool(self, command, **variables):
        words = [castellan_binary(), "container", command, *"-D defaults -M mounted -F . --secrets-dir secrets".split()]
        words += ["--root-dir", self.folder]
        return subprocess.run(words, cwd=self.folder, env=variables, capture_output=True, text=True, timeout=60)

    def settings(self, command="configure", **variables):
        done = self.run_tool(command, **variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        lines = (self.folder / "server.properties").read_text().splitlines()
        return dict(line.split("=", 1) for line in lines if "=" in line)

    def refusal(self, **variables):
        done = self.run_tool("setup", **variables)
        self.assertEqual(done.returncode, 1)
        return done.stderr

    def test_other_users_cannot_read_a_file_with_a_password(self):
        written = self.folder / "server.properties"
        written.touch()
        written.chmod(0o644)
        self.settings(KAFKA_NUM_PARTITIONS="2")
        self.assertEqual(written.stat().st_mode & 0o777, 0o644)
        self.settings(KAFKA_SSL_KEY_PASSWORD=secure.PASSWORD)
        self.assertEqual(written.stat().st_mode & 0o777, 0o640)

    def test_variables_become_keys(self):
        advertised = "A://kafka:1,B://[::1]:2"
        for variables, expected in (
            ({"KAFKA_A_B__C___D-E": "x=y\\n", "KAFKA_EMPTY": ""}, {"a.b_c-d-e": "x=y\\n", "empty": ""}),
            ({"KAFKA_OPTS": "-Da", "KAFKA_HEAP_OPTS": "-Xmx1g", "OTHER": "1", "KAFKA_ADVERTISED_LISTENERS": ""}, {}),
            (
                {"KAFKA_ADVERTISED_LISTENERS": advertised + ","},
                {"advertised.listeners": advertised, "listeners": "A://0.0.0.0:1,B://0.0.0.0:2"},
            ),
            ({"KAFKA_ADVERTISED_LISTENERS": "kafka"}, {"advertised.listeners": "kafka"}),
        ):
            self.assertEqual(self.settings(KAFKA_NODE_ID="7", **variables), {"node.id": "7", **expected})

    def test_the_defaults_hold_until_the_node_is_described(self):
        self.assertEqual(self.settings(KAFKA_NUM_PARTITIONS="3"), {**self.settings(), "num.partitions": "3"})
        self.assertEqual(self.settings()["node.id"], "1")
        (self.folder / "mounted/server.properties").write_text("a=file\nb=file")
        self.assertEqual(self.settings(KAFKA_B="variable"), {"a": "file", "b": "variable"})

    def test_a_node_for_zookeeper_is_refused_by_its_variable(self):
        zookeeper = {"KAFKA_ZOOKEEPER_CONNECT": "zookeeper:2181"}
        self.assertIn("KAFKA_ZOOKEEPER_CONNECT cannot be honoured", self.refusal(KAFKA_BROKER_ID="1", **zookeeper))
        self.assertIn("For a single node, remove KAFKA_ZOOKEEPER_CONNECT", self.refusal(**zookeeper))
        self.settings("setup", CLUSTER_ID=CLUSTER_ID, CASTELLAN_FORMAT_OPTIONS="--standalone")
        self.assertIn("KAFKA_ZOOKEEPER_CONNECT is ignored", self.run_tool("configure", **zookeeper).stderr)
        self.settings(KAFKA_PROCESS_ROLES="broker", **zookeeper)
        (self.folder / "mounted/server.properties").write_text("zookeeper.connect=zookeeper:2181")
        self.assertIn("zookeeper.connect cannot be honoured", self.refusal())

    def test_a_controller_of_a_dynamic_quorum_is_formatted_without_voters(self):
        controller = {
            "CLUSTER_ID": CLUSTER_ID,
            "KAFKA_NODE_ID": "4",
            "KAFKA_PROCESS_ROLES": "controller",
            "KAFKA_LISTENERS": "CONTROLLER://kafka:9093",
            "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "other:9093",
        }
        self.refusal(KAFKA_LOG_DIRS=str(self.folder / "static"), IS_DYNAMIC_QUORUM="false", **controller)
        for name, options, voters in ("joins", "", 0), ("alone", "--standalone", 1):
            data = self.folder / name
            variables = {"KAFKA_LOG_DIRS": str(data), "IS_DYNAMIC_QUORUM": "true", "CASTELLAN_FORMAT_OPTIONS": options}
            self.settings("setup", **controller, **variables)
            self.assertTrue((data / "meta.properties").exists())
            self.assertEqual(sum(b"kafka" in path.read_bytes() for path in data.glob("*/*.checkpoint")), voters)

    def test_format_follows_the_plan_and_keeps_an_edited_file(self):
        variables = DYNAMIC_BITNAMI | {"IS_DYNAMIC_QUORUM": "true"}
        self.settings(**variables)
        with (self.folder / "server.properties").open("a") as file:
            file.write(f"log.dirs={self.folder}/edited\n")
        self.assertEqual(self.settings("format", **variables)["log.dirs"], f"{self.folder}/edited")
        self.assertTrue((self.folder / "edited/meta.properties").exists())
        self.assertEqual(self.voters_in("edited"), [])

    def voters_in(self, directory):
        snapshots = b"".join(path.read_bytes() for path in (self.folder / directory).glob("*/*.checkpoint"))
        return [host for host in ("first-host", "other-host") if host.encode() in snapshots]

    def test_a_bitnami_controller_is_formatted_by_its_kraft_version(self):
        initial = "1@first-host:9093:AAAAAAAAAAEAAAAAAAAAAQ,2@other-host:9093:AAAAAAAAAAEAAAAAAAAAAg"
        static = {"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": "1@first-host:9093"}
        for number, (variables, voters) in enumerate(
            (
                ({}, ["first-host"]),
                ({"KAFKA_KRAFT_VERSION": "1"}, ["first-host"]),
                ({"KAFKA_INITIAL_CONTROLLERS": initial}, ["first-host", "other-host"]),
                ({"CASTELLAN_FORMAT_OPTIONS": "--no-initial-controllers"}, []),
                ({"STORAGE_FORMAT_ARGS": f"--initial-controllers\n  {initial}\n"}, ["first-host", "other-host"]),
                (static, []),
                (static | {"KAFKA_KRAFT_VERSION": "0", "KAFKA_INITIAL_CONTROLLERS": initial}, []),
            )
        ):
            variables = DYNAMIC_BITNAMI | variables | {"KAFKA_CFG_LOG_DIRS": str(self.folder / f"data{number}")}
            self.assertNotIn("kraft.version", self.settings("setup", **variables))
            self.assertEqual(self.voters_in(f"data{number}"), voters, variables)
        for version, words in ("0", "needs its voters"), ("2", "KAFKA_KRAFT_VERSION=2 is not valid"):
            self.assertIn(words, self.refusal(**DYNAMIC_BITNAMI, KAFKA_KRAFT_VERSION=version))
        several = {"KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "first-host:9093,other-host:9093"}
        self.assertIn("starts a quorum of its own", self.run_tool("setup", **DYNAMIC_BITNAMI, **several).stderr)

    def test_the_default_directory_gives_way_to_either_key(self):
        self.assertEqual(self.settings(KAFKA_LOG_DIR="/one")["log.dirs"], "/one")
        self.assertEqual(self.settings(KAFKA_LOG_DIR="/one", KAFKA_LOG_DIRS="/a,/b")["log.dirs"], "/a,/b")

    def assert_stores_data_in(self, path, **variables):
        """As the product reads the file, with continued lines joined."""
        self.settings(**variables)
        words = [castellan_binary(), "storage", "info", "-c", self.folder / "server.properties"]
        done = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)
        self.assertIn(str(self.folder / path), done.stdout)

    def test_a_final_backslash_does_not_join_the_next_setting(self):
        mine = {"KAFKA_LOG_DIRS": str(self.folder / "mine")}
        example = (self.folder / "defaults/server.properties").read_text()
        for end in ("\\", "\\\r", "\\\n", "\\\\", "\\\\\\"):
            with self.subTest("a variable before a variable", end=end):
                self.assert_stores_data_in("mine", **mine, KAFKA_BROKER_RACK="a" + end)
            with self.subTest("a variable before a derived setting", end=end):
                self.assert_stores_data_in("bitnami/kafka/data", **BITNAMI, KAFKA_SSL_TRUSTSTORE_PASSWORD="a" + end)
            with self.subTest("the mounted file before a variable", end=end):
                self.put("mounted/server.properties", f"{example}broker.rack=a{end}")
                self.assert_stores_data_in("mine", **mine)
            (self.folder / "mounted/server.properties").unlink()

    def test_a_value_that_loses_its_end_is_named_but_not_shown(self):
        def warnings(value):
            return self.run_tool("configure", KAFKA_SSL_KEY_PASSWORD=value).stderr

        self.assertRegex(warnings("s3cret\\"), "^WARN the backslash at the end of the value of ssl.key.password ")
        self.assertRegex(warnings("\ns3cret"), "^WARN a line break ends the value of ssl.key.password ")
        self.assertNotIn("s3cret", warnings("s3cret\ns3cret\\"))
        for whole in ("s3cret\\\\", "s3cret\n", "s3\\\ncret"):
            self.assertEqual(warnings(whole), "")
        self.put("mounted/server.properties", "broker.rack=a\\")
        self.assertRegex(warnings(""), "^WARN the backslash at the end of server.properties ")

    def test_a_variable_may_continue_on_its_next_line(self):
        self.assert_stores_data_in("two-lines", KAFKA_LOG_DIRS=f"{self.folder}/two-\\\n  lines")

    def test_secrets_are_read_from_files(self):
        (self.folder / "secrets/one").write_text("back\\slash\n")
        settings = self.settings(**TLS, KAFKA_SSL_KEYSTORE_FILENAME="one", KAFKA_SSL_KEY_CREDENTIALS="one")
        self.assertEqual(settings["ssl.keystore.location"], "secrets/one")
        self.assertEqual(settings["ssl.key.password"], "back\\\\slash")

    def test_a_missing_secret_is_named_where_it_is_needed(self):
        missing = {**TLS, "KAFKA_SSL_TRUSTSTORE_FILENAME": "none"}
        self.assertNotIn("ssl.truststore.location", self.settings(**missing))
        self.assertRegex(self.refusal(**missing, KAFKA_SSL_CLIENT_AUTH="required"), "STORE_FILENAME: .*secrets/none")

    def test_a_folder_in_the_place_of_a_file_is_named(self):
        for path in ("./server.properties", "mounted/server.properties"):  # what Docker makes of a mistyped mount
            (self.folder / path).mkdir()
            self.assertIn(path, self.refusal())

    def put(self, path, text=""):
        (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / path).write_text(text)

    def test_data_lives_where_the_other_image_would_keep_it(self):
        def directory(**variables):
            return self.settings(**variables).get("log.dirs", "").removeprefix(str(self.folder))

        self.put("var/lib/kafka/data/lost+found")
        self.assertEqual(directory(), "/var/lib/kafka/data")
        self.put("log/lost+found")
        self.assertEqual(directory(), "/log")
        self.assertEqual(directory(KAFKA_NODE_ID="1"), "/var/lib/kafka/data")
        self.assertEqual(directory(**BITNAMI), "/bitnami/kafka/data")
        self.put("tmp/kafka-logs/lost+found")
        self.assertEqual(directory(KAFKA_NODE_ID="1"), "")
        self.put("var/lib/kafka/data/meta.properties")
        self.assertEqual({directory(), directory(KAFKA_NODE_ID="1"), directory(**BITNAMI)}, {"/var/lib/kafka/data"})
        self.assertEqual(directory(KAFKA_LOG_DIRS="/mine"), "/mine")
        self.put("tmp/kafka-logs/meta.properties")
        self.assertEqual(directory(KAFKA_NODE_ID="1"), "/tmp/kafka-logs")
        self.assertIn("has data too", self.run_tool("configure", KAFKA_NODE_ID="1").stderr)

    def test_bitnamis_accounts_come_from_variables_or_files_and_need_passwords(self):
        self.put("passwords", 'one;t"wo\n')
        given = {"KAFKA_CLIENT_USERS": "a,b", "KAFKA_CLIENT_PASSWORDS_FILE": "passwords"}
        given |= {"KAFKA_INTER_BROKER_USER": "node", "KAFKA_INTER_BROKER_PASSWORD": "three"}
        settings = self.settings(**NO_PASSWORDS, **given)
        self.assertRegex(settings[PLAIN_LINE].replace("\\", ""), 'user_a="one" user_b="t"wo" user_node="three";$')
        self.assertEqual((settings["offsets.topic.replication.factor"], settings.get("client.users")), ("1", None))
        self.assertIn("of-broker", self.settings(**BITNAMI)[PLAIN_LINE])
        self.assertIn("KAFKA_CLIENT_PASSWORDS is not set", self.refusal(**NO_PASSWORDS))
        own_jaas = {"KAFKA_OPTS": "-Djava.security.auth.login.config=/mine"}
        self.assertNotIn(PLAIN_LINE, self.settings(**NO_PASSWORDS, **own_jaas))

    def test_a_stray_variable_of_bitnami_is_a_setting_and_brings_no_account(self):
        apache = {name.replace("_CFG", ""): value for name, value in BITNAMI.items()}
        settings = self.settings(
            **apache, KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH="none", KAFKA_CFG_NODE_ID="2"
        )
        self.assertEqual((settings["listener.name.sasl_ssl.ssl.client.auth"], settings["node.id"]), ("none", "1"))
        self.assertNotIn(PLAIN_LINE, settings)

    def test_bitnamis_certificates_are_found_and_clients_must_show_one(self):
        tls = BITNAMI | {"KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,CLIENT:SSL"}
        self.assertIn("certs/kafka.keystore.jks", self.refusal(**tls))
        for name in ("keystore.jks", "truststore.jks", "keystore.key", "keystore.pem", "truststore.pem"):
            self.put(f"bitnami/kafka/config/certs/kafka.{name}", name)
        settings = self.settings(**tls, KAFKA_CERTIFICATE_PASSWORD="secret")
        self.assertEqual((settings["ssl.client.auth"], settings["ssl.keystore.password"]), ("required", "secret"))
        self.assertEqual(self.settings(**tls, KAFKA_TLS_TYPE="PEM")["ssl.keystore.key"], "keystore.key")
        copied = f"{self.folder}/opt/bitnami/kafka/config/certs/kafka.keystore.pem"
        settings = self.settings(**tls, KAFKA_CFG_SSL_KEYSTORE_LOCATION=copied)
        self.assertEqual(settings["ssl.keystore.location"], copied.replace("/opt/bitnami", "/bitnami"))
        self.assertIn("KAFKA_TLS_TYPE=P12", self.refusal(**tls, KAFKA_TLS_TYPE="P12"))

    def test_a_variable_of_bitnami_that_cannot_be_honoured_is_named(self):
        for name, value in {
            "KAFKA_CFG_ZOOKEEPER_CONNECT": "zookeeper:2181",
            "KAFKA_ENABLE_KRAFT": "no",
            "KAFKA_NODE_ID_COMMAND": "echo 1",
            "KAFKA_INITIAL_CONTROLLERS_COMMAND": "echo",
            "KAFKA_CLIENT_USERS": "a,b",
            "KAFKA_CLIENT_PASSWORDS_FILE": "none",
            "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "",
        }.items():
            self.assertIn(name, self.refusal(**BITNAMI | {name: value}))

    def test_a_nodes_scram_password_goes_before_the_default_of_a_client_with_its_name(self):
        given = {
            "KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL": "SCRAM-SHA-512",
            "KAFKA_INTER_BROKER_PASSWORD": "own",
        }
        node = self.enterContext(Node(start=False))
        given["KAFKA_CFG_LISTENERS"] = f"CLIENT://127.0.0.1:{node.port},CONTROLLER://127.0.0.1:{node.controller_port}"
        given["KAFKA_CFG_CONTROLLER_QUORUM_VOTERS"] = f"1@127.0.0.1:{node.controller_port}"
        self.settings("setup", **BITNAMI | given)
        node.server_command = lambda: [castellan_binary(), "server", self.folder / "server.properties"]
        node.start(wait=False)
        wait_until(lambda: "Kafka Server started" in node.log_text(), 30, node.log_tail)
        secure.connect(node.port, login=("SCRAM-SHA-512", "user", "own")).close()

    def test_bitnamis_volume_keeps_its_cluster_id(self):
        meta = self.folder / "bitnami/kafka/data/meta.properties"
        self.settings("setup", **BITNAMI, KAFKA_SKIP_KRAFT_STORAGE_INIT="true")
        self.assertFalse(meta.exists())
        for variables in ({"KAFKA_KRAFT_CLUSTER_ID": "first"}, {}, {"KAFKA_CLUSTER_ID": "second"}):
            self.settings("setup", **BITNAMI, **variables)
            self.assertIn("cluster.id=first", meta.read_text())

    def test_it_formats_once_and_for_one_cluster(self):
        self.assertIn("CLUSTER_ID is not set", self.refusal())
        self.assertIn("--standalone", self.refusal(CLUSTER_ID=CLUSTER_ID))
        alone = {"CASTELLAN_FORMAT_OPTIONS": "--standalone"}
        self.settings("setup", CLUSTER_ID=CLUSTER_ID, **alone)
        first = (self.folder / "log/meta.properties").read_text()
        self.settings("setup", CLUSTER_ID=CLUSTER_ID, **alone)
        self.assertIn(f"but read {CLUSTER_ID}", self.refusal(CLUSTER_ID="another", **alone))
        self.assertEqual((self.folder / "log/meta.properties").read_text(), first)


if __name__ == "__main__":
    unittest.main()
