# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A process of `castellan dev --json --control`."""

import contextlib
import json
import os
import subprocess
import tempfile
import threading
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

PROGRAM = Path(__file__).resolve().parent / "tree/bin/castellan"
STOP_TIMEOUT_SECONDS = 60

KAFKA_PYTHON_NAMES = {
    "bootstrap.servers": "bootstrap_servers",
    "security.protocol": "security_protocol",
    "ssl.ca.location": "ssl_cafile",
    "sasl.mechanism": "sasl_mechanism",
    "sasl.username": "sasl_plain_username",
    "sasl.password": "sasl_plain_password",
}


class CastellanError(Exception):
    """A start, a command for a node, or a tool has failed. The message has the program's reason."""


def _setting_text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


class Cluster:
    """One node or three on free loopback ports, with temporary data.

        with Cluster(topics=["orders:3"], users={"alice": "secret"}, tls=True) as kafka:
            producer = confluent_kafka.Producer(kafka.client_settings())

    The constructor returns when clients can produce and join groups. The nodes end with close(), or with this process.

    nodes     1 or 3
    topics    NAME, NAME:PARTITIONS, or with settings, such as "orders:3,cleanup.policy=compact"
    users     SCRAM passwords by name. Clients must then log in
    tls       Clients must use TLS
    acls      Enforces ACLs. The first user is a super user
    settings  Server settings, for every node
    logs      A folder that keeps the nodes' logs
    options   Further arguments of `castellan dev`
    """

    def __init__(
        self,
        nodes: int = 1,
        *,
        topics: Sequence[str] = (),
        users: Mapping[str, str] | None = None,
        tls: bool = False,
        acls: bool = False,
        settings: Mapping[str, object] | None = None,
        logs: str | os.PathLike[str] | None = None,
        options: Sequence[str] = (),
    ) -> None:
        if isinstance(topics, str) or isinstance(options, str):
            raise TypeError('topics and options are lists, such as topics=["orders"]')
        command = [str(PROGRAM), "dev", "--port=0", "--json", "--control", f"--nodes={nodes}"]
        command += [f"--topic={topic}" for topic in topics]
        command += [f"--user={name}:{password}" for name, password in (users or {}).items()]
        command += [f"--override={key}={_setting_text(value)}" for key, value in (settings or {}).items()]
        command += [flag for flag, is_set in (("--tls", tls), ("--acls", acls)) if is_set]
        command += [f"--logs={os.fspath(logs)}"] if logs else []
        self._lock = threading.Lock()
        self._errors = tempfile.TemporaryFile()
        pipe = subprocess.PIPE
        self._process = subprocess.Popen(
            [*command, *options], stdin=pipe, stdout=pipe, stderr=self._errors, encoding="utf-8"
        )
        try:
            self.info: dict[str, Any] = self._read_response()  # the JSON line of `castellan dev`
        except BaseException:
            self.close()
            raise

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def bootstrap_servers(self) -> str:
        return str(self.info["bootstrapServers"])

    @property
    def messages(self) -> str:
        """What `castellan dev` has printed to standard error, such as a mistyped setting or a node's crash."""
        descriptor = self._errors.fileno()
        return os.pread(descriptor, os.fstat(descriptor).st_size, 0).decode(errors="replace")

    def client_settings(self, user: str | None = None) -> dict[str, str]:
        """Returns the settings for confluent-kafka. The default is the first user."""
        if user is not None and user not in self.info["users"]:
            raise CastellanError(f"there is no user {user!r}. The users are {list(self.info['users'])}")
        return dict((self.info["clientSettings"] if user is None else self.info["users"][user])["librdkafka"])

    def kafka_python_settings(self, user: str | None = None) -> dict[str, str]:
        """Returns the keyword arguments for the clients of kafka-python."""
        return {KAFKA_PYTHON_NAMES[key]: value for key, value in self.client_settings(user).items()}

    def run(self, *arguments: str, input: str = "", timeout: float = 120) -> str:
        """Runs a tool against the cluster as the first user, such as run("topics", "list"). Returns its output."""
        variables = {**os.environ, "CASTELLAN_BOOTSTRAP_SERVER": self.bootstrap_servers}
        variables.pop("CASTELLAN_COMMAND_CONFIG", None)
        if self.info["commandConfig"]:
            variables["CASTELLAN_COMMAND_CONFIG"] = self.info["commandConfig"]
        done = subprocess.run(
            [PROGRAM, *arguments], env=variables, input=input, capture_output=True, encoding="utf-8", timeout=timeout
        )
        if done.returncode:
            raise CastellanError(f"the tool exited with code {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.stdout

    def stop_node(self, node: int = 1) -> None:
        """Shuts the node down cleanly, and waits for its end."""
        self._execute("stop", node)

    def kill_node(self, node: int = 1) -> None:
        """Ends the node with SIGKILL, and waits for its end."""
        self._execute("kill", node)

    def start_node(self, node: int = 1) -> None:
        """Starts the node with its data and ports. If most nodes then run, waits until their replicas are in sync."""
        self._execute("start", node)

    def restart_node(self, node: int = 1) -> None:
        """Calls stop_node and start_node."""
        self._execute("restart", node)

    def close(self) -> None:
        """Ends the nodes, and deletes their temporary data."""
        assert self._process.stdin and self._process.stdout
        # A forked child of this process may hold the pipe open, so the end of input is not enough.
        self._process.terminate()
        try:
            self._process.wait(STOP_TIMEOUT_SECONDS)
        finally:
            self._process.kill()
            self._process.wait()
            with contextlib.suppress(BrokenPipeError):
                self._process.stdin.close()
            self._process.stdout.close()
            self._errors.close()

    def _execute(self, action: str, node: int) -> None:
        assert self._process.stdin
        with self._lock:
            if self._process.stdin.closed:
                raise CastellanError("the cluster is closed")
            with contextlib.suppress(BrokenPipeError):  # The read reports why the process has ended.
                print(f"{action} {node:d}", file=self._process.stdin, flush=True)
            response = self._read_response()
        if "error" in response:
            raise CastellanError(f"{action} {node}: {response['error']}")
        next(one for one in self.info["nodes"] if one["id"] == node)["pid"] = response["pid"]

    # The program's --timeout bounds the wait.
    def _read_response(self) -> dict[str, Any]:
        assert self._process.stdout
        line = self._process.stdout.readline()
        if not line:
            raise CastellanError(f"castellan dev exited with code {self._process.wait()}:\n{self.messages}")
        return dict(json.loads(line))
