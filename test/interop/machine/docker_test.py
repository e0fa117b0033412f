# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The image under Docker, in a virtual machine. Only with MACHINE=1."""

import json
import re
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import conda, containers
from lib.debian import fetched
from lib.guest import Guest, need_guest
from lib.guest_disk import CACHE
from lib.guide import Guide

TESTCONTAINERS = "testcontainers==4.16.0 packaging"  # It imports the second one without requiring it.
ADDRESS = "192.0.2.1"  # of a bridge without ports, because a Swarm needs an address
# Ryuk, which removes the containers after a crash, is an image of a registry.
TESTCONTAINERS_SCRIPT = """
import os, subprocess
os.environ.update(TESTCONTAINERS_RYUK_DISABLED="true", TC_MAX_TRIES="600")
from testcontainers.community.kafka import KafkaContainer

kafka = KafkaContainer("localhost/castellan:8.0.0").with_kraft()
kafka.start(timeout=600)
try:
    kcat = ["kcat", "-b", kafka.get_bootstrap_server(), "-t", "main", "-m", "120"]
    subprocess.run([*kcat, "-P"], input=b"from Testcontainers", check=True)
    subprocess.run([*kcat, "-C", "-e", "-q"], check=True)
finally:
    kafka.stop()
"""


def python_packages():
    """Returns a folder with Testcontainers, for the guest's Python."""
    folder = CACHE / TESTCONTAINERS.replace(" ", "+")
    with tempfile.TemporaryDirectory() as venv:
        install = f"install -q --only-binary=:all: --python-version 3.11 --target '{folder}' {TESTCONTAINERS}"
        return fetched(folder, "sh", "-c", f"{sys.executable} -m venv {venv} && {venv}/bin/pip {install}")


def setUpModule():
    global guest, shell, image
    need_guest()
    folder = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    files = {
        "image.tar": containers.build("image", folder),
        "castellan.deb": containers.build("deb", folder),
        "docker-compose": conda.environment("compose", ["docker-compose=5"]) / "bin/docker-compose",
        "python": python_packages(),
    }
    guest = unittest.enterModuleContext(Guest(files))
    shell = guest.shell
    loaded = shell(f"""ip link add outside up type bridge; ip address add {ADDRESS}/24 dev outside
        mkdir -p ~/.docker/cli-plugins; ln -s /mnt/docker-compose ~/.docker/cli-plugins
        systemctl start docker; docker load -i /mnt/image.tar""")
    image = re.search(r"Loaded image: (\S+)", loaded)[1]


def compose_file():
    return Guide("operations/container").take("yaml")


def in_container(name, script):
    return shell(f"docker exec {name} sh -ec '{script}'")


def write(name, address, first, last):
    in_container(
        name,
        f"""kafka-topics.sh --bootstrap-server {address} --create --if-not-exists --topic main
        seq {first} {last} | kafka-console-producer.sh --bootstrap-server {address} --topic main""",
    )


def read(name, address, count):
    options = f"--topic main --partition 0 --offset earliest --max-messages {count} --timeout-ms 300000"
    output = in_container(name, f"kafka-console-consumer.sh --bootstrap-server {address} {options}")
    return [int(line) for line in output.splitlines() if line.isdigit()]


class Docker(unittest.TestCase):
    def setUp(self):
        # This runs after a test's own cleanup, so that no Swarm starts a removed container again.
        self.addCleanup(shell, "docker ps -aq | xargs -r docker rm -f -v; docker volume prune -f")

    def wait_until_healthy(self, name):
        status = f"docker inspect -f '{{{{.State.Status}}}} {{{{.State.Health.Status}}}}' {name}"
        found = guest.wait_for(f"{status} | grep -v 'running starting'", f"docker logs {name}")
        self.assertEqual(found, "running healthy", shell(f"docker logs {name}"))

    def test_the_compose_file_of_the_manual_survives_a_killed_node_and_a_restart(self):
        guest.put("/root/cluster/compose.yaml", compose_file())
        compose = "cd /root/cluster; docker compose"
        self.addCleanup(shell, f"{compose} down")
        shell(f"{compose} up --wait || {{ docker compose logs; false; }}")
        write("cluster-kafka-1-1", "kafka-1:19092", 1, 100)
        shell(f"""{compose} kill kafka-1
            seq 101 200 | kcat -P -b localhost:9094 -t main -m 120 -X acks=all -X enable.idempotence=true""")
        shell(f"{compose} down; docker compose up --wait")
        records = shell("kcat -C -b localhost:9092 -t main -m 120 -e -q")
        self.assertEqual(list(map(int, records.split())), list(range(1, 201)))

    def deploy(self, stack, nodes):
        """Returns a container of kafka-1, when Swarm says that all nodes run."""
        guest.put("/root/stack.yaml", re.sub(r"(?m)^ +(healthcheck|test|ports):.*\n", "", stack))
        shell(f"docker swarm init --advertise-addr {ADDRESS}")
        self.addCleanup(shell, "docker swarm leave --force")
        shell("docker stack deploy --resolve-image never -c /root/stack.yaml swarm")
        running = f"[ $(docker service ls --format '{{{{.Replicas}}}}' | grep -c 1/1) = {nodes} ]"
        explanation = "docker stack ps --no-trunc swarm; docker ps -aq | xargs docker inspect -f '{{.State.Health}}'"
        guest.wait_for(f"sleep 5; {running}", explanation, timeout_s=300)
        return shell("docker ps -q -f name=swarm_kafka-1").strip()

    def test_a_quorum_forms_in_a_swarm(self):
        first = self.deploy(compose_file(), nodes=3)
        guest.wait_for(f"docker exec {first} cub kafka-ready -b kafka-2:19092 3 60", f"docker logs {first}")
        write(first, "kafka-2:19092", 1, 100)
        self.assertEqual(read(first, "kafka-3:19092", 100), list(range(1, 101)))
        self.assertEqual(len(shell("docker stack ps -q swarm").split()), 3, "Swarm has replaced a container")

    def test_a_single_node_becomes_ready_in_a_swarm_before_its_name_resolves(self):
        stack = re.sub(r"(?s)  kafka-2:\n.*\n(?=volumes:)|,2@\S+", "", compose_file())
        only = self.deploy(re.sub(r"(FACTOR|REPLICAS): \d", r"\1: 1", stack), nodes=1)
        self.assertEqual(in_container(only, "castellan-health self"), "ready\n")
        write(only, "kafka-1:19092", 1, 10)
        self.assertEqual(read(only, "kafka-1:19092", 10), list(range(1, 11)))

    def test_it_keeps_its_records_under_a_read_only_root_without_settings(self):
        start = f"docker run -d --name alone --read-only --cap-drop ALL -v data:/var/lib/kafka/data {image}"
        shell(start)
        self.wait_until_healthy("alone")
        write("alone", "localhost:9092", 1, 100)
        self.assertEqual(shell("docker stop -t 120 alone > /dev/null; docker wait alone"), "0\n")
        shell(f"docker rm alone; {start}")
        self.wait_until_healthy("alone")
        self.assertEqual(read("alone", "localhost:9092", 100), list(range(1, 101)))

    def test_it_serves_more_data_than_its_memory_limit_with_half_a_cpu(self):
        limits = "--memory 96m --memory-swap 96m --cpus 0.5"
        shell(f"docker run -d --name small {limits} -p 127.0.0.1:9092:9092 -v /tmp {image}")
        self.wait_until_healthy("small")
        kcat = "kcat -b 127.0.0.1:9092 -t main -m 120"
        shell(f"""head -c 500000 /dev/zero > /run/record
            {kcat} -P -X enable.idempotence=true $(printf '/run/record %.0s' $(seq 300))""")
        self.assertEqual(shell(f"{kcat} -C -e -q -f '%S\\n'").split(), ["500000"] * 300)
        counters = in_container("small", "cd /sys/fs/cgroup; cat memory.events cpu.stat")
        counters = {name: int(value) for name, value in map(str.split, counters.splitlines())}
        self.assertGreater(counters["max"], 0, "the memory limit was never reached")
        self.assertGreater(counters["nr_throttled"], 0, "the CPU limit was never reached")
        self.assertEqual(counters["oom_kill"], 0)

    def test_testcontainers_for_python_starts_it(self):
        guest.put("/root/fixture.py", TESTCONTAINERS_SCRIPT)
        shell(f"docker tag {image} localhost/castellan:8.0.0")
        self.assertIn("from Testcontainers\n", shell("PYTHONPATH=/mnt/python python3 /root/fixture.py"))

    def test_a_container_reaches_castellan_dev(self):
        shell("""dpkg -i /mnt/castellan.deb
            systemd-run -u dev -p StandardOutput=file:/run/dev.json -p StandardError=journal \
                castellan dev --container-host host.docker.internal --json --timeout 10m""")
        self.addCleanup(shell, "systemctl stop dev")
        started = json.loads(guest.wait_for("grep '}$' /run/dev.json", "journalctl -u dev"))
        self.assertEqual(started["containerBootstrapServers"], "host.docker.internal:29092")
        shell(f"docker run -d --name client --add-host host.docker.internal:host-gateway {image} sleep 3600")
        write("client", "host.docker.internal:29092", 1, 10)
        self.assertEqual(shell("kcat -C -b localhost:9092 -t main -e -q").split(), list(map(str, range(1, 11))))
        self.wait_until_healthy("client")


if __name__ == "__main__":
    unittest.main()
