# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Kafka Streams and Kafka Connect, which lean on more of a broker than a plain client does: topics that they make themselves, compacted ones that
they read back, records that they delete when done, assignors of their own, transactions (exactly_once_v2).
"""
import json
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.clients import java_program  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.ports import free_ports  # noqa: E402
from lib.transactions import Consumer  # noqa: E402

PROGRAMS = Path(__file__).resolve().parent


class Applications(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.enterContext(Node())
        self.started = 0

    def start(self, program, *arguments, main=None):
        """A process; its output goes to a file."""
        self.started += 1
        log = self.folder / f"{program}-{self.started}.log"
        with open(log, "w") as out:
            process = subprocess.Popen(java_program(PROGRAMS / f"{program}.java", *arguments, name="applications", main=main), stdin=subprocess.PIPE, stdout=out, stderr=out)
        process.log = log
        self.addCleanup(lambda: (process.stdin.close(), process.kill(), process.wait()))
        return process

    def read(self, topic, partitions):
        with self.node.connect() as connection:
            return [(key.decode(), value) for p in range(partitions) for _, key, value in connection.read_all(topic, p)]

    def test_two_instances_of_a_streams_application_count_every_word_once_and_one_goes_on_alone(self):
        self.node.create_topic("lines", 3)
        self.node.create_topic("counts", 2)
        expected = {}

        def write(count):
            for i in range(count):
                words = [f"w{i % 7}", f"x{i % 5}"]
                for word in words:
                    expected[word] = expected.get(word, 0) + 1
                self.node.produce("lines", i % 3, wire.record_batch([(None, " ".join(words).encode())]))

        consumers = [self.enterContext(Consumer([self.node], "counts", partition)) for partition in range(2)]

        def counted():
            return {word.decode(): int.from_bytes(count, "big") for consumer in consumers for word, count in consumer.poll()}

        instances = [self.start("WordCount", self.node.bootstrap, "words", "lines", "counts", self.folder / f"state-{i}") for i in range(2)]
        said = lambda: "\n".join(instance.log.read_text()[-3000:] for instance in instances) + self.node.log_tail()
        wait_until(lambda: all(instance.log.read_text().split()[-1:] == ["RUNNING"] for instance in instances), 60, said)
        write(100)
        wait_until(lambda: counted() == expected, 60, lambda: f"{counted()}, expected {expected}\n{said()}")
        instances[0].stdin.close()
        self.assertEqual(instances[0].wait(60), 0, said())
        write(100)
        wait_until(lambda: counted() == expected, 60, lambda: f"{counted()}, expected {expected}\n{said()}")

    def test_a_connector_goes_on_without_a_gap_when_a_worker_and_then_the_node_are_killed(self):
        ports = free_ports(2)
        workers = []
        for port in ports:
            settings = {
                "bootstrap.servers": self.node.bootstrap, "group.id": "workers", "listeners": f"HTTP://127.0.0.1:{port}", "plugin.discovery": "only_scan",
                "key.converter": "org.apache.kafka.connect.storage.StringConverter", "value.converter": "org.apache.kafka.connect.storage.StringConverter",
                "config.storage.topic": "configs", "offset.storage.topic": "offsets", "status.storage.topic": "states", "config.storage.replication.factor": 1,
                "offset.storage.replication.factor": 1, "status.storage.replication.factor": 1, "offset.flush.interval.ms": 100,
                "scheduled.rebalance.max.delay.ms": 100, "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000}
            file = self.folder / f"{port}.properties"
            file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
            workers.append(self.start("Numbers", file, main="org.apache.kafka.connect.cli.ConnectDistributed"))

        def ask(worker, path, body=None):
            request = urllib.request.Request(f"http://127.0.0.1:{ports[worker]}{path}", json.dumps(body).encode() if body else None, {"Content-Type": "application/json"})
            try:
                with urllib.request.urlopen(request, timeout=30) as answer:
                    return json.load(answer)
            except (OSError, urllib.error.HTTPError):
                return None

        def run_by(count):
            state = ask(1, "/connectors/numbers/status") or {"tasks": []}
            running = [task["worker_id"] for task in state["tasks"] if task["state"] == "RUNNING"]
            return len(running) == 2 and len(set(running)) == count

        def numbers():
            found = {}
            for counter, value in self.read("numbers", 1):
                found.setdefault(counter, set()).add(int(value))
            return found

        def goes_on():
            """Both counters get ahead of where they are."""
            before = numbers()
            wait_until(lambda: len(now := numbers()) == 2 and all(max(now[c]) > max(before.get(c, {0})) + 10 for c in now), 60, said)

        said = lambda: "\n".join(worker.log.read_text()[-3000:] for worker in workers) + self.node.log_tail()
        wait_until(lambda: all(ask(worker, "/") for worker in range(2)), 90, said)
        wait_until(lambda: ask(0, "/connectors", {"name": "numbers", "config": {"connector.class": "Numbers", "tasks.max": "2", "topic": "numbers"}}), 60, said)
        wait_until(lambda: run_by(2), 60, said)
        with self.node.connect() as connection:  # a task is running before its first record has made the topic
            wait_until(lambda: connection.list_offset("numbers", 0)[0] == 0, 60, said)
        goes_on()
        workers[0].kill()
        wait_until(lambda: run_by(1), 60, said)
        goes_on()
        self.node.kill()
        self.node.start()
        with self.node.connect() as connection:
            wait_until(lambda: connection.list_offset("numbers", 0)[0] == 0, 30, "the partition serves")
        goes_on()
        for counter, found in numbers().items():  # some may be there twice: Connect promises at least once
            self.assertEqual(found, set(range(1, max(found) + 1)), f"counter {counter}")


if __name__ == "__main__":
    unittest.main()
