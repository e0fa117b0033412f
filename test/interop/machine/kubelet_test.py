# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The Helm chart under a real kubelet and containerd, in a virtual machine. Only with MACHINE=1."""

import json
import re
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import containers, guest_kubernetes, previous_packages
from lib.guest import Guest, need_guest
from lib.paths import ROOT

TIMEOUT_S = 1800
VALUES = "--set fullnameOverride=kafka,resources.requests.cpu=100m,resources.requests.memory=128Mi"
EXPLANATION = "kubectl get pods; kubectl get events | tail -n 30; kubectl logs kafka-0 --all-containers --tail 20"
SERVICE = "kafka:9092"
BROKERS = re.search(r"`(kafka-0\.[^`]+:9092)`", (ROOT / "doc/operations/kubernetes.md").read_text())[1]


class Kubelet(unittest.TestCase):
    def setUp(self):
        need_guest()
        folder = self.enterContext(tempfile.TemporaryDirectory())
        files = {
            "previous.tar": previous_packages.build("image", folder),
            "previous.tgz": previous_packages.build("helm", folder),
            "current.tar": containers.build("image", folder),
            "current.tgz": containers.build("helm", folder),
        }
        self.guest = self.enterContext(Guest(files | guest_kubernetes.files(folder), memory_mib=4096))
        self.shell = self.guest.shell
        guest_kubernetes.start(self.guest)
        self.shell("kubectl label namespace default pod-security.kubernetes.io/enforce=restricted")
        for number in range(3):
            guest_kubernetes.add_volume(self.guest, f"volume-{number}")

    def run_and_explain(self, command):
        self.shell(f"{command} || {{ set +e; {EXPLANATION}; exit 1; }}", 2 * TIMEOUT_S)

    def deploy(self, command, release):
        name = re.search(r"localhost/castellan:\S+", self.shell(f"ctr -n k8s.io images import /mnt/{release}.tar"))[0]
        self.shell(f"ctr -n k8s.io images tag {name} localhost/castellan:{release}")
        one_machine = "" if release == "previous" else ",requireSeparateNodes=false"
        options = f"{VALUES}{one_machine},image.tag={release} --wait --timeout {TIMEOUT_S}s"
        self.run_and_explain(f"helm {command} kafka /mnt/{release}.tgz {options}")

    def in_pod(self, script, pod="kafka-2"):
        return self.shell(f"kubectl exec {pod} -c castellan -- sh -ec '{script}'")

    def write(self, first, last, address=SERVICE):
        options = "--topic main --message-send-max-retries 100"  # A lost pod stays in the ISR until its session ends.
        self.in_pod(f"seq {first} {last} | kafka-console-producer.sh --bootstrap-server {address} {options}")

    def assert_records(self, count):
        options = f"--topic main --partition 0 --offset earliest --max-messages {count} --timeout-ms 300000"
        output = self.in_pod(f"kafka-console-consumer.sh --bootstrap-server {SERVICE} {options}")
        self.assertEqual([int(line) for line in output.splitlines() if line.isdigit()], list(range(1, count + 1)))

    def disconnect(self, pod):
        """Makes the pod unreachable, as the failure of its machine would."""
        link = self.in_pod("cat /sys/class/net/eth0/iflink", pod).strip()
        self.shell(f"ip link set $(ip -o link | sed -n 's/^{link}: \\([^@]*\\)@.*/\\1/p') down")

    def pods(self):
        """Returns the id of each node's pod, and checks that none of their containers has been restarted."""
        pods = json.loads(self.shell("kubectl get pods -l castellan/node -o json"))["items"]
        for pod in pods:
            self.assertEqual([one["restartCount"] for one in pod["status"]["containerStatuses"]], [0])
        return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in pods}

    def test_the_records_survive_an_upgrade_from_the_previous_release_and_a_lost_pod(self):
        self.deploy("install", "previous")
        self.in_pod(f"kafka-topics.sh --bootstrap-server {SERVICE} --create --topic main")
        self.write(1, 100)
        installed, version = self.pods(), self.in_pod("castellan --version")

        self.deploy("upgrade", "current")
        upgraded = self.pods()
        self.assertEqual(len({*installed.values(), *upgraded.values()}), 6)
        self.assertNotEqual(self.in_pod("castellan --version", "kafka-0"), version)
        self.write(101, 200)

        self.disconnect("kafka-0")
        self.write(201, 300, BROKERS)
        self.shell("kubectl delete pod kafka-0 --grace-period 1")
        self.guest.wait_for("sleep 10; kubectl get pod kafka-0 | grep 1/1", EXPLANATION, TIMEOUT_S)
        self.assertNotEqual(self.pods()["kafka-0"], upgraded["kafka-0"])
        self.write(301, 400)
        self.assert_records(400)


if __name__ == "__main__":
    unittest.main()
