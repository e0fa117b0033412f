# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Stands in for the scheduler, the kubelet, the volume provisioner and the cluster's DNS. Needs root."""

import contextlib
import http.client
import http.server
import itertools
import ssl
import threading
import traceback

from lib.kubernetes import ADDRESS
from lib.pods import INTERVAL, Pod

ZONES = ["a", "b", "c"]
ZONE_LABEL = "topology.kubernetes.io/zone"
HOSTS_SIZE = 16384


class Kubelet(contextlib.ExitStack):
    def __init__(self, api, image):
        super().__init__()
        self.api, self.image, self.folder = api, image, api.folder / "kubelet"
        self.folder.mkdir()
        self.pods = {}  # the newest of each name
        self.unschedulable = set()  # names of pods that stay pending
        self.errors = []  # its own, and containers that crashed
        self.closing, self.numbers = False, itertools.count(10)
        self.hosts = self.folder / "hosts"
        self.hosts.write_text("\n" * HOSTS_SIZE)
        (image.root / "etc/hosts").touch()
        for zone in ZONES:
            status = {
                "addresses": [{"type": "InternalIP", "address": ADDRESS}],
                "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}},
            }
            api.request(
                "POST",
                "api/v1/nodes",
                {"metadata": {"name": f"node-{zone}", "labels": {ZONE_LABEL: zone}}, "status": status},
            )
        self.serve_logs()
        self.done = threading.Event()
        self.thread = threading.Thread(target=self.follow_pods, daemon=True)
        self.thread.start()
        self.callback(self.stop)

    def stop(self):
        self.closing = True
        self.done.set()
        self.thread.join()
        for pod in self.pods.values():
            pod.stopping.set()
        for pod in self.pods.values():
            pod.join()

    def volume_of(self, space, claim):
        return (
            self.folder / self.api.get(f"api/v1/namespaces/{space}/persistentvolumeclaims/{claim}")["metadata"]["uid"]
        )

    def follow_pods(self):
        while not self.done.wait(INTERVAL):
            try:
                self.reconcile(self.api.get("api/v1/pods")["items"])
            except Exception:
                self.errors.append(traceback.format_exc())

    def reconcile(self, pods):
        wanted = {pod["metadata"]["uid"]: pod for pod in pods if "deletionTimestamp" not in pod["metadata"]}
        for known in self.pods.values():
            if known.uid not in wanted:
                known.stopping.set()
        new = []
        for uid, pod in wanted.items():
            name, known = pod["metadata"]["name"], self.pods.get(pod["metadata"]["name"])
            if name in self.unschedulable or (known and (known.uid == uid or known.is_alive())):
                continue
            pod["spec"]["nodeName"] = node = f"node-{ZONES[ord(name[-1]) % len(ZONES)]}"
            new.append(Pod(self, pod, next(self.numbers)))
            self.api.request("POST", f"{new[-1].path}/binding", {"metadata": {"name": name}, "target": {"name": node}})
        self.pods = self.pods | {pod.name: pod for pod in new}
        self.write_hosts([*new, *(pod for pod in self.pods.values() if pod.is_alive())])
        for pod in new:
            pod.start()

    def write_hosts(self, pods):
        """A Service's name resolves to its pods, and each pod of a headless Service has its own name."""
        lines = ["127.0.0.1 localhost"]
        for service, pod in itertools.product(self.api.get("api/v1/services")["items"], pods):
            spec, name, space = service["spec"], service["metadata"]["name"], service["metadata"]["namespace"]
            selected = "selector" in spec and spec["selector"].items() <= pod.pod["metadata"].get("labels", {}).items()
            if selected and space == pod.space and (pod.ready or spec.get("publishNotReadyAddresses")):
                own = (
                    f"{pod.spec['hostname']}." if spec["clusterIP"] == "None" and pod.spec["subdomain"] == name else ""
                )
                domain = f"{name}.{space}.svc.cluster.local"
                lines.append(f"{pod.address} {own}{domain} {domain}")
        with open(self.hosts, "r+") as hosts:  # in place, because it is a mount point
            hosts.write("\n".join(lines).ljust(HOSTS_SIZE, "\n"))

    def serve_logs(self):
        """For the API server, which Helm asks for the log of a failed hook."""
        kubelet = self

        class Logs(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                *_, pod, container = self.path.split("?")[0].split("/")
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + kubelet.pods[pod].log(container).encode())

        server = self.enter_context(http.server.HTTPServer((ADDRESS, 10250), Logs))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.api.certificate.pem)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.callback(server.shutdown)
