# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""kill -9, again and again, while one client produces with acks=all and another makes topics.

What was acknowledged is there after every restart, once and in order. CRASH_ROUNDS sets how often, CRASH_SEED when.
"""
import os
import random
import sys
import threading
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.paths import sanitized, system_under_test  # noqa: E402
from lib.preload import preload  # noqa: E402

ROUNDS = int(os.environ.get("CRASH_ROUNDS", 50))
SEED = int(os.environ.get("CRASH_SEED", time.time_ns() % 1000000))
START_LIMIT = 60 if system_under_test() == "kafka" or sanitized() else 5
DUPLICATE_SEQUENCE_NUMBER = 46
# Prints the name of each file that is synced, and the size that it had before.
TELL_SYNCS = r"""
#define _GNU_SOURCE
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
static int sync_and_tell(long call, int descriptor) {
  char link[64], path[4096] = {0};
  struct stat status;
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  int known = readlink(link, path, sizeof path - 1) > 0 && fstat(descriptor, &status) == 0;
  int result = syscall(call, descriptor);
  if (known && result == 0) dprintf(2, "synced %lld bytes of %s\n", (long long)status.st_size, path);
  return result;
}
int fsync(int descriptor) { return sync_and_tell(SYS_fsync, descriptor); }
int fdatasync(int descriptor) { return sync_and_tell(SYS_fdatasync, descriptor); }
"""


class Client(threading.Thread):
    """Works until the node dies under it; `answers` counts what was acknowledged, `problem` is what it saw that must not be."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.answers, self.problem = node, 0, None

    def run(self):
        try:
            with self.node.connect(timeout=10) as connection:
                while True:
                    self.step(connection)
        except OSError:
            pass
        except Exception as problem:  # reported by the main thread
            self.problem = problem


class Producer(Client):
    """One idempotent producer over all rounds: a batch whose answer was lost is sent again under the same sequence."""

    def __init__(self, node, topic, state):
        super().__init__(node)
        self.topic, self.state = topic, state

    def step(self, connection):
        first = self.state["next"]
        batch = wire.record_batch([(None, b"%d" % (first + i)) for i in range(3)], *self.state["producer"], base_sequence=first)
        error, _ = connection.produce(self.topic, 0, batch)
        if error in wire.NO_LEADER_YET:
            time.sleep(0.01)
        elif error in (0, DUPLICATE_SEQUENCE_NUMBER):
            self.state["next"] = first + 3
            self.answers += 1
        else:
            raise AssertionError(f"Produce of sequence {first}: error {error}")


class Creator(Client):
    """Makes topics, and deletes the oldest when there are many. One whose answer was lost may be there or not."""

    def __init__(self, node, state):
        super().__init__(node)
        self.state = state

    def step(self, connection):
        name = f"made-{self.state['tried']}"
        self.state["tried"] += 1
        error = connection.create_topic(name, 2)
        if error:
            raise AssertionError(f"CreateTopics {name}: error {error}")
        self.state["there"].append(name)
        self.answers += 1
        if len(self.state["there"]) > 30:
            name = self.state["there"].pop(0)
            error = connection.delete_topic(name)
            if error:
                raise AssertionError(f"DeleteTopics {name}: error {error}")
            self.state["gone"].append(name)


class Crash(unittest.TestCase):
    def wait_for_answers(self, client, count):
        wait_until(lambda: client.answers >= count or client.problem, 60,
                   lambda: f"{type(client).__name__} has {client.answers} of {count} answers, seed {SEED}\n{client.node.log_tail()}", interval=0.001)

    def test_everything_acknowledged_survives_every_kill_once_and_in_order(self):
        generator = random.Random(SEED)
        node = self.enterContext(Node(properties={"log.segment.bytes": str(1 << 20)}))
        node.create_topic("log")
        produced, created = {"next": 0, "producer": node.producer_id()}, {"tried": 0, "there": [], "gone": []}
        starts = []
        for round_number in range(ROUNDS):
            clients = [Producer(node, "log", produced), Creator(node, created)]
            for client in clients:
                client.start()
            # The seed says after how many answers it dies: one to each client at least, however slow the machine.
            for client, answers in zip(clients, (generator.randint(1, 300), generator.randint(1, 30))):
                self.wait_for_answers(client, answers)
            node.kill()
            for client in clients:
                client.join(20)
                self.assertIsNone(client.problem, f"round {round_number}, seed {SEED}\n{node.log_tail()}")
            node.start()
            starts.append(node.seconds_to_ready)
            with node.connect() as connection:
                topics = connection.metadata(None)[1]
                missing = [name for name in created["there"] if name not in topics or len(topics[name][1]) != 2]
                self.assertEqual(missing, [], f"acknowledged topics, round {round_number}, seed {SEED}\n{node.log_tail()}")
                back = [name for name in created["gone"] if name in topics]
                self.assertEqual(back, [], f"acknowledged deletions, round {round_number}, seed {SEED}\n{node.log_tail()}")
                end = wait_until(lambda: (answer := connection.list_offset("log", 0))[0] == 0 and answer, 30, "the partition serves")[1]
                self.assertGreaterEqual(end, produced["next"], f"acknowledged records, round {round_number}, seed {SEED}\n{node.log_tail()}")
        with node.connect() as connection:
            values = [int(value) for _, _, value in connection.read_all("log", 0)]
        # at most the last batch was written without its answer having come
        self.assertEqual(values[:produced["next"]], list(range(produced["next"])), f"seed {SEED}")
        self.assertLessEqual(len(values), produced["next"] + 3)
        self.assertEqual(values, list(range(len(values))), f"seed {SEED}")
        self.assertLess(max(starts), START_LIMIT, f"seconds to ready after a kill: {starts}")


class Syncs(unittest.TestCase):
    def test_a_segment_is_synced_when_it_is_rolled_and_not_only_at_the_next_checkpoint(self):
        node = self.enterContext(Node(start=False, properties={"log.flush.offset.checkpoint.interval.ms": "3600000"}))
        node.format()
        node.start(prefix=["env", f"LD_PRELOAD={preload(node.folder, TELL_SYNCS)}"])
        topic, now = node.create_topic("rolled", segment_ms=60000), int(time.time() * 1000)
        for timestamp in (now - 120000, now):
            node.produce(topic, 0, wire.record_batch([(None, b"v")], timestamp=timestamp))
        rolled, _active = sorted((node.data / f"{topic}-0").resolve().glob("*.log"))
        synced = f"synced {rolled.stat().st_size} bytes of {rolled}\n"
        wait_until(lambda: synced in node.log_text(), 120, lambda: synced + node.log_tail())


if __name__ == "__main__":
    unittest.main()
