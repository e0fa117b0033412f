# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The Helm chart on a real control plane. lib/kubelet.py runs its pods in the image's file system.

doc/internals/packaging.md says which parts of Kubernetes are real in these tests.
"""

import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure
from lib.kubelet import ZONE_LABEL
from lib.kubernetes import CHART, ApiError
from lib.node import pause_process
from lib.paths import ROOT
from lib.release import Release, start_kubernetes

api = kubelet = None


def setUpModule():
    global api, kubelet
    api, kubelet = start_kubernetes()


class CombinedNodes(Release):
    def test_the_life_of_a_cluster_under_load(self):
        self.begin("life", refuseDirectScaleDown=True)
        self.bootstrap = re.search(r"bootstrap\.servers=(\S+)", self.helm("install").stdout)[1]
        self.wait_for_rollout()
        self.start_client()
        self.cluster_id, voters = self.quorum()
        self.assertEqual(sorted(voters), [0, 1, 2])
        self.assertEqual(api.get(f"{self.core}/configmaps/life-cluster")["data"], {"cluster.id": self.cluster_id})
        self.assert_doctor_finds_nothing("life-0", "life-2")
        self.assertIn("in sync", kubelet.pods["life-1"].shell("castellan-health in-sync"))
        self.tool("topics", "--create --topic load --partitions 6")
        self.bootstrap_beside_a_silent_pod()

        with self.load():
            for step in (self.roll, self.grow, self.replace_the_first_volume, self.refuse_to_shrink, self.shrink):
                step()
                self.wait_for_progress()
        self.assert_nothing_is_lost()
        self.roll_back_while_the_cluster_is_down()
        self.reinstall_over_kept_volumes()
        self.assert_nothing_is_lost()
        self.lose_all_volumes()

    def bootstrap_beside_a_silent_pod(self):
        """The pod of a failed machine keeps its name and its place in the Service, and does not respond."""
        self.assertEqual(self.bootstrap.split(","), [f"life-{ordinal}.{self.domain}:9092" for ordinal in range(3)])
        pid = kubelet.pods["life-0"].first_process()
        pause_process(pid)
        try:
            self.assertIn("load", self.tool("topics", "--list").split())
        finally:
            os.kill(pid, signal.SIGCONT)
        self.wait(lambda: self.tool("topics", "--describe --under-replicated-partitions") == "", "all are in sync")
        self.wait_for_rollout()

    @contextlib.contextmanager
    def load(self):
        self.events = api.folder / "produced"
        command = f"castellan verifiable-producer --bootstrap-server {self.bootstrap} --topic load --acks -1"
        command += " --throughput 200 --command-config /tmp/producer.properties"
        (self.client.volumes["tmp"] / "producer.properties").write_text("enable.idempotence=true\nretries=1000000\n")
        with self.events.open("w") as events:
            producer = subprocess.Popen(
                self.client.exec_command(f"echo $$ > /tmp/producer; exec {command}"), stdout=events
            )
        try:
            self.wait_for_progress()
            yield
        finally:
            self.client.shell("kill $(cat /tmp/producer)")
            producer.wait(60)

    def acknowledged(self):
        lines = self.events.read_text().split("\n")[:-1]
        return [json.loads(line) for line in lines if "producer_send_success" in line]

    def wait_for_progress(self):
        before = len(self.acknowledged())
        self.wait(lambda: len(self.acknowledged()) > before + 50, "records are acknowledged")

    def assert_nothing_is_lost(self):
        wanted = {
            f"Partition:{one['partition']}\tOffset:{one['offset']}\t{one['value']}" for one in self.acknowledged()
        }
        count = sum(int(line.split(":")[2]) for line in self.tool("get-offsets", "--topic load").split())
        options = "--formatter-property print.partition=true --formatter-property print.offset=true"
        read = self.tool("console-consumer", f"--topic load --from-beginning --max-messages {count} {options}")
        self.assertEqual(wanted - set(read.splitlines()), set())
        self.assertEqual([line for line in self.events.read_text().splitlines() if "send_error" in line], [])

    def roll(self):
        old = [kubelet.pods[f"life-{ordinal}"] for ordinal in range(3)]
        self.helm("upgrade", config={"log.segment.bytes": 536870912}, balance={"onScale": False})
        self.wait_for_rollout()
        self.assertEqual([pod.name for pod in old if kubelet.pods[pod.name] is pod], [])
        for ordinal in (2, 1):
            self.assertLess(kubelet.pods[f"life-{ordinal}"].first_ready_at, old[ordinal - 1].terminated_at)
        self.assertIn(
            "log.segment.bytes=536870912",
            self.tool("configs", "--describe --all --entity-type brokers --entity-name 0"),
        )
        self.assertEqual(self.tool("topics", "--describe --under-replicated-partitions"), "")

    def replica_counts(self):
        """Of the topic `load`, on each of five brokers."""
        lists = re.findall(r"\tReplicas: (\S+)", self.tool("topics", "--describe --topic load"))
        return [sum(str(broker) in replicas.split(",") for replicas in lists) for broker in range(5)]

    def grow(self):
        first = kubelet.pods["life-0"]
        self.helm("upgrade", replicaCount=5, balance={})
        self.wait_for_rollout()
        self.assertEqual(sorted(self.quorum()[1]), [0, 1, 2, 3, 4])
        self.assertTrue(first.ready, "growing restarts no pod")
        self.assertEqual([count for count in self.replica_counts() if not 3 <= count <= 4], [])
        self.tool("topics", "--create --topic wide --partitions 5")

    def replace_the_first_volume(self):
        before = self.quorum()[1]
        self.delete_pods("life-0", volumes=["life-0"])
        self.wait(lambda: kubelet.pods["life-0"].ready, "pod 0 is ready again")
        self.assertEqual(self.tool("topics", "--describe --under-replicated-partitions"), "")
        cluster_id, after = self.quorum()
        self.assertEqual(cluster_id, self.cluster_id)
        self.assertEqual([node for node in before if after[node] != before[node]], [0])

    def refuse_to_shrink(self):
        refusal = self.helm("upgrade", check=False, replicaCount=3, balance={"onScale": False})
        self.assertNotEqual(refusal.returncode, 0)
        self.assertIn("castellan balance drain --brokers 3,4", refusal.stdout + refusal.stderr)
        self.assertIn("changes nothing else", self.helm("upgrade", check=False, replicaCount=3, config={}).stderr)
        self.assertIn("The name cannot be changed", self.helm("upgrade", check=False, fullnameOverride="").stderr)
        rollback = api.helm("rollback", "life", "2", "-n", "life", check=False)
        self.assertIn("Broker 4 still holds", rollback.stdout + rollback.stderr)
        api.helm("rollback", "life", "3", "-n", "life")  # Helm has left the release pending
        scale = "apis/apps/v1/namespaces/life/statefulsets/life/scale"
        with self.assertRaisesRegex(ApiError, "Scale down with helm upgrade"):
            api.request("PATCH", scale, {"spec": {"replicas": 4}})
        self.assertEqual(api.get(scale)["spec"]["replicas"], 5)

    def shrink(self):
        self.helm("upgrade", replicaCount=3)
        self.wait_for_rollout()
        self.assertEqual(sorted(self.quorum()[1]), [0, 1, 2])
        self.assertEqual(self.replica_counts(), [6, 6, 6, 0, 0])
        brokers = self.client.shell(
            f"castellan cluster list-endpoints --bootstrap-server {self.bootstrap} --include-fenced-brokers"
        )
        self.assertEqual(re.findall(r"life-(\d)\.", brokers), ["0", "1", "2"])

    def roll_back_while_the_cluster_is_down(self):
        """To the revision that has scaled down. The rollback removes no pod, so it needs no cluster."""
        pods = [f"life-{ordinal}" for ordinal in range(3)]
        kubelet.unschedulable |= set(pods)
        self.delete_pods(*pods)
        revision = json.loads(api.helm("history", "life", "-n", "life", "-o", "json").stdout)[-1]["revision"]
        api.helm("rollback", "life", revision, "-n", "life", "--timeout=120s")
        kubelet.unschedulable.clear()
        self.wait(lambda: all(kubelet.pods[pod].is_alive() and kubelet.pods[pod].ready for pod in pods), "they return")

    def reinstall_over_kept_volumes(self):
        """At its worst: pod 0 has lost its volume, the others are down, and then the record is deleted too."""
        old = [kubelet.pods[f"life-{ordinal}"] for ordinal in range(3)]
        api.helm("uninstall", "life", "-n", "life")
        self.wait(lambda: not any(pod.is_alive() for pod in old), "the pods have stopped")
        api.request("DELETE", f"{self.core}/persistentvolumeclaims/data-life-0")
        kubelet.unschedulable |= {"life-1", "life-2"}
        self.helm("install")
        self.wait_for_log("life-0", "prepare", f"records that the cluster {self.cluster_id} exists")
        api.request("DELETE", f"{self.core}/configmaps/life-cluster")
        self.wait_for_log("life-0", "prepare", f"life-1.{self.domain} has not confirmed")
        self.assertFalse(self.is_formatted("life-0"))
        kubelet.unschedulable.clear()
        self.wait_for_rollout()
        self.assertEqual(self.quorum()[0], self.cluster_id)
        self.assertEqual(api.get(f"{self.core}/configmaps/life-cluster")["data"], {"cluster.id": self.cluster_id})

    def lose_all_volumes(self):
        pods = [f"life-{ordinal}" for ordinal in range(3)]
        kubelet.unschedulable |= set(pods)
        self.delete_pods(*pods, volumes=pods)
        kubelet.unschedulable.clear()
        self.wait(lambda: all(kubelet.pods[pod].is_alive() for pod in pods), "the pods are replaced")
        for pod in pods:
            self.wait_for_log(pod, "prepare", "The volume is empty")
        self.wait_for_log("life-0", "prepare", "kubectl delete configmap life-cluster")
        self.assertEqual([pod for pod in pods if self.is_formatted(pod)], [])
        api.request("DELETE", f"{self.core}/configmaps/life-cluster")
        self.wait(lambda: all(kubelet.pods[pod].ready for pod in pods), "a new cluster has formed")
        self.assertNotEqual(self.quorum()[0], self.cluster_id)


class SecuredNodes(Release):
    tool_options = "--command-config /tmp/client.properties"

    def log_in_as(self, user, password):
        settings = {
            "security.protocol": "SASL_SSL" if "tls" in self.values else "SASL_PLAINTEXT",
            "sasl.mechanism": "SCRAM-SHA-512",
            "sasl.jaas.config": f'{secure.SCRAM} username="{user}" password="{password}";',
            "ssl.truststore.location": "/tmp/authority.crt",
        }
        (self.client.volumes["tmp"] / "client.properties").write_text(
            "".join(f"{key}={value}\n" for key, value in settings.items())
        )
        return "Authentication failed" not in self.tool("topics", "--list", check=False)

    def presented_certificate(self, pod):
        with socket.create_connection((kubelet.pods[pod].address, 9092), 10) as connection:
            with secure.context(self.authority).wrap_socket(connection, server_hostname="localhost") as secured:
                return secured.getpeercert(binary_form=True)

    def define_monitoring_resources(self):
        """Without the operator's schemas, so the API server accepts any content."""
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        for kind in ("PodMonitor", "PrometheusRule"):
            spec = {
                "group": "monitoring.coreos.com",
                "scope": "Namespaced",
                "names": {"kind": kind, "plural": f"{kind.lower()}s"},
            }
            spec["versions"] = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
            definition = {"metadata": {"name": f"{kind.lower()}s.monitoring.coreos.com"}, "spec": spec}
            api.request("POST", "apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
            api.wait_for(f"apis/monitoring.coreos.com/v1/{kind.lower()}s")

    def test_dedicated_controllers_with_tls_sasl_racks_and_load_balancers(self):
        self.begin(
            "safe",
            replicaCount=2,
            controllers={"dedicated": True},
            tls={"secretName": "tls"},
            sasl={"usersSecretName": "users"},
            authorization={"enabled": True, "superUsers": ["User:admin"]},
            rack={"nodeLabel": ZONE_LABEL},
            external={"type": "LoadBalancer"},
            monitoring={"podMonitor": {"enabled": True}, "prometheusRule": {"enabled": True}},
        )
        self.bootstrap = f"safe-broker-0.{self.domain}:9092"
        self.authority = secure.Authority(api.folder, "cluster-authority")
        self.set_certificate("POST")
        self.set_secret("users", "POST", admin="first", guest="guest\n")
        self.define_monitoring_resources()
        self.helm("install")
        self.wait_for_log("safe-broker-0", "prepare", "has no load balancer address yet")
        for ordinal in range(2):
            status = {"loadBalancer": {"ingress": [{"hostname": f"kafka-{ordinal}.invalid"}]}}
            api.request("PATCH", f"{self.core}/services/safe-broker-{ordinal}-external/status", {"status": status})
        self.wait_for_rollout()
        self.start_client()
        (self.client.volumes["tmp"] / "authority.crt").write_text(self.authority.crt.read_text())

        self.wait(lambda: self.log_in_as("guest", "guest"), "the users are set")
        self.assertIn("Authorization failed", self.tool("topics", "--create --topic denied", check=False))
        self.assertTrue(self.log_in_as("admin", "first"))
        self.assertEqual(sorted(self.quorum()[1]), [0, 1, 2])
        settings = self.tool("configs", "--describe --all --entity-type brokers --entity-name 1001")
        self.assertIn("broker.rack=b ", settings)
        self.assertIn("EXTERNAL://kafka-1.invalid:9094", settings)
        self.assert_doctor_finds_nothing("safe-controller-1")
        self.check_that_a_client_certificate_is_no_node()
        self.check_rotation()
        self.check_monitoring()

        refused = self.helm("upgrade", check=False, controllers={"dedicated": True, "replicaCount": 1})
        self.assertIn("has 3 voters and needs 2 of them", refused.stdout + refused.stderr)
        self.assertIn(
            "controllers.dedicated cannot be changed", self.helm("upgrade", check=False, controllers={}).stderr
        )

    def check_that_a_client_certificate_is_no_node(self):
        (self.client.volumes["tmp"] / "client.pem").write_text(self.authority.issue("client").pem.read_text())
        settings = (
            "security.protocol=SSL ssl.keystore.location=/tmp/client.pem ssl.truststore.location=/tmp/authority.crt"
        )
        script = f"""printf '%s\\n' {settings} default.api.timeout.ms=500 > /tmp/intruder.properties
            castellan topics --bootstrap-server safe-broker-0.{self.domain}:9091 \\
                --command-config /tmp/intruder.properties --list || echo refused"""
        self.assertIn("refused", self.client.shell(script))
        self.wait_for_log("safe-broker-0", "castellan", "CN=client")

    def check_rotation(self):
        broker = kubelet.pods["safe-broker-0"]
        renewed = self.set_certificate("PUT")
        self.set_secret("users", admin="second")
        self.wait(lambda: self.presented_certificate(broker.name) == renewed.der, "the new certificate is in use")
        self.wait(lambda: not self.log_in_as("guest", "guest"), "the deleted user is refused")
        self.assertFalse(self.log_in_as("admin", "first"))
        self.assertTrue(self.log_in_as("admin", "second"))
        self.assertTrue(broker.ready and broker is kubelet.pods[broker.name], "the pod has not restarted")

    def check_monitoring(self):
        resources = "apis/monitoring.coreos.com/v1/namespaces/safe"
        groups = api.get(f"{resources}/prometheusrules/safe")["spec"]["groups"]
        alerts = re.findall(r"- alert: (\w+)", (ROOT / "packaging/monitoring/alerts.yml").read_text())
        self.assertEqual([rule["alert"] for group in groups for rule in group["rules"] if "alert" in rule], alerts)
        monitor = api.get(f"{resources}/podmonitors/safe")["spec"]
        [endpoint] = monitor["podMetricsEndpoints"]
        selector = ",".join(f"{key}%3D{value}" for key, value in monitor["selector"]["matchLabels"].items())
        pods = api.get(f"{self.core}/pods?labelSelector={selector}")["items"]
        self.assertEqual(len(pods), 5)
        for pod in pods:
            [port] = [
                port["containerPort"]
                for port in pod["spec"]["containers"][0]["ports"]
                if port["name"] == endpoint["port"]
            ]
            self.assertIn(
                "castellan_uptime_seconds", kubelet.pods[pod["metadata"]["name"]].http_get(port, endpoint["path"])[1]
            )
        budget = "apis/policy/v1/namespaces/safe/poddisruptionbudgets/safe-controller"
        self.wait(lambda: api.get(budget)["status"]["disruptionsAllowed"] == 1, "one controller may be evicted")

    def test_sasl_without_tls_and_node_ports(self):
        cluster_id = "castellanTestCluster01"
        sasl = {"usersSecretName": "users", "nodeSecretName": "node"}
        self.begin("plain", replicaCount=2, clusterId=cluster_id, sasl=sasl, external={"type": "NodePort"})
        self.bootstrap = "plain.plain.svc.cluster.local:9092"
        self.set_secret("users", "POST", admin="secret")
        self.set_secret("node", "POST", password="between-nodes")
        self.helm("install")
        self.wait_for_rollout()
        self.start_client()
        self.wait(lambda: self.log_in_as("admin", "secret"), "the user is set")
        self.assertEqual(self.quorum()[0], cluster_id)
        port = api.get(f"{self.core}/services/plain-1-external")["spec"]["ports"][0]["nodePort"]
        self.assertIn(
            f"EXTERNAL://192.0.2.1:{port}",
            self.tool("configs", "--describe --all --entity-type brokers --entity-name 1"),
        )
        for count in 2, 3:
            upgrade = f"upgrade plain {CHART} -n plain --reuse-values --dry-run=server --set replicaCount={count}"
            self.assertEqual("keeps its min.insync.replicas" in api.helm(*upgrade.split()).stdout, count == 3)


if __name__ == "__main__":
    unittest.main()
