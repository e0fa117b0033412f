# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The base of tests that install the Helm chart. Their setUpModule calls start_kubernetes()."""

import base64
import contextlib
import json
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from lib.containers import Image, build, need_containers
from lib.kubelet import Kubelet
from lib.kubernetes import CHART, ControlPlane
from lib.node import wait_until

api = kubelet = None


def start_kubernetes():
    """The control plane and the kubelet, which run until the test module ends."""
    global api, kubelet
    need_containers()
    stack = contextlib.ExitStack()
    unittest.addModuleCleanup(stack.close)
    folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="castellan-image-"))
    image = stack.enter_context(ThreadPoolExecutor()).submit(lambda: Image(build("image", folder), folder))
    api = stack.enter_context(ControlPlane())
    kubelet = stack.enter_context(Kubelet(api, image.result()))
    return api, kubelet


class Release(unittest.TestCase):
    """A release `name` in a namespace of that name, which enforces the restricted Pod Security Standard."""

    maxDiff = None
    tool_options = ""

    def begin(self, name, **values):
        self.name, self.values = name, {"fullnameOverride": name, "minReadySeconds": 0, **values}
        self.core = f"api/v1/namespaces/{name}"
        self.domain = f"{name}-nodes.{name}.svc.cluster.local"
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        api.request("POST", "api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
        api.wait_for(f"{self.core}/serviceaccounts/default")
        self.addCleanup(lambda: self.assertEqual(kubelet.errors, []))
        self.addCleanup(api.helm, "uninstall", name, "-n", name, "--ignore-not-found")

    def helm(self, command, *options, check=True, **changes):
        """The values keep the changes if the command succeeds."""
        file = api.folder / "values.json"
        file.write_text(json.dumps(self.values | changes))
        done = api.helm(command, self.name, CHART, "-n", self.name, "-f", file, "--timeout=120s", *options, check=check)
        self.values |= changes if done.returncode == 0 else {}
        return done

    def wait(self, condition, what):
        def logs():
            own = [pod for pod in kubelet.pods.values() if pod.space == self.name]
            return "\n".join(f"{path}:\n{path.read_text()[-1500:]}" for pod in own for path in pod.folder.glob("*.log"))

        return wait_until(lambda: kubelet.errors or condition(), 120, lambda: f"{what}\n{logs()}", interval=0.2)

    def wait_for_rollout(self):
        def is_done(one):
            status, wanted = one["status"], one["spec"]["replicas"]
            counts = [status.get(key, 0) for key in ("replicas", "updatedReplicas", "readyReplicas")]
            return status.get("observedGeneration") == one["metadata"]["generation"] and counts == [wanted] * 3

        sets = f"apis/apps/v1/namespaces/{self.name}/statefulsets"
        self.wait(lambda: all(map(is_done, api.get(sets)["items"])), "all pods are updated and ready")
        self.assertEqual(kubelet.errors, [])

    def wait_for_log(self, name, container, words):
        self.wait(lambda: name in kubelet.pods and words in kubelet.pods[name].log(container), f"{name} logs: {words}")

    def delete_pods(self, *names, volumes=()):
        old = [kubelet.pods[name] for name in names]
        for name in volumes:
            api.request("DELETE", f"{self.core}/persistentvolumeclaims/data-{name}")
        for pod in old:
            api.request("DELETE", pod.path)
        self.wait(lambda: not any(pod.is_alive() for pod in old), "the pods have stopped")
        for pod in (pod for pod in old if pod.name not in kubelet.unschedulable):
            self.wait(lambda pod=pod: kubelet.pods[pod.name] is not pod, f"{pod.name} is replaced")

    def start_client(self):
        """A pod for the tools, with the security settings of the chart's own."""
        template = api.get(f"apis/apps/v1/namespaces/{self.name}/statefulsets")["items"][0]["spec"]["template"]["spec"]
        container = {key: template["containers"][0][key] for key in ("name", "image", "securityContext")}
        container["command"] = ["bash", "-c", "trap exit TERM; sleep infinity & wait"]
        container["volumeMounts"] = [{"name": "tmp", "mountPath": "/tmp"}]
        spec = {
            "containers": [container],
            "securityContext": template["securityContext"],
            "volumes": [{"name": "tmp", "emptyDir": {}}],
        }
        name = f"{self.name}-client"
        api.request("POST", f"{self.core}/pods", {"metadata": {"name": name}, "spec": spec})
        self.wait(lambda: name in kubelet.pods and kubelet.pods[name].ready, "the client runs")
        self.client = kubelet.pods[name]

    def tool(self, name, arguments, check=True):
        return self.client.shell(
            f"castellan {name} --bootstrap-server {self.bootstrap} {self.tool_options} {arguments}", check
        )

    def quorum(self):
        """The cluster id, and the directory id of each voter."""
        status = dict(line.split(":", 1) for line in self.tool("quorum", "describe --status").splitlines())
        return status["ClusterId"].strip(), {
            one["id"]: one["directoryId"] for one in json.loads(status["CurrentVoters"])
        }

    def assert_doctor_finds_nothing(self, *pods):
        for pod in pods:
            report = json.loads(kubelet.pods[pod].shell("castellan doctor /run/castellan/server.properties --json"))
            # That note says what a release with ACLs shows to Prometheus.
            self.assertEqual([one for one in report["findings"] if one["check"] != "anonymous-scrape"], [])

    def is_formatted(self, pod):
        return (kubelet.volume_of(self.name, f"data-{pod}") / "log/meta.properties").exists()

    def set_secret(self, name, method="PUT", **files):
        data = {key.replace("_", "."): base64.b64encode(text.encode()).decode() for key, text in files.items()}
        path = f"{self.core}/secrets" + (f"/{name}" if method == "PUT" else "")
        api.request(method, path, {"metadata": {"name": name}, "data": data})

    def set_certificate(self, method, subject="/O=Example, Inc./CN=kafka", secret="tls"):
        own = self.authority.issue("node", subject, hosts=f"DNS:*.{self.domain},DNS:localhost")
        self.set_secret(
            secret, method, tls_crt=own.chain, tls_key=own.key.read_text(), ca_crt=self.authority.crt.read_text()
        )
        return own
