# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""One server process, controller and broker together, of either kind ("castellan", "kafka", or "kafka-VERSION") from one server.properties.

    with Node() as node:              # kind from SUT, default castellan; formatted, started, ready
        node.bootstrap                # "127.0.0.1:PORT"
        node.kill(); node.start()     # kill -9, restart on the same directories

Everything lies in one temporary folder, which goes with the node unless KEEP is set. Processes are ended by their own pid.
REACTORS=4 gives each Castellan node four reactors, between which connections and fetchers move at random.
"""
import atexit
import ctypes
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

from lib import kafka_tools, maven, wire
from lib.ports import free_ports
from lib.paths import castellan_binary, system_under_test

CLUSTER_ID = "castellanTestCluster01"  # 22 characters of base64url, 16 bytes
_open = []
_errors = []  # the last ones of nodes that are closed: their logs are gone


# A test run that is told to end takes its nodes along.
if threading.current_thread() is threading.main_thread() and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))


@atexit.register
def _end_all():
    for node in list(_open):
        node.close()


def last_errors():
    """What the nodes that are open, and those that were closed since forget_errors(), have last logged as errors."""
    return [*_errors, *(line for node in _open for line in node.last_errors())]


def forget_errors():
    _errors.clear()


def pause_after(seconds, interval):
    """Between two looks, once one has waited that long: to ask costs both sides more than to wait, most of all a JVM that
    starts. A time that is measured by waiting is at most a fiftieth longer for it."""
    return max(interval, min(seconds / 50, 20 * interval, 0.2))


def wait_until(condition, timeout, what, interval=0.02):
    """The condition's first true value; fails with `what` after timeout seconds."""
    begun = time.monotonic()
    while True:
        value = condition()
        if value:
            return value
        waited = time.monotonic() - begun
        if waited > timeout:
            raise AssertionError(f"not within {timeout} s: {what() if callable(what) else what}")
        time.sleep(pause_after(waited, interval))


def pause_process(pid):
    """Sends SIGSTOP to a process that need not be our child, and waits until all its threads have stopped."""
    def has_stopped(thread):
        try:
            return "State:\tT" in (thread / "status").read_text()
        except (FileNotFoundError, ProcessLookupError):  # The thread has ended.
            return True
    os.kill(pid, signal.SIGSTOP)
    wait_until(lambda: all(map(has_stopped, Path(f"/proc/{pid}/task").iterdir())), 60, f"process {pid} has stopped")


def produce_by(connection, topic, partition, batch, timeout=30):
    """As Node.produce, by a connection that is there already."""
    def attempt():
        answer = connection.produce(topic, partition, batch)
        if answer[0] not in (0, *wire.NO_LEADER_YET):
            raise AssertionError(f"Produce to {topic}-{partition}: error {answer[0]}")
        return answer if answer[0] == 0 else None
    return wait_until(attempt, timeout, f"{topic}-{partition} takes records")[1]


class Node:
    def __init__(self, kind=None, properties=None, folder=None, start=True, full_speed=False):
        self.kind = kind or system_under_test()
        self.full_speed = full_speed  # Apache Kafka as its own script runs it, for benchmarks; else what starts quickly and stays small
        self.owns_folder = folder is None
        self.folder = Path(folder or tempfile.mkdtemp(prefix="castellan-node-"))
        self.data = self.folder / "data"
        self.port, self.controller_port = free_ports(2)
        self.process = None
        self.program = None  # of the kind castellan: another one than the program under test
        self.properties = {
            "process.roles": "broker,controller", "node.id": "1", "controller.listener.names": "CONTROLLER",
            "controller.quorum.bootstrap.servers": f"127.0.0.1:{self.controller_port}",
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "advertised.listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "log.dirs": str(self.data),
            "offsets.topic.replication.factor": "1", "offsets.topic.num.partitions": "5", "group.initial.rebalance.delay.ms": "0",
            "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1",
            "share.coordinator.state.topic.replication.factor": "1", "share.coordinator.state.topic.min.isr": "1",
            "log.retention.ms": "-1",  # the clients' records have timestamps of 2023, and would go 30 s after the start
            **(properties or {})}
        _open.append(self)
        if start:
            self.format()
            self.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

    @property
    def log_path(self):
        return self.folder / "server.log"

    def write_properties(self):
        path = self.folder / "server.properties"
        properties = self.properties
        if self.kind == "castellan" and self.full_speed and os.environ.get("BENCH_SYNCS") == "0":
            properties = {"castellan.log.sync.enable": "false", **properties}
        if self.kind == "castellan" and not self.program and (reactors := os.environ.get("REACTORS")):
            properties = {"castellan.reactors": reactors, "castellan.reactors.random.moves": "true", **properties}
        path.write_text("".join(f"{k}={v}\n" for k, v in properties.items() if v is not None))
        return path

    # -- commands

    def kafka_version(self):
        """Of a kind like "kafka-4.0.0"."""
        return self.kind.removeprefix("kafka").lstrip("-") or maven.VERSION

    def format_command(self):
        arguments = ["format", "-t", CLUSTER_ID, "-c", str(self.write_properties()), "--standalone"]
        if self.kind.startswith("kafka"):
            return maven.java("kafka.tools.StorageTool", *arguments, version=self.kafka_version())
        return [str(self.program or castellan_binary()), "storage", *arguments]

    def server_command(self):
        path = str(self.write_properties())
        if self.kind == "baseline":  # another build of Castellan, for benchmarks
            return [os.environ["BENCH_BASELINE"], "server", path]
        if self.kind != "castellan":
            return maven.java("kafka.Kafka", path, heap="1g" if self.full_speed else "512m", quick=not self.full_speed, version=self.kafka_version())
        return [str(self.program or castellan_binary()), "server", path]

    def format(self):
        command = self.format_command()
        if self.kind == "kafka" and not self.full_speed:  # spares the start of a JVM
            return kafka_tools.run("kafka-storage", *command[command.index("format"):])
        run = subprocess.run(command, capture_output=True, text=True, timeout=60)
        if run.returncode:
            raise AssertionError(f"format -> {run.returncode}\n{run.stdout}{run.stderr}")
        return run.stdout

    # -- life

    def start(self, wait=True, timeout=60, prefix=()):
        """prefix: words before the command, such as a limiter's."""
        assert not self.running(), "started twice"
        with open(self.log_path, "ab") as log:
            self.started_at = time.monotonic()
            self.process = subprocess.Popen([*prefix, *self.server_command()], stdout=log, stderr=subprocess.STDOUT, cwd=self.folder,
                                            stdin=subprocess.DEVNULL, start_new_session=True)
        if wait:
            self.wait_ready(timeout)
        return self

    def running(self):
        return self.process is not None and self.process.poll() is None

    def ready(self):
        """It serves: its own Metadata answer names it as a broker."""
        try:
            with self.connect(timeout=2) as connection:
                return int(self.properties["node.id"]) in connection.metadata()[0]
        except (OSError, ValueError):
            return False

    def wait_ready(self, timeout=60):
        def state():
            if not self.running():
                raise AssertionError(f"{self.kind} ended with {self.process.returncode}:\n{self.log_tail()}")
            return self.ready()
        wait_until(state, timeout, lambda: f"{self.kind} is ready\n{self.log_tail()}", interval=0.002)
        self.seconds_to_ready = time.monotonic() - self.started_at
        return self

    def stop(self, timeout=60):
        """SIGTERM; the exit code."""
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(timeout)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def pause(self):
        """SIGSTOP. On a busy machine some threads run on after the signal is sent, so this waits for them."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self):
        if self.running():
            self.process.send_signal(signal.SIGCONT)

    def restart(self, kind=None, properties=None):
        if self.running():
            self.stop()
        self.kind = kind or self.kind
        self.properties.update(properties or {})
        return self.start()

    def close(self):
        if self.running():
            self.kill()
        if self in _open:
            _open.remove(self)
            _errors.extend(self.last_errors())
        if self.owns_folder and not os.environ.get("KEEP"):
            shutil.rmtree(self.folder, ignore_errors=True)

    # -- looking at it

    def connect(self, timeout=10):
        return wire.Connection(self.port, timeout=timeout)

    def create_topic(self, name, partitions=1, **configs):
        with self.connect(timeout=30) as connection:
            error = connection.create_topic(name, partitions, {k.replace("_", "."): str(v) for k, v in configs.items()})
            if error:
                raise AssertionError(f"CreateTopics {name}: error {error}")
            wait_until(lambda: all(connection.list_offset(name, p)[0] == 0 for p in range(partitions)), 30, f"topic {name} has leaders")
        return name

    def producer_id(self, timeout=30):
        """(producer id, epoch), once the node has ids to give."""
        with self.connect() as connection:
            def attempt():
                try:
                    return connection.init_producer_id()
                except ValueError:
                    return None
            return wait_until(attempt, timeout, "a producer id")

    def produce(self, topic, partition, batch, timeout=30):
        """The base offset. Asks again while the partition has no leader yet."""
        with self.connect() as connection:
            return produce_by(connection, topic, partition, batch, timeout)

    def log_text(self):
        return self.log_path.read_text(errors="replace") if self.log_path.exists() else ""

    def newest_epoch(self):
        """Returns the latest epoch of the quorum for which the node has logged a leader."""
        return max((int(epoch) for epoch in re.findall(r"leads the quorum in epoch (\d+)", self.log_text())), default=0)

    def log_tail(self, lines=30):
        return "\n".join(self.log_text().splitlines()[-lines:])

    def last_errors(self, count=3):
        lines = [line for line in self.log_text().splitlines() if " error " in line or "] ERROR " in line or "CHECK failed" in line]
        return [f"node {self.properties.get('node.id')} ({self.kind}): {line}" for line in lines[-count:]]

    def resident_kib(self):
        return self._status("VmRSS")

    def anonymous_kib(self):
        """The resident memory without the pages of files, which the kernel can drop and processes share."""
        return self._status("RssAnon")

    def resident_peak_kib(self):
        return self._status("VmHWM")

    def _status(self, key):
        for line in Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith(key + ":"):
                return int(line.split()[1])
        raise AssertionError(f"no {key} of process {self.process.pid}")

    def thread_seconds(self):
        """{thread name: the CPU time of the threads with that name}"""
        found = {}
        for task in Path(f"/proc/{self.process.pid}/task").iterdir():
            name, rest = (task / "stat").read_text().split("(", 1)[1].rsplit(")", 1)
            found[name] = found.get(name, 0) + sum(map(int, rest.split()[11:13])) / os.sysconf("SC_CLK_TCK")
        return found

    def cpu_seconds(self):
        """User and system time of the process so far, from its CPU clock: the 10 ms ticks of /proc are too coarse for a short benchmark."""
        clock = ctypes.c_int()
        if error := ctypes.CDLL(None).clock_getcpuclockid(self.process.pid, ctypes.byref(clock)):
            raise OSError(error, os.strerror(error))
        return time.clock_gettime(clock.value)
