# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""One pod of lib/kubelet.py, in the image's file system, in its own namespaces and with a new address.

The pod's specification gives the commands, variables, user, mounts and probes. Probes run more often than it says.
"""

import base64
import contextlib
import http.client
import http.server
import itertools
import os
import re
import shutil
import signal
import subprocess
import threading
import time
import traceback
from pathlib import Path

from lib.containers import ENTER
from lib.kubernetes import ADDRESS, ApiError
from lib.secure import run

INTERVAL = 0.25
# A pod without ids gets these, as on OpenShift. The image has no such user.
ASSIGNED_IDS = {"runAsUser": 1000680000, "runAsGroup": 0, "fsGroup": 1000680000}
# SOURCE TARGET rw|ro ... -- COMMAND...
MOUNT = """while [ "$1" != -- ]; do
mount --bind "$1" "$2"; [ "$3" = rw ] || mount -o remount,bind,ro "$2"; shift 3; done
shift; exec "$@"
"""


def field_of(pod, path):
    for quoted, plain in re.findall(r"\['(.*?)'\]|(\w+)", path):
        pod = pod[quoted or plain]
    return pod


def publish(folder, files):
    """Replaces a volume's files at once, through the link ..data, as the kubelet does."""
    version = folder / f"..{os.urandom(4).hex()}"
    version.mkdir(parents=True)
    for name, content in files.items():
        (version / name).write_bytes(content)
    (folder / "..new").symlink_to(version.name)
    (folder / "..new").rename(folder / "..data")
    for name in {path.name for path in folder.iterdir() if not path.name.startswith("..")} ^ set(files):
        (folder / name).symlink_to(f"..data/{name}") if name in files else (folder / name).unlink()


class Pod(threading.Thread):
    def __init__(self, kubelet, pod, number):
        super().__init__(daemon=True)
        self.kubelet, self.api, self.pod, self.spec = kubelet, kubelet.api, pod, pod["spec"]
        self.name, self.space, self.uid = (pod["metadata"][key] for key in ("name", "namespace", "uid"))
        self.path = f"api/v1/namespaces/{self.space}/pods/{self.name}"
        self.number, self.address = number, f"192.0.2.{number}"
        self.folder = kubelet.folder / f"{self.name}.{number}"
        self.folder.mkdir()
        self.stopping, self.process, self.published, self.ready = threading.Event(), None, {}, False
        self.first_ready_at = self.terminated_at = None
        self.security = ASSIGNED_IDS | self.spec["securityContext"]
        self.user = "{runAsUser}:{runAsGroup}".format(**self.security)
        pod["status"].update(podIP=self.address, hostIP=ADDRESS)

    def run(self):
        try:
            with contextlib.ExitStack() as self.resources:
                self.connect()
                self.volumes = {volume["name"]: self.make_volume(volume) for volume in self.spec.get("volumes", [])}
                self.run_containers()
            self.stopping.wait()
            self.api.request("DELETE", self.path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})
        except Exception as error:
            if not (isinstance(error, ApiError) and error.status in (404, 409)):  # the pod is gone already
                self.kubelet.errors.append(traceback.format_exc())

    def connect(self):
        command = ["unshare", "-n", "sh", "-c", "echo; read _"]
        holder = self.resources.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        holder.stdout.readline()
        self.in_network = ["nsenter", "-t", str(holder.pid), "-n"]
        run(*f"ip link add pod{self.number} up master hub type veth peer name eth0 netns {holder.pid}".split())
        commands = f"link set lo up\nlink set eth0 up\naddress add {self.address}/24 dev eth0"
        run(*self.in_network, "ip", "-batch", "-", given=commands.encode())

    def make_volume(self, volume):
        folder = self.folder / volume["name"]
        if claim := volume.get("persistentVolumeClaim"):
            folder = self.kubelet.volume_of(self.space, claim["claimName"])
        if "persistentVolumeClaim" in volume or "emptyDir" in volume:
            folder.mkdir(exist_ok=True)
            os.chown(folder, 0, self.security["fsGroup"])
            folder.chmod(0o2770)
        elif "projected" in volume:  # that of the service account
            account = f"api/v1/namespaces/{self.space}/serviceaccounts/{self.spec['serviceAccountName']}"
            token = self.api.request("POST", f"{account}/token", {"spec": {}})["status"]["token"]
            files = {
                "token": token.encode(),
                "namespace": self.space.encode(),
                "ca.crt": self.api.authority.crt.read_bytes(),
            }
            publish(folder, files)
        else:
            self.refresh(volume)
        return folder

    def refresh(self, volume):
        if source := volume.get("configMap"):
            files = {name: text.encode() for name, text in self.data_of("configmaps", source["name"], source).items()}
        elif source := volume.get("secret"):
            data = self.data_of("secrets", source["secretName"], source)
            files = {name: base64.b64decode(text) for name, text in data.items()}
        elif source := volume.get("downwardAPI"):
            files = {one["path"]: field_of(self.pod, one["fieldRef"]["fieldPath"]).encode() for one in source["items"]}
        else:
            return
        if self.published.get(volume["name"]) != files:
            publish(self.folder / volume["name"], files)
            self.published[volume["name"]] = files

    def data_of(self, kind, name, source):
        try:
            return self.api.get(f"api/v1/namespaces/{self.space}/{kind}/{name}")["data"]
        except ApiError as error:
            if error.status == 404 and source.get("optional"):
                return {}
            raise

    def run_containers(self):
        self.report("Pending")
        for container in self.spec.get("initContainers", []):
            while self.run_container(container) != 0:
                if self.stopping.wait(1):
                    return
        [container] = self.spec["containers"]
        while not self.stopping.is_set():
            self.report("Running")
            code = self.run_container(container, is_main=True)
            if self.spec["restartPolicy"] == "Never":
                return self.report("Failed" if code else "Succeeded")
            if code and not self.stopping.is_set():
                self.kubelet.errors.append(f"{self.name} exited with {code}:\n{self.log(container['name'])[-2000:]}")
            self.stopping.wait(1)

    def run_container(self, container, is_main=False):
        """The exit code."""
        with open(self.folder / f"{container['name']}.log", "a") as log:
            self.process = subprocess.Popen(
                self.command_of(container), stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        started = False
        for turn in itertools.count(1):
            if self.stopping.wait(INTERVAL):
                return self.terminate()
            if self.process.poll() is not None:
                return self.process.returncode
            for volume in self.spec.get("volumes", []) if turn % 4 == 0 else []:
                with contextlib.suppress(ApiError):  # the kubelet keeps the files of a deleted object
                    self.refresh(volume)
            if is_main and (not self.ready or turn % 4 == 0) and self.has_entered_image():
                started = started or self.probe(container, "startupProbe") and self.probe(container, "livenessProbe")
                if (ready := started and self.probe(container, "readinessProbe")) != self.ready:
                    self.report("Running", ready)

    def command_of(self, container):
        image = self.kubelet.image
        variables = dict(entry.split("=", 1) for entry in image.config["Env"])
        variables.update(KUBERNETES_SERVICE_HOST=ADDRESS, KUBERNETES_SERVICE_PORT="6443", HOSTNAME=self.name)
        for entry in container.get("env", []):
            source = entry.get("valueFrom")
            variables[entry["name"]] = field_of(self.pod, source["fieldRef"]["fieldPath"]) if source else entry["value"]
        words = [*container["command"], *container.get("args", [])]
        words = [re.sub(r"\$\((\w+)\)", lambda name: variables.get(name[1], name[0]), word) for word in words]
        mounts = [self.kubelet.hosts, image.root / "etc/hosts", "ro"]
        for mount in container.get("volumeMounts", []):
            target = image.root / mount["mountPath"].lstrip("/")
            target.mkdir(parents=True, exist_ok=True)
            mounts += [self.volumes[mount["name"]], target, "ro" if mount.get("readOnly") else "rw"]
        assert container["securityContext"]["readOnlyRootFilesystem"], "all pods share one root file system"
        self.inside = [shutil.which("chroot"), f"--userspec={self.user}", f"--groups={self.security['fsGroup']}"]
        self.inside += [image.root, "/usr/bin/env", "-i"]
        self.inside += [f"{name}={value}" for name, value in variables.items()]
        enter = [
            *self.in_network,
            "unshare",
            "-mupf",
            "--kill-child",
            "sh",
            "-ec",
            ENTER,
            "-",
            image.root,
            self.name,
            "ro",
        ]
        return [*enter, "sh", "-ec", MOUNT, "-", *mounts, "--", *self.inside, *words]

    def probe(self, container, kind):
        if kind not in container:
            return True
        request = container[kind]["httpGet"]
        port = next(port["containerPort"] for port in container["ports"] if port["name"] == request["port"])
        with contextlib.suppress(OSError, http.client.HTTPException):
            return self.http_get(port, request["path"], container[kind]["timeoutSeconds"])[0] == 200
        return False

    def http_get(self, port, path, timeout=5):
        with contextlib.closing(http.client.HTTPConnection(self.address, port, timeout=timeout)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def report(self, phase, ready=False):
        self.ready = ready
        if ready and self.first_ready_at is None:
            self.first_ready_at = time.monotonic()
        condition = {
            "type": "Ready",
            "status": str(ready),
            "lastTransitionTime": self.pod["metadata"]["creationTimestamp"],
        }
        status = {"phase": phase, "podIP": self.address, "hostIP": ADDRESS, "conditions": [condition]}
        self.api.request("PATCH", f"{self.path}/status", {"metadata": {"uid": self.uid}, "status": status})

    def first_process(self):
        return int(Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text())

    def has_entered_image(self):
        """Returns whether the container's mounts are complete. A container without probes is not ready before that."""
        with contextlib.suppress(OSError, ValueError):  # The first process does not exist yet, or has ended.
            return Path(f"/proc/{self.first_process()}/root").samefile(self.kubelet.image.root)
        return False

    def terminate(self):
        self.ready, self.terminated_at = False, time.monotonic()
        with contextlib.suppress(OSError, ValueError, subprocess.TimeoutExpired):
            os.kill(self.first_process(), signal.SIGKILL if self.kubelet.closing else signal.SIGTERM)
            return self.process.wait(self.spec["terminationGracePeriodSeconds"])
        self.process.kill()
        return self.process.wait()

    def log(self, container):
        path = self.folder / f"{container}.log"
        return path.read_text() if path.exists() else ""

    def exec_command(self, script):
        """As kubectl exec."""
        return ["nsenter", "-t", str(self.first_process()), "-m", "-u", "-p", "-n", *self.inside, "sh", "-ec", script]

    def shell(self, script, check=True):
        done = subprocess.run(self.exec_command(script), input="", capture_output=True, text=True, timeout=120)
        assert not check or done.returncode == 0, f"{script}\n-> {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout + (done.stderr if done.returncode else "")
