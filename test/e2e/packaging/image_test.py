# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The container image, built from the program under test, started as compose files and Testcontainers start it."""

import re
import sys
import tempfile
import time
import unittest
from datetime import datetime
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import containers, secure
from lib.licence import assert_licence_in
from lib.node import CLUSTER_ID, pause_process, wait_until

STARTED, RUNNING = "Kafka Server started", "Transitioning from RECOVERY to RUNNING"


def setUpModule():
    global folder, image
    containers.need_containers()
    folder = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    image = containers.Image(containers.build("image", folder), folder)


def node(number=1, roles="broker,controller", voters=("kafka",), host="kafka"):
    """Variables in the manner of Apache Kafka's examples."""
    listeners = {"broker": "PLAINTEXT://:19092,OUTER://0.0.0.0:9092", "controller": "CONTROLLER://0.0.0.0:9093"}
    return {
        "KAFKA_NODE_ID": number,
        "KAFKA_PROCESS_ROLES": roles,
        "KAFKA_LISTENERS": ",".join(listeners[role] for role in roles.split(",")),
        "KAFKA_ADVERTISED_LISTENERS": f"PLAINTEXT://{host}:19092,OUTER://localhost:9092" if "broker" in roles else "",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OUTER:PLAINTEXT",
        "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
        "KAFKA_CONTROLLER_QUORUM_VOTERS": ",".join(f"{i}@{name}:9093" for i, name in enumerate(voters, 1)),
        "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": 1,
        "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": 1,
        "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0,
    }


def health(container):
    return container.execute(*image.config["Healthcheck"]["Test"][1:])


def wait_until_healthy(container, state="ready"):
    wait_until(lambda: health(container) == (0, f"{state}\n"), 60, container.log)


class Files(unittest.TestCase):
    def test_it_has_the_licence(self):
        assert_licence_in(image.root / "usr/share/doc/castellan")


class OneContainer(unittest.TestCase):
    def setUp(self):
        self.kafka = self.enterContext(containers.Network(image, ["kafka"]))["kafka"]

    def test_it_serves_without_variables_and_keeps_its_records_over_a_restart(self):
        self.kafka.start().wait_for_log(RUNNING).write_and_read("localhost:9092")
        self.assertEqual(self.kafka.shell("ps -o user=,comm= -p 1").split(), ["appuser", "castellan"])
        self.assertEqual(self.kafka.stop(), 0)
        self.kafka.start(KAFKA_LOG4J_ROOT_LOGLEVEL="warn").wait_for_log(STARTED)
        self.assertNotIn("is ready to serve", self.kafka.log())
        said = self.kafka.shell("kafka-get-offsets --bootstrap-server localhost:9092 --topic main")
        self.assertEqual(said, "main:0:1\n")

    def test_the_health_checks_of_compose_files_pass(self):
        variables = {**node(), "KAFKA_CASTELLAN_HTTP_ADDRESS": ":9990", "KAFKA_LOG4J_ROOT_LOGLEVEL": "LOUD"}
        wait_until_healthy(self.kafka.start(**variables).wait_for_log(STARTED))
        self.assertRegex(self.kafka.log(), "KAFKA_LOG4J_ROOT_LOGLEVEL .* LOUD")
        self.kafka.shell("""nc -z localhost 9092; nc -vz -w 30 kafka 19092; bash -c '< /dev/tcp/localhost/9092'
            netstat -ltn | grep :9092; pgrep -f '^/opt/kafka.* kafka[.]Kafka '; getent hosts kafka
            wget -qO- http://kafka:9990/live
            /opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092
            bash kafka-cluster.sh cluster-id --bootstrap-server kafka:19092 | grep 5L6g3nShT-eMCtK--X86sw
            cd /opt/kafka/bin; sh kafka-topics.sh --bootstrap-server kafka:19092 --list""")

    def test_any_user_can_run_it_under_a_read_only_root(self):
        self.kafka.start(user="123456:0", read_only=True, **node(), KAFKA_LOG_DIRS="/var/lib/kafka/data")
        wait_until_healthy(self.kafka.wait_for_log(STARTED))
        self.kafka.write_and_read("kafka:19092")

    def test_the_defaults_keep_the_data_on_the_volume_under_a_read_only_root(self):
        self.kafka.start(read_only=True).wait_for_log(RUNNING).write_and_read("localhost:9092")
        self.kafka.stop()
        self.kafka.start(read_only=True).wait_for_log(STARTED).shell("ls /var/lib/kafka/data/main-0")
        self.assertNotIn("has data too", self.kafka.log())

    def test_the_log_has_the_time_of_the_zone_in_tz(self):
        log = self.kafka.start(TZ="Asia/Tokyo").wait_for_log(STARTED).log()
        logged = datetime.fromisoformat(re.findall(r"(?m)^\[([-\d :.]+)\]", log)[-1] + "+09:00")
        self.assertAlmostEqual(logged.timestamp(), time.time(), delta=600)
        self.assertFalse((image.root / "usr/share/zoneinfo/localtime").exists())

    def test_it_is_not_healthy_before_its_node_runs(self):
        self.kafka.put("/etc/kafka/docker/configure", "echo configuring; sleep infinity & wait")
        self.kafka.start().wait_for_log("configuring")
        self.assertEqual(health(self.kafka), (1, "not live: the node is starting\n"))

    def test_health_is_readiness_only_for_the_only_voter(self):
        def dynamic(servers, options):
            quorum = {"KAFKA_CONTROLLER_QUORUM_VOTERS": "", "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": servers}
            return node() | quorum | {"CASTELLAN_FORMAT_OPTIONS": options}

        two_voters = "1@kafka:9093:MvDxzVmcRsaTz33bUuRU6A,2@second:9093:07R5amHmR32VDA6jHkGbTA"
        cases = [
            ("ready", {}),
            ("ready", node(roles="controller")),
            ("ready", dynamic("kafka:9093", "--standalone")),
            ("ready", dynamic("kafka:9093,second:9093", "--standalone")),
            ("live", dynamic("kafka:9093", f"--initial-controllers {two_voters}")),
            ("live", dynamic("kafka:9093,localhost:9193", "--no-initial-controllers")),
            ("live", dynamic("other:9093", "--no-initial-controllers")),
            ("live", node(voters=["kafka", "second", "third"])),
            ("live", node(2, "broker", ["other"])),
        ]
        for number, (state, variables) in enumerate(cases):
            with self.subTest(variables):
                try:
                    self.kafka.start(**variables, KAFKA_LOG_DIRS=f"/tmp/{number}").wait_for_log("Formatting")
                    wait_until_healthy(self.kafka, state)
                finally:
                    self.kafka.close()

    def test_health_follows_the_voters_of_an_override(self):
        file, voters = "/etc/kafka/docker/server.properties", "controller.quorum.voters=1@kafka:9093,2@b:9093,3@c:9093"
        for override in (f"--override {voters}", f"--override={voters}"):
            with self.subTest(override):
                format_storage = f"castellan storage format --ignore-formatted -t {CLUSTER_ID} -c {file}"
                try:
                    self.kafka.start("bash", "-c", f"{format_storage}; exec kafka-server-start.sh {file} {override}")
                    wait_until_healthy(self.kafka, "live")
                finally:
                    self.kafka.close()

    def test_a_file_that_cannot_be_written_over_is_followed_unless_it_is_the_images_example(self):
        self.kafka.start(user="123456:123456").wait_for_log(STARTED).stop()
        defaults = (self.kafka.root / "etc/kafka/docker/server.properties").read_text()
        self.kafka.put("/opt/kafka/config/server.properties", defaults + "log.dirs=/var/lib/kafka/data\n")
        self.kafka.start().wait_for_log(STARTED).shell("ls /var/lib/kafka/data/meta.properties")

    def test_a_mistake_ends_it_with_the_reason(self):
        self.assertEqual(self.kafka.start("/etc/kafka/docker/run", "KAFKA_LOG_DIRS=/data").process.wait(60), 1)
        self.assertRegex(self.kafka.log(), "/data.*Permission denied")

    def test_it_serves_when_the_health_file_cannot_be_written(self):
        self.kafka.start(CASTELLAN_HEALTH_FILE="/none/health").wait_for_log(STARTED)
        self.assertRegex(self.kafka.log(), "CASTELLAN_HEALTH_FILE: .*/none/health")

    def test_a_mounted_file_and_an_old_keystore_serve_tls(self):
        authority = secure.Authority(folder)
        self.kafka.put("/etc/kafka/secrets/rc2.p12", authority.issue("kafka").pkcs12("-legacy"))
        self.kafka.put("/etc/kafka/secrets/password", secure.PASSWORD + "\n")
        self.kafka.put("/mnt/shared/config/server.properties", "ssl.keystore.type=PKCS12\nnode.id=5\n")
        self.kafka.put("/trusted", authority.crt)
        self.kafka.put("/client", "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=/trusted\n")
        variables = node() | {"KAFKA_SSL_KEYSTORE_FILENAME": "rc2.p12", "KAFKA_SSL_KEYSTORE_CREDENTIALS": "password"}
        variables["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OUTER:SSL"
        self.kafka.start(**variables).wait_for_log(STARTED).write_and_read("localhost:9092", "--command-config /client")
        self.assertEqual(self.kafka.shell("stat -c %a /opt/kafka/config/server.properties"), "660\n")

    def start_by_script(self, steps, **variables):
        """As Testcontainers: the container waits for a script, which knows the port that it has got."""
        waiting = "echo waiting; while [ ! -f /tmp/start.sh ]; do sleep 0.1; done; /tmp/start.sh"
        self.kafka.start("sh", "-c", waiting, **node(), CLUSTER_ID=CLUSTER_ID, **variables).wait_for_log("waiting")
        self.assertEqual(self.kafka.execute("castellan-health", "live"), (1, "not live: no node has started\n"))
        self.kafka.shell("castellan-health ready --if-started")
        advertised = "export KAFKA_ADVERTISED_LISTENERS=OUTER://localhost:9092,PLAINTEXT://$(hostname -i):19092"
        self.kafka.put("/tmp/start.sh", f"#!/usr/bin/env bash\n{advertised}\n{steps}\n")
        self.kafka.wait_for_log(RUNNING).write_and_read("localhost:9092")

    def test_testcontainers_for_java_rust_and_dotnet(self):
        self.start_by_script("touch /opt/kafka/start.sh && /etc/kafka/docker/run")

    def test_testcontainers_for_node(self):
        self.start_by_script("/etc/confluent/docker/run", **{"KAFKA_WITH-HYPHEN": "1"})
        self.kafka.shell("grep with-hyphen /etc/kafka/kafka.properties")

    def test_testcontainers_for_go_and_python(self):
        self.start_by_script("""cd /etc/confluent/docker; . ./bash-config; sed -i /ZOOKEEPER/d configure; echo > ensure
            echo 'kafka-storage format -g -t $(kafka-storage random-uuid) -c /etc/kafka/kafka.properties' >> configure
            ./configure; ./launch""")

    def test_a_compose_file_of_cp_kafka_keeps_its_volume_and_finds_its_tools(self):
        appended = (
            "kafka-storage format --ignore-formatted -t \\$(kafka-storage random-uuid) -c /etc/kafka/kafka.properties"
        )
        self.kafka.start(
            "sh", "-c", f'cd /etc/confluent/docker; echo "{appended}; echo it ran" >> ensure; ./run', **node()
        )
        self.kafka.wait_for_log("it ran").shell(
            "cub kafka-ready -b kafka:19092 1 30; dub wait kafka 9092 5; dub ensure KAFKA_NODE_ID"
        )
        self.assertIn("but found 1", self.kafka.execute(*"cub kafka-ready -b kafka:19092 2 0".split())[1])
        self.kafka.write_and_read("kafka:19092", tools="/usr/bin/")
        self.kafka.stop()
        self.kafka.start("/etc/confluent/docker/run", **node()).wait_for_log(STARTED)
        self.kafka.shell(
            "ls /var/lib/kafka/data/main-0; /usr/bin/kafka-topics --bootstrap-server kafka:19092 --list | grep main"
        )

    def test_the_entry_point_of_cp_kafka_formats_for_a_dynamic_quorum(self):
        variables = node() | {"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "kafka:9093", "IS_DYNAMIC_QUORUM": "true"}
        del variables["KAFKA_CONTROLLER_QUORUM_VOTERS"]
        self.kafka.start("/etc/confluent/docker/run", **variables).wait_for_log("Formatting")
        wait_until(lambda: self.kafka.execute("castellan-health", "live")[0] == 0, 60, self.kafka.log)

    def test_a_compose_file_of_bitnami_asks_for_its_passwords(self):
        variables = {name.replace("KAFKA_", "KAFKA_CFG_"): value for name, value in node().items()}
        variables["KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP"] = (
            "CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:SASL_PLAINTEXT,OUTER:SASL_PLAINTEXT"
        )
        variables |= {"KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "PLAINTEXT", "KAFKA_CLIENT_USERS": "alice"}
        variables |= {f"KAFKA_CFG_SASL_MECHANISM_{role}_PROTOCOL": "PLAIN" for role in ("CONTROLLER", "INTER_BROKER")}
        variables |= {
            f"KAFKA_{name}": secure.PASSWORD
            for name in ("CLIENT_PASSWORDS", "CONTROLLER_PASSWORD", "INTER_BROKER_PASSWORD")
        }
        self.kafka.start("/entrypoint.sh", "/run.sh", user="1001:0", **variables).wait_for_log(STARTED)
        login = 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism={}\nsasl.jaas.config={} username={} password="{}";'
        self.kafka.put("/client", login.format("SCRAM-SHA-512", secure.SCRAM, "alice", secure.PASSWORD))
        self.kafka.write_and_read("localhost:9092", "--command-config /client", "/opt/bitnami/kafka/bin/")
        self.kafka.put("/client", login.format("PLAIN", secure.PLAIN, "user", "bitnami"))
        listing = "kafka-topics.sh --list --bootstrap-server localhost:9092 --command-config /client"
        self.assertIn("Invalid username or password", self.kafka.execute(*listing.split())[1])
        self.kafka.shell("ls /bitnami/kafka/data/main-0")
        self.assertNotIn(secure.PASSWORD, self.kafka.log())

    def test_it_has_the_library_that_asks_an_oauth_issuer(self):
        url, package = "http://localhost:1/token", "org.apache.kafka.common.security.oauthbearer"
        self.kafka.put(
            "/client",
            f"""security.protocol=SASL_PLAINTEXT
            sasl.mechanism=OAUTHBEARER
            sasl.jaas.config={secure.OAUTH} clientId=a clientSecret=b;
            sasl.login.callback.handler.class={package}.OAuthBearerLoginCallbackHandler
            sasl.login.retry.backoff.max.ms=1
            sasl.oauthbearer.token.endpoint.url={url}""",
        )
        variables = node() | {"KAFKA_LISTENER_NAME_OUTER_SASL_ENABLED_MECHANISMS": "OAUTHBEARER"}
        unsigned = f"{secure.OAUTH} unsecuredLoginStringClaim_sub=a;"
        variables["KAFKA_LISTENER_NAME_OUTER_OAUTHBEARER_SASL_JAAS_CONFIG"] = unsigned
        variables["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] = (
            "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OUTER:SASL_PLAINTEXT"
        )
        self.kafka.start(
            **variables, KAFKA_OPTS=f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={url}"
        ).wait_for_log(STARTED)
        listing = "kafka-topics.sh --list --bootstrap-server localhost:9092 --command-config /client"
        self.assertIn("Failed to connect to localhost port 1", self.kafka.execute(*listing.split())[1])

    def test_a_script_of_ones_own_starts_it_and_kafkas_script_stops_it(self):
        self.start_by_script("""kafka-run-class.sh kafka.docker.KafkaDockerWrapper setup -F /tmp
            sh /opt/kafka/bin/kafka-server-start.sh /tmp/server.properties; echo ended with $?
            /__cacert_entrypoint.sh /opt/kafka/kafka.Kafka start --config /tmp/server.properties -Da=b""")
        self.kafka.shell("kafka-server-stop.sh --node-id=1")
        self.kafka.wait_for_log("ended with 0")
        wait_until_healthy(self.kafka)
        self.assertIn("no JVM here to run 'a.B'", self.kafka.execute("kafka-run-class.sh", "a.B")[1])


class Clusters(unittest.TestCase):
    def test_a_node_is_live_alone_and_ready_with_its_quorum(self):
        names = ["kafka-1", "kafka-2", "kafka-3"]
        network = self.enterContext(containers.Network(image, names))
        first = network["kafka-1"].start(**node(voters=names, host="kafka-1")).wait_for_log("Formatting")
        wait_until(lambda: first.execute("castellan-health", "live") == (0, "live\n"), 60, first.log)
        code, said = first.execute("castellan-health", "ready", "--if-started")
        self.assertEqual(code, 1)
        self.assertIn("the quorum has no leader", said)
        self.assertNotIn(RUNNING, first.log())
        metrics = "wget -O- http://$(tr ' ' : < $CASTELLAN_HEALTH_FILE)/metrics"
        self.assertIn("404 Not Found", first.execute("sh", "-c", metrics)[1])
        for number, name in enumerate(names[1:], 2):
            network[name].start(**node(number, voters=names, host=name))
        for name in names:
            network[name].wait_for_log(STARTED)
            wait_until(lambda name=name: network[name].execute("castellan-health", "ready")[0] == 0, 60, first.log)
        first.write_and_read("kafka-3:19092")
        pause_process(first.first_process())
        self.assertEqual(first.execute("castellan-health", "live"), (1, "not live: no answer within 5 s\n"))

    def test_a_broker_finds_a_controller_whose_name_appears_later(self):
        network = self.enterContext(containers.Network(image, ["kafka", "controller"]))
        broker, controller = network["kafka"], network["controller"]
        broker.put("/etc/hosts", "127.0.0.1 localhost kafka\n")
        broker.start(**node(2, "broker", ["controller"])).wait_for_log("Formatting")
        wait_until_healthy(controller.start(**node(1, "controller", ["controller"])).wait_for_log(STARTED))
        broker.put("/etc/hosts", controller.root / "etc/hosts")
        broker.wait_for_log(STARTED)
        controller.write_and_read("kafka:19092")


if __name__ == "__main__":
    unittest.main()
