# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan doctor` names the cause in broken set-ups of one node. An address in a docstring is the public report
that the set-up reproduces."""

import fcntl
import re
import shutil
import socket
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure
from lib.doctor import OTHER_CLUSTER_ID, DoctorCase, doctor, format_node
from lib.node import CLUSTER_ID
from lib.privileges import Privilege, in_own_network, need, without_privileges
from lib.quorum import Broker

AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"


def replace_in(node, key, old, new):
    node.properties[key] = node.properties[key].replace(old, new, 1)


class Settings(DoctorCase):
    def test_a_missing_file(self):
        self.assert_finds([self.folder() / "absent"], "error config-file", "absent")

    def test_a_misspelled_key(self):
        """https://github.com/bitnami/bitnami-docker-kafka/issues/57"""
        node = self.node({"advertised.listeneres": "PLAINTEXT://localhost:9092"})
        self.assert_finds(node, "warning unknown-key", "advertised.listeneres", "Did you mean advertised.listeners?")

    def test_a_topic_setting_in_the_file(self):
        self.assert_finds(self.node({"retention.ms": "1000"}), "warning unknown-key", "topic setting")

    def test_every_invalid_value_is_reported(self):
        node = self.node({"log.retention.hours": "168 # a week", "num.partitions": "0"})
        findings = self.assert_finds(node, "error invalid-setting", "log.retention.hours", "Move the comment")
        self.assertIn("num.partitions", findings[1]["problem"])

    def test_log_dir_is_overridden_by_log_dirs(self):
        """https://github.com/kubernetes-retired/contrib/pull/2951"""
        self.assert_finds(self.node({"log.dir": "/var/lib/kafka"}), "warning shadowed-setting", "/var/lib/kafka")

    def test_a_listener_prefix_in_upper_case(self):
        node = self.node({"listener.name.PLAINTEXT.max.connections": "10"})
        self.assert_finds(node, "warning shadowed-setting", "lower case")

    def test_a_heartbeat_interval_near_the_session_timeout(self):
        node = self.node({"broker.heartbeat.interval.ms": "8000"})
        self.assert_finds(node, "warning doubtful-setting", "broker.session.timeout.ms")

    def test_a_secret_file_that_is_missing(self):
        provider = "org.apache.kafka.common.config.provider.FileConfigProvider"
        node = self.node({"config.providers": "file", "config.providers.file.class": provider})
        node.properties["ssl.key.password"] = f"${{file:{node.folder}/secrets:key}}"
        self.assert_finds(node, "error config-provider", f"{node.folder}/secrets")

    def test_one_broker_with_the_default_replication_of_offsets(self):
        """https://github.com/xtdb/xtdb/pull/5632"""
        node = self.node({"offsets.topic.replication.factor": None})
        self.assert_finds(node, "warning replication-factor", "offsets.topic.replication.factor=1", "Consumer groups")


class Listeners(DoctorCase):
    def test_the_wildcard_address_is_advertised(self):
        """https://github.com/strimzi/strimzi-kafka-operator/issues/10458"""
        node = self.node({"advertised.listeners": None})
        replace_in(node, "listeners", "127.0.0.1", "0.0.0.0")
        self.assert_finds(node, "error listener", "0.0.0.0", "set advertised.listeners")

    def test_the_inter_broker_listener_does_not_exist(self):
        """https://github.com/bitnami/containers/issues/32285"""
        node = self.node()
        for key in ("listeners", "advertised.listeners"):
            replace_in(node, key, "PLAINTEXT", "SASL_SSL")
        node.properties["listener.security.protocol.map"] += ",SASL_SSL:SASL_SSL"
        self.assert_finds(node, "error listener", "Set inter.broker.listener.name", "SASL_SSL")

    def test_the_protocol_map_lacks_the_controller(self):
        """https://github.com/bitnami/containers/issues/70995"""
        node = self.node({"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT"})
        self.assert_finds(node, "error listener", "No security protocol defined for listener CONTROLLER")

    def test_a_service_variable_of_kubernetes_became_the_port(self):
        """https://github.com/wurstmeister/kafka-docker/issues/265"""
        node = self.node({"listeners": "PLAINTEXT://:tcp://127.0.0.1:9092"})
        self.assert_finds(node, "error listener", "PLAINTEXT://:tcp://")

    def test_another_process_has_the_port(self):
        node = self.node()
        with socket.create_server(("127.0.0.1", node.port)):
            self.assert_finds(node, "error port-in-use", node.port)

    def test_a_listener_on_an_address_of_another_machine(self):
        node = self.node()
        replace_in(node, "listeners", "127.0.0.1", "192.0.2.77")  # only bound, never contacted
        self.assert_finds(node, "error cannot-bind", "192.0.2.77", "advertised.listeners")

    def test_a_listener_whose_name_does_not_resolve(self):
        for key in ("listeners", "advertised.listeners"):
            node = self.node()
            replace_in(node, key, "127.0.0.1", "kafka.invalid")
            self.assert_finds(node, "error unresolved-name", "kafka.invalid")
            self.assert_sound(node, "--offline")

    def test_a_loopback_listener_advertises_another_address(self):
        node = self.node()
        replace_in(node, "advertised.listeners", "127.0.0.1", "192.0.2.77")  # a stopped node's is not contacted
        self.assert_finds(node, "warning advertised-address", "listens only on 127.0.0.1")

    def test_a_loopback_address_is_advertised_to_other_machines(self):
        isolated = in_own_network()
        node = self.node()
        node.properties["controller.quorum.bootstrap.servers"] += ",192.0.2.77:9093"
        self.assert_finds(node, "error advertised-address", "loopback", also=["peer-unreachable"], prefix=isolated)

    def test_the_advertised_port_is_not_the_bound_one(self):
        node, other = self.node(), self.node()
        replace_in(node, "advertised.listeners", str(node.port), str(other.port))
        self.assert_finds(node, "warning advertised-address", node.port, other.port)


class Directories(DoctorCase):
    def with_second_directory(self):
        node = self.node()
        second = node.folder / "second"
        node.properties["log.dirs"] += f",{second}"
        return node, second

    def in_small_file_system(self, node, options):
        """The words that run a command with the node's directory on a tmpfs."""
        script = 'cp -a "$0" "$0.copy" && mount -t tmpfs -o "$1" none "$0" && cp -a "$0.copy/." "$0"'
        need(Privilege.MOUNT_NAMESPACE)
        return ["unshare", "--mount", "sh", "-c", f'{script} && shift && exec "$@"', node.data, options]

    def test_not_formatted(self):
        """https://github.com/kafka-dev/kafka/issues/107"""
        node = self.node(formatted=False)
        self.assert_finds(node, "error not-formatted", node.data, "kafka-storage.sh format")
        self.assertFalse(node.data.exists())

    def test_an_added_disk_is_not_formatted(self):
        node, second = self.with_second_directory()
        second.mkdir()
        self.assert_finds(node, "error not-formatted", second, f"--cluster-id {CLUSTER_ID} --ignore-formatted")

    def test_the_node_id_has_changed(self):
        """https://github.com/getsentry/snuba/issues/6562"""
        node = self.node({"node.id": "1001"})
        self.assert_finds(node, "error node-id", "belongs to node 1, but node.id is 1001")

    def test_a_disk_of_another_cluster(self):
        node, other = self.node(), self.node(formatted=False)
        format_node(other, "--standalone", cluster_id=OTHER_CLUSTER_ID)
        node.properties["log.dirs"] += f",{other.data}"
        self.assert_finds(node, "error cluster-id", CLUSTER_ID, OTHER_CLUSTER_ID)

    def test_a_copied_directory(self):
        node, second = self.with_second_directory()
        shutil.copytree(node.data, second)
        self.assert_finds(node, "error directory-id", "same directory.id")

    def test_a_voter_without_its_directory_id(self):
        node = self.node()
        (node.data / "meta.properties").write_text(f"version=1\nnode.id=1\ncluster.id={CLUSTER_ID}\n")
        self.assert_finds(node, "error directory-id", "no valid directory.id")

    def test_a_file_in_place_of_a_directory(self):
        node, second = self.with_second_directory()
        second.touch()
        self.assert_finds(node, "error not-a-directory", second)

    def test_an_empty_meta_properties(self):
        node = self.node()
        (node.data / "meta.properties").write_text("")
        self.assert_finds(node, "error meta-properties", "Do not format")

    def test_data_without_meta_properties(self):
        node = self.node()
        node.start().stop()
        lines = (node.data / "meta.properties").read_text().splitlines()
        (node.data / "meta.properties").unlink()
        identity = next(line for line in lines if line.startswith("directory.id"))
        self.assert_finds(node, "error meta-properties", "Do not format", identity)

    def test_a_corrupt_metadata_log(self):
        node = self.node()
        node.start().stop()
        with open(node.data / "__cluster_metadata-0/00000000000000000000.log", "r+b") as segment:
            segment.seek(70)
            segment.write(b"corrupt")
        self.assert_finds(node, "error corrupt-metadata", "00000000000000000000.log", "position 0")

    def test_the_volume_is_mounted_one_level_too_deep(self):
        """https://github.com/tchiotludo/akhq/issues/256"""
        node = self.node()
        shutil.copytree(self.node().data, node.data / "data")
        self.assert_finds(node, "warning nested-directory", node.data / "data")

    def test_lost_and_found_would_stop_apache_kafka(self):
        """https://github.com/strimzi/strimzi-kafka-operator/issues/1307"""
        node = self.node()
        (node.data / "lost+found").mkdir()
        self.assert_finds(node, "note foreign-folder", "lost+found")

    def test_another_process_has_the_lock(self):
        """https://github.com/bitnami/charts/issues/16044"""
        node = self.node()
        with open(node.data / ".lock", "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)  # the kind of lock that Java takes
            self.assert_finds(node, "error directory-locked", node.data)

    def test_the_directory_belongs_to_another_user(self):
        node = self.node()
        node.data.chmod(0o555)
        self.addCleanup(node.data.chmod, 0o755)
        self.assert_finds(node, "error permissions", node.data, "chown", prefix=without_privileges())

    def test_a_full_disk(self):
        node = self.node()
        self.assert_finds(node, "error disk-space", "MiB free", prefix=self.in_small_file_system(node, "size=8m"))

    def test_a_disk_without_inodes(self):
        node = self.node()
        prefix = self.in_small_file_system(node, "size=1g,nr_inodes=50")
        self.assert_finds(node, "error disk-space", "inodes", prefix=prefix)

    def test_a_low_file_limit(self):
        self.assert_finds(self.node(), "warning file-limit", "1024", prefix=["prlimit", "--nofile=1024:1024"])

    def test_the_file_limit_of_a_running_node_counts(self):
        low = ["prlimit", "--nofile=1024:1024"]
        node = self.node().start(prefix=low)
        self.assert_finds(node, "warning file-limit", f"process {node.process.pid} is 1024")
        self.assertEqual(self.findings(node.restart(), prefix=low), [])


class Security(DoctorCase):
    def setUp(self):
        self.authority = secure.Authority(self.folder())

    def with_tls(self, own, trusted=None):
        settings = {"listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT"}
        return self.node(settings | secure.stores(own, trusted or self.authority))

    def valid_for(self, days):
        own = self.authority.issue("node")
        signer = ["-CA", self.authority.crt, "-CAkey", self.authority.key]
        request = secure.run(
            "openssl", "x509", "-x509toreq", "-in", own.crt, "-key", own.key, "-copy_extensions", "copy"
        )
        period = ["-days", days]
        # OpenSSL 3.4 has added these options, and refuses a negative number of days.
        if days < 0 and tuple(map(int, secure.run("openssl", "version").split()[1].split(b".")[:2])) >= (3, 4):
            period = ["-not_before", "20200101000000Z", "-not_after", "20200102000000Z"]
        certificate = secure.run("openssl", "x509", "-req", *signer, "-copy_extensions", "copy", *period, given=request)
        own.pem.write_text(own.key.read_text() + certificate.decode())
        return own

    def test_a_certificate_expires_soon(self):
        self.assert_finds(self.with_tls(self.valid_for(3)), "warning certificate-expiry", "CN=node", "node.pem")

    def test_a_certificate_has_expired(self):
        self.assert_finds(self.with_tls(self.valid_for(-1)), "error certificate-expiry", "expired", also=["tls"])

    def test_the_certificate_lacks_the_advertised_name(self):
        """https://github.com/bitnami/charts/issues/35056"""
        node = self.with_tls(self.authority.issue("node", hosts="DNS:kafka.invalid"))
        self.assert_finds(node, "error certificate-name", "advertises 127.0.0.1", "DNS:kafka.invalid")

    def test_a_rule_gives_other_principals_than_under_apache_kafka(self):
        node = self.with_tls(self.authority.issue("node"))
        node.properties |= {"ssl.client.auth": "required", "ssl.principal.mapping.rules": "RULE:CN=(.*?)/$1/"}
        self.assert_finds(node, "warning principal-rules", "^(?:CN=(.*?))$")
        node.properties["ssl.principal.mapping.rules"] = "RULE:^(?:CN=(.*?))$/$1/"
        self.assert_sound(node)

    def test_the_chain_lacks_its_intermediate_certificate(self):
        own = secure.Authority(self.folder(), "middle", self.authority).issue("node")
        self.assert_sound(self.with_tls(own))
        own.pem.write_text(own.key.read_text() + own.crt.read_text())
        self.assert_finds(self.with_tls(own), "error tls", "issuer CN=middle is in neither store", "intermediate CA")

    def test_the_truststore_has_another_authority(self):
        node = self.with_tls(self.authority.issue("node"), secure.Authority(self.folder(), "other"))
        self.assert_finds(node, "error tls", "refuse each other")

    def test_a_wrong_keystore_password_is_not_shown(self):
        own = self.authority.issue("node")
        node = self.with_tls(own)
        node.properties.update({"ssl.keystore.location": own.pkcs12(), "ssl.keystore.password": "hunter2"})
        self.assertNotIn("hunter2", str(self.assert_finds(node, "error tls", "password")))

    def test_sasl_without_a_jaas_configuration(self):
        node = self.node()
        secure.listen(node, CLIENTS=("SASL_PLAINTEXT", {"sasl.enabled.mechanisms": "PLAIN"}))
        self.assert_finds(node, "error sasl", "CLIENTS", "jaas")

    def test_the_controllers_log_in_with_a_mechanism_that_is_not_enabled(self):
        node = self.node({"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"})
        node.properties["sasl.enabled.mechanisms"] = "PLAIN"
        node.properties["listener.name.controller.plain.sasl.jaas.config"] = f'{secure.PLAIN} user_a="b";'
        self.assert_finds(node, "error sasl", "sasl.mechanism.controller.protocol is GSSAPI")

    def test_the_authorizer_denies_the_node_itself(self):
        node = self.node({"authorizer.class.name": AUTHORIZER, "super.users": "User:admin"})
        self.assert_finds(node, "error authorization", "Add User:ANONYMOUS to super.users")


class QuorumSettings(DoctorCase):
    def test_a_broker_has_the_id_of_a_voter(self):
        """https://github.com/bitnami/charts/issues/20496"""
        broker = self.enterContext(Broker("castellan", 0))
        broker.properties["controller.quorum.voters"] = f"0@127.0.0.1:{broker.controller_port}"
        self.assert_finds(broker, "error node-id", "must not be included in the set of voters")

    def test_all_voters_have_the_same_address(self):
        """https://github.com/bitnami/charts/issues/14100"""
        node = self.node(formatted=False)
        address = f"127.0.0.1:{node.controller_port}"
        node.properties["controller.quorum.voters"] = f"0@{address},1@{address},2@{address}"
        format_node(node)
        self.assert_finds(node, "error quorum-settings", "both node 0 and node 1")

    def test_the_voter_has_the_port_of_the_broker(self):
        node = self.node(formatted=False)
        node.properties["controller.quorum.voters"] = f"1@127.0.0.1:{node.port}"
        format_node(node)
        self.assert_finds(node, "error quorum-settings", node.port, node.controller_port)

    def test_static_voters_on_a_dynamic_quorum(self):
        node = self.node()
        node.properties["controller.quorum.voters"] = f"1@127.0.0.1:{node.controller_port}"
        self.assert_finds(node, "warning static-voters", "dynamic quorum")

    def test_a_static_quorum_has_lost_its_voters_in_an_upgrade(self):
        """https://github.com/bitnami/charts/issues/32637"""
        node = self.node(formatted=False)
        node.properties["controller.quorum.voters"] = f"1@127.0.0.1:{node.controller_port}"
        format_node(node)
        node.start().stop()
        del node.properties["controller.quorum.voters"]
        self.assert_finds(node, "error static-voters", "static quorum", "kraft.version=1")

    def test_the_only_controller_has_no_initial_voters(self):
        node = self.node(formatted=False)
        format_node(node, "--no-initial-controllers")
        self.assert_finds(node, "error no-voters", "--standalone")

    def test_a_controller_whose_name_does_not_resolve(self):
        """https://github.com/bitnami/charts/issues/25456"""
        node = self.node()
        node.properties["controller.quorum.bootstrap.servers"] += ",kafka-controller-1.invalid:9093"
        self.assert_finds(node, "error unresolved-name", "kafka-controller-1.invalid")


class Migration(DoctorCase):
    def test_zookeeper(self):
        node = self.node({"process.roles": None, "zookeeper.connect": "zookeeper.invalid:2181"})
        self.assert_finds(node, "error zookeeper", "KRaft")

    def test_every_obstacle_is_listed(self):
        plugins = {
            "authorizer.class.name": "com.example.Authorizer",
            "create.topic.policy.class.name": "com.example.Policy",
            "principal.builder.class": "com.example.Principals",
            "listener.name.plaintext.plain.sasl.server.callback.handler.class": "com.example.Ldap",
            "sasl.jaas.config": 'com.example.OwnLoginModule required password="hunter2";',
        }
        others = {"remote.log.storage.system.enable": "true", "metric.reporters": "com.example.R", "num.io.threads": 64}
        findings = self.findings(self.node(plugins | others))
        checks = sorted(finding["check"] for finding in findings)
        self.assertEqual(checks, ["ignored-plugin", "ignored-setting", *["java-plugin"] * 5, "tiered-storage"])
        for key in plugins | others:
            self.assertIn(key, str(findings))
        self.assertNotIn("hunter2", str(findings))


class CommandLine(DoctorCase):
    def test_text_output_and_exit_codes(self):
        file = self.node().write_properties()
        for arguments, code, text in [
            ([file], 0, "No problems found.\n"),
            (["--override", "node.id=2", "--config", file], 1, "error [node-id]: "),
            (["--override", "colour=blue", file], 2, "\n  fix: Remove the key\n\nErrors: 0. Warnings: 1. Notes: 0.\n"),
            (["--help"], 0, "--bootstrap-server"),
        ]:
            done = doctor(*arguments)
            self.assertEqual(done.returncode, code, done)
            self.assertIn(text, done.stdout)

    def test_wrong_usage(self):
        file = self.node().write_properties()
        for arguments in (["--colour"], [file, "--timeout-ms", "0"], ["--bootstrap-server", "no-port"]):
            done = doctor(*arguments)
            self.assertEqual((done.returncode, done.stdout), (3, ""), done)
            self.assertIn("error", done.stderr)

    def test_nothing_on_disk_changes(self):
        node = self.node()

        def state():
            return {path: (path.stat().st_mtime_ns, path.stat().st_size) for path in node.folder.rglob("*")}

        for _ in ("never started", "stopped"):
            file = node.write_properties()
            before = state()
            self.assertEqual(doctor(file).returncode, 0)
            self.assertEqual(state(), before)
            node.start().stop()

    def test_the_manual_lists_every_check(self):
        root = Path(__file__).resolve().parents[3]
        sources = "".join(path.read_text() for path in (root / "src/tools/doctor").glob("*.cc"))
        checks = set(re.findall(r'(?:error|warning|note)(?:\(|,)\s*"([a-z-]+)",', sources))
        self.assertGreater(len(checks), 30)
        page = (root / "doc/reference/tools/doctor.md").read_text()
        self.assertEqual([check for check in checks if f"`{check}`" not in page], [])


if __name__ == "__main__":
    unittest.main()
