# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A real Kubernetes control plane: etcd, kube-apiserver and kube-controller-manager. Needs root.

    with ControlPlane() as kubernetes:
        kubernetes.helm("install", "kafka", CHART)
        kubernetes.get("apis/apps/v1/namespaces/default/statefulsets")

The calling thread moves into a new network namespace, with every thread and process that it starts. That namespace has
its loopback interface and a bridge for pods, and no route to anything else.
"""

import contextlib
import ctypes
import http.client
import json
import os
import secrets
import select
import shutil
import ssl
import subprocess
import tempfile
import threading
from pathlib import Path

from lib import conda, secure
from lib.node import wait_until
from lib.paths import ROOT
from lib.privileges import Privilege, need

CHART = ROOT / "packaging/helm/castellan"
ADDRESS = "192.0.2.1"  # of the bridge
PACKAGES = ["kubernetes-helm=4.2", "kubernetes-server=1.34", "etcd=3.4"]
CONTROLLERS = "statefulset,job,deployment,replicaset,disruption,serviceaccount,garbagecollector"
CLONE_NEWNET = 0x40000000


def programs():
    """The folder with helm, etcd and the Kubernetes servers."""
    return conda.environment("kubernetes", PACKAGES) / "bin"


def helm(folder, *arguments, check=True):
    """Helm reads and writes only in `folder`, which may have a kubeconfig."""
    environment = {"HOME": str(folder), "KUBECONFIG": f"{folder}/kubeconfig", "PATH": os.defpath}
    command = [programs() / "helm", *map(str, arguments)]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=400)
    assert not check or done.returncode == 0, f"helm {arguments}: {done.stdout}{done.stderr}"
    return done


class ApiError(Exception):
    def __init__(self, status, text):
        super().__init__(f"{status}: {text}")
        self.status = status


class ControlPlane(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        need(Privilege.NETWORK_NAMESPACE, Privilege.CONTAINERS)
        self.programs = programs()
        self.token = secrets.token_hex()
        self.local = threading.local()
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.folder = Path(tempfile.mkdtemp(prefix="castellan-kubernetes-"))
            if not os.environ.get("KEEP"):
                self.callback(shutil.rmtree, self.folder)
            self.enter_namespace()
            self.write_credentials()
            self.start_servers()
            on_failure.pop_all()

    def enter_namespace(self):
        libc = ctypes.CDLL(None, use_errno=True)
        outside = self.enter_context(open("/proc/thread-self/ns/net"))  # noqa: SIM115
        if libc.unshare(CLONE_NEWNET) != 0:
            raise OSError("cannot make a network namespace")
        self.callback(libc.setns, outside.fileno(), CLONE_NEWNET)
        commands = (
            f"link set lo up\nlink add hub up address 02:00:00:00:00:01 type bridge\naddress add {ADDRESS}/24 dev hub"
        )
        secure.run("ip", "-batch", "-", given=commands.encode())

    def write_credentials(self):
        self.authority = secure.Authority(self.folder)
        self.certificate = self.authority.issue("apiserver", hosts=f"IP:{ADDRESS}")
        self.tls = ssl.create_default_context(cafile=self.authority.crt)
        (self.folder / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        cluster = {"server": f"https://{ADDRESS}:6443", "certificate-authority": str(self.authority.crt)}
        kubeconfig = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        (self.folder / "kubeconfig").write_text(json.dumps(kubeconfig))
        (self.folder / "kubeconfig").chmod(0o600)

    def start_servers(self):
        # etcd's defaults are localhost:2379 and localhost:2380, here those of the namespace.
        self.start("etcd", {"data-dir": self.folder / "etcd"})
        key = self.certificate.key
        self.start(
            "kube-apiserver",
            {
                "etcd-servers": "http://127.0.0.1:2379",
                "bind-address": ADDRESS,
                "advertise-address": ADDRESS,
                "tls-cert-file": self.certificate.crt,
                "tls-private-key-file": key,
                "token-auth-file": self.folder / "tokens",
                "anonymous-auth": "false",
                "authorization-mode": "RBAC",
                "service-account-issuer": "https://kubernetes.invalid",
                "service-account-key-file": self.certificate.crt,
                "service-account-signing-key-file": key,
                "service-cluster-ip-range": "198.51.100.0/24",
                "kubelet-preferred-address-types": "InternalIP",
                "disable-admission-plugins": "StorageObjectInUseProtection",
            },
        )
        self.wait_for("readyz")
        self.start(
            "kube-controller-manager",
            {
                "kubeconfig": self.folder / "kubeconfig",
                "secure-port": 0,
                "leader-elect": "false",
                "controllers": f"{CONTROLLERS},root-ca-cert-publisher",
                "root-ca-file": self.authority.crt,
            },
        )
        self.wait_for("api/v1/namespaces/default/serviceaccounts/default")

    def start(self, program, options):
        command = [self.programs / program, *(f"--{name}={value}" for name, value in options.items())]
        with open(self.folder / f"{program}.log", "w") as log:
            process = subprocess.Popen(command, env={}, cwd=self.folder, stdout=log, stderr=log)
        self.callback(process.wait)
        self.callback(process.kill)

    def wait_for(self, path):
        def responds():
            with contextlib.suppress(OSError, ApiError):
                return self.request("GET", path)

        logs = lambda: "\n".join(log.read_text()[-2000:] for log in self.folder.glob("*.log"))  # noqa: E731
        wait_until(responds, 180, logs, interval=0.2)

    def request(self, method, path, body=None):
        """PATCH is a strategic merge patch, or a server-side apply if the body is YAML text. Any thread."""
        if not hasattr(self.local, "connection"):
            self.local.connection = http.client.HTTPSConnection(ADDRESS, 6443, context=self.tls, timeout=60)
            self.callback(self.local.connection.close)
        if (socket := self.local.connection.sock) and select.select([socket], [], [], 0)[0]:
            self.local.connection.close()  # the server has closed an idle connection
        kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        if isinstance(body, str):
            kind, body = "application/apply-patch+yaml", body.encode()
        elif body:
            body = json.dumps(body)
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        try:
            self.local.connection.request(method, f"/{path}", body, headers)
            response = self.local.connection.getresponse()
            text = response.read().decode()
        except OSError:
            self.local.connection.close()
            raise
        if response.status >= 300:
            raise ApiError(response.status, text)
        return json.loads(text) if text.startswith("{") else text

    def get(self, path):
        return self.request("GET", path)

    def helm(self, *arguments, check=True):
        return helm(self.folder, *arguments, check=check)
