# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Work on the volumes of a release of the Helm chart, by the manual: growing them, and the offline tools.

doc/internals/packaging.md says which parts of Kubernetes are real in these tests.
"""

import json
import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.paths import ROOT
from lib.release import Release, start_kubernetes

PODS = ["kafka-0", "kafka-1", "kafka-2"]
api = kubelet = None


def setUpModule():
    global api, kubelet
    api, kubelet = start_kubernetes()


def commands_in(page):
    """Those that the page runs in a pod in maintenance mode."""
    return re.findall(r"kubectl exec kafka-0 -c prepare -- (.*)", (ROOT / "doc/operations" / page).read_text())


class Volumes(Release):
    def test_volumes_grow_and_the_offline_tools_repair_them(self):
        storage_class = {"metadata": {"name": "disks"}, "provisioner": "test.invalid", "allowVolumeExpansion": True}
        api.request("POST", "apis/storage.k8s.io/v1/storageclasses", storage_class)
        self.begin("kafka", persistence={"size": "1.5Gi", "storageClass": "disks"})
        self.bootstrap = f"kafka-0.{self.domain}:9092"
        self.helm("install")
        self.wait_for_rollout()
        self.start_client()
        self.tool("topics", "--create --topic kept")
        self.tool("topics", "--create --topic orders --replica-assignment 0 --config min.insync.replicas=1")
        for topic, value in ("kept", "first"), ("orders", "spoiled"), ("orders", "intact"):
            self.tool("console-producer", f"--topic {topic} <<< {value}")
        self.grow()
        self.repair()

    def refusal(self, **changes):
        done = self.helm("upgrade", check=False, persistence=self.values["persistence"] | changes)
        self.assertNotEqual(done.returncode, 0)
        return done.stderr

    def grow(self):
        """Sends the requests of the kubectl commands that the refusal prints."""
        pods = [kubelet.pods[name] for name in PODS]
        self.assertIn("cannot shrink. Set it to 1536Mi", self.refusal(size="1600M"))
        self.assertIn('storageClass cannot be changed. Set it to "disks"', self.refusal(storageClass=""))
        self.helm("upgrade", "--dry-run=server")  # the same size in another unit
        printed = self.refusal(size="2Gi")
        selector, patch = re.search(r"get pvc -l (\S+) -o name\) -p '(.*)'", printed).groups()
        claims = api.get(f"{self.core}/persistentvolumeclaims?labelSelector={selector}")["items"]
        self.assertEqual(len(claims), 3)
        for claim in claims:
            path = f"{self.core}/persistentvolumeclaims/{claim['metadata']['name']}"
            api.request("PATCH", f"{path}/status", {"status": {"phase": "Bound"}})  # only a bound claim can grow
            api.request("PATCH", path, json.loads(patch))
        sets = "apis/apps/v1/namespaces/kafka/statefulsets"
        name = re.search(r"delete statefulset (\S+) --cascade=orphan", printed)[1]
        api.request("DELETE", f"{sets}/{name}", {"propagationPolicy": "Orphan"})
        self.wait(lambda: not api.get(sets)["items"], "the StatefulSet is gone")
        self.helm("upgrade", persistence={"size": "2Gi", "storageClass": "disks"})
        self.wait_for_rollout()
        self.assertEqual([kubelet.pods[name] for name in PODS], pods, "no pod has restarted")

    def repair(self):
        """Two volumes are lost, and the third has a corrupt batch. Pod 1 shows that the mode formats nothing."""
        cluster_id = self.quorum()[0]
        kubelet.unschedulable |= set(PODS[1:])  # the leader would let them join before it notices the loss
        self.delete_pods(*PODS[1:], volumes=PODS[1:])
        # The hooks would wait 15 s each for the quorum. helm_test.py covers them in a cluster that is down.
        self.helm("upgrade", "--no-hooks", maintenance={"pods": PODS[:2]})
        self.delete_pods("kafka-0")
        kubelet.unschedulable.clear()
        for name in PODS[:2]:
            self.wait_for_log(name, "prepare", "Maintenance mode")
        survivor = kubelet.pods["kafka-0"]
        segment = kubelet.volume_of("kafka", "data-kafka-0") / "log/orders-0/00000000000000000000.log"
        segment.write_bytes(segment.read_bytes().replace(b"spoiled", b"SPOILED"))
        [salvage] = commands_in("kubernetes.md")
        for command in *commands_in("runbooks/lost-quorum.md"), f"{salvage} --yes":
            survivor.shell(command)

        self.helm("upgrade", "--no-hooks", maintenance={"pods": ["kafka-1"]})
        self.wait(lambda: kubelet.pods["kafka-2"].ready, "pod 2 has joined the recovered quorum")
        self.assertFalse(self.is_formatted("kafka-1"))
        self.helm("upgrade", maintenance={"pods": []})
        self.wait_for_rollout()
        self.assertIs(kubelet.pods["kafka-0"], survivor)
        recovered, voters = self.quorum()
        self.assertEqual((recovered, sorted(voters)), (cluster_id, [0, 1, 2]))
        for topic, value in ("kept", "first"), ("orders", "intact"):
            read = self.tool("console-consumer", f"--topic {topic} --partition 0 --offset earliest --max-messages 1")
            self.assertEqual(read, f"{value}\n")
        claim = api.get(f"{self.core}/persistentvolumeclaims/data-kafka-2")
        self.assertEqual(claim["spec"]["resources"]["requests"]["storage"], "2Gi")


if __name__ == "__main__":
    unittest.main()
