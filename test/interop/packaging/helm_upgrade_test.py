# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Changes of a release of the Helm chart, by Helm and by tools that apply its manifests.

doc/internals/packaging.md says which parts of Kubernetes are real in these tests.
"""

import re
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import secure
from lib.release import Release, start_kubernetes

api = kubelet = None


def setUpModule():
    global api, kubelet
    api, kubelet = start_kubernetes()


class Upgrades(Release):
    def retention_after_restart(self, pod):
        self.delete_pods(pod)
        self.wait(lambda: kubelet.pods[pod].ready, f"{pod} is ready again")
        return kubelet.pods[pod].shell("sed -n s/^log.retention.hours=//p /run/castellan/server.properties").strip()

    def test_a_pod_keeps_the_settings_of_its_revision(self):
        self.begin("typo", config={"log.retention.hours": 100})
        self.helm("install")
        self.wait_for_rollout()
        typo = {"log.retention.hours": "7d"}

        refusal = self.helm("upgrade", "--reuse-values", check=False, config=typo)
        self.assertRegex(refusal.stdout + refusal.stderr, r"invalid-setting.*7d.*log\.retention\.hours")

        self.helm("upgrade", "--reuse-values", "--no-hooks", config=typo)
        self.wait_for_log("typo-2", "prepare", "Invalid value 7d")
        self.assertEqual(self.retention_after_restart("typo-0"), "100")
        self.helm("upgrade", "--reuse-values", config={"log.retention.hours": 102})
        self.wait_for_rollout()
        where = f"--bootstrap-server typo-0.{self.domain}:9091 --command-config /etc/castellan/config/client.properties"
        settings = kubelet.pods["typo-0"].shell(f"castellan configs {where} --describe --all --broker 1")
        self.assertIn("log.retention.hours=102", settings)

    def test_the_check_of_the_settings_has_the_variables_of_a_node(self):
        provider = "org.apache.kafka.common.config.provider.EnvVarConfigProvider"
        config = {"config.providers": "env", "config.providers.env.class": provider, "num.partitions": "${env:COUNT}"}
        config |= {"config.providers.dir.param.allowed.paths": "/mnt", "no.such.key": "only a warning"}
        self.begin("env", replicaCount=1, controllers={"dedicated": True, "replicaCount": 1}, config=config)
        self.helm("install", extraEnv=[{"name": "COUNT", "value": "2"}])
        self.wait_for_rollout()
        self.helm("upgrade")
        for changes, reason in [
            ({"extraEnv": []}, "the environment has no variable COUNT"),
            ({"config": {"listener.name.client.ssl.client.auth": "yes"}}, "ssl.client.auth"),
        ]:
            refusal = self.helm("upgrade", check=False, **changes)
            self.assertNotEqual(refusal.returncode, 0, changes)
            self.assertIn(reason, refusal.stdout + refusal.stderr)

    def test_the_subject_of_the_certificate_changes_by_a_rolling_update(self):
        subjects = [r"CN=kafka,O=Example\, Inc.", "CN=@ORDINAL@ (a/b) $1*,O=New"]
        self.begin("subject", replicaCount=2, tls={"secretName": "tls", "nodeSubjects": subjects})
        self.authority = secure.Authority(api.folder, "subject-authority")
        self.set_certificate("POST")
        self.set_certificate("POST", r"/O=New/CN=@ORDINAL@ (a\/b) $1*", secret="next")
        self.helm("install")
        self.wait_for_rollout()
        self.helm("upgrade", tls={"secretName": "next", "nodeSubjects": subjects})
        self.wait_for_rollout()


class Manifests(Release):
    def render(self, **changes):
        return [text for text in self.helm("template", **changes).stdout.split("\n---\n") if "\nkind: " in text]

    def apply(self, manifests):
        """As `kubectl apply --server-side`. Returns the path of each Job."""
        paths = []
        for text in manifests:
            keys = "apiVersion", "kind", "  name"
            version, kind, name = (re.search(rf'(?m)^{key}: "?([^"\n]+)', text)[1] for key in keys)
            group = "api" if version == "v1" else "apis"
            paths.append(f"{group}/{version}/namespaces/{self.name}/{kind.lower()}s/{name}")
            api.request("PATCH", f"{paths[-1]}?fieldManager=kubectl", text)
        return [path for path in paths if "/jobs/" in path]

    def failures(self, jobs):
        def counts():
            statuses = [api.get(job)["status"] for job in jobs]
            return [(status.get("succeeded", 0), status.get("failed", 0)) for status in statuses]

        self.assertTrue(jobs)
        self.wait(lambda: (0, 0) not in counts(), "the Jobs have ended")
        return [job for job, (_, failed) in zip(jobs, counts(), strict=True) if failed]

    def test_manifests_apply_repeatedly_in_the_order_of_argo_cd_with_the_user_ids_of_openshift(self):
        no_ids = dict.fromkeys(["runAsUser", "runAsGroup", "fsGroup"])
        self.begin("gitops", replicaCount=1, tls={"secretName": "tls"}, podSecurityContext=no_ids)
        manifests = self.render()
        self.assertNotRegex("".join(manifests), r"\b(runAsUser|runAsGroup|fsGroup)\b")
        self.assertEqual(self.failures(self.apply(text for text in manifests if "hook: pre-upgrade" in text)), [])

        self.authority = secure.Authority(api.folder, "gitops-authority")
        self.set_certificate("POST")
        self.apply(text for text in manifests if "helm.sh/hook" not in text)
        self.wait_for_rollout()
        self.assertEqual(kubelet.pods["gitops-0"].shell("id -u"), "1000680000\n")

        hooks = [text for text in self.render(config={"num.partitions": "two"}) if "hook: pre-upgrade" in text]
        [failed] = self.failures(self.apply(hooks))
        self.assertIn("check-settings", failed)

        self.apply(self.render(config={}, replicaCount=2))
        self.wait_for_rollout()


if __name__ == "__main__":
    unittest.main()
