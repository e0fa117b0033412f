# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The broker lease on real processes: silent controllers, a paused leader, a broken heartbeat connection."""

import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.messages import ask  # noqa: E402
from lib.node import wait_until  # noqa: E402
from lib.paths import skip, system_under_test  # noqa: E402
from lib.preload import preload  # noqa: E402
from lib.quorum import Broker, Quorum  # noqa: E402

LEADER_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER = 5, 6
BATCH = wire.record_batch([(None, b"value")])
# Writes to the metadata log hang while the working directory has a file named "hang".
HANGING_METADATA_LOG = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
static ssize_t forward(const char* name, int fd, const void* bytes, size_t size, off_t position) {
  char link[64], path[4096] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, "__cluster_metadata-0"))
    while (access("hang", F_OK) == 0) usleep(10000);
  return ((ssize_t(*)(int, const void*, size_t, off_t))dlsym(RTLD_NEXT, name))(fd, bytes, size, position);
}
ssize_t pwrite(int fd, const void* b, size_t n, off_t at) { return forward("pwrite", fd, b, n, at); }
ssize_t pwrite64(int fd, const void* b, size_t n, off64_t at) { return forward("pwrite64", fd, b, n, at); }
"""


def produce(node):
    with node.connect(timeout=30) as connection:
        return connection.produce("t", 0, BATCH, acks=1)[0]


def error_and_leader(node):
    with node.connect() as connection:
        return tuple(connection.metadata(["t"])[1]["t"][1][0][:2])


class Lease(unittest.TestCase):
    def start(self, session_ms, heartbeat_ms, idle_ms=500):
        """Only the controller is given the session timeout: the brokers have to ask for it."""
        if system_under_test() != "castellan":
            skip("Apache Kafka has no lease")
        properties = {"broker.session.timeout.ms": str(session_ms), "metadata.max.idle.interval.ms": str(idle_ms)}
        quorum = Quorum(["castellan"], start=False, properties=properties)
        self.enterContext(quorum)
        self.controller, self.leader = quorum.controllers[0], quorum.broker
        self.follower = self.enterContext(Broker("castellan", 102))
        for broker in (self.leader, self.follower):
            broker.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
            broker.properties["broker.heartbeat.interval.ms"] = str(heartbeat_ms)
        quorum.start()
        self.follower.format()
        self.follower.start()
        with self.leader.connect() as connection:
            self.assertEqual(connection.create_topic("t", replicas=[[101, 102]]), 0)
        self.leader.produce("t", 0, BATCH)

    def wait_for_log(self, text):
        wait_until(lambda: text in self.leader.log_text(), 30, f"the leader logs '{text}'")

    def test_without_a_controller_records_are_accepted_as_long_as_the_follower_fetches(self):
        self.start(session_ms=2000, heartbeat_ms=200)
        self.wait_for_log("lasts 1100 ms")
        self.controller.pause()
        self.wait_for_log("has no lease")
        self.assertEqual(produce(self.leader), 0)
        self.follower.pause()
        self.assertEqual(produce(self.leader), NOT_LEADER_OR_FOLLOWER)
        self.assertEqual(error_and_leader(self.leader), (0, 101), "consumers still find the leader")
        with self.leader.connect() as connection:
            self.assertEqual(len(connection.read_all("t", 0)), 2)
        self.controller.process.send_signal(signal.SIGCONT)
        self.wait_for_log("holds its lease again")
        wait_until(lambda: produce(self.leader) == 0, 30, "the leader accepts records without its follower")

    def test_a_leader_that_was_paused_and_replaced_acknowledges_nothing(self):
        self.start(session_ms=2000, heartbeat_ms=200)
        self.wait_for_log("lasts 1100 ms")
        with self.leader.connect(timeout=30) as connection:
            self.leader.pause()
            wait_until(lambda: error_and_leader(self.follower) == (0, 102), 30, "the follower leads")
            self.controller.pause()  # so nobody tells the former leader
            connection.send_produce("t", 0, BATCH, acks=1)
            self.leader.process.send_signal(signal.SIGCONT)
            self.assertEqual(connection.produce_answer()[0], NOT_LEADER_OR_FOLLOWER)

    def test_a_leader_whose_metadata_log_hangs_loses_the_lease_also_without_idle_records(self):
        self.start(session_ms=3000, heartbeat_ms=200, idle_ms=0)
        self.leader.stop()
        self.leader.start(prefix=["env", f"LD_PRELOAD={preload(self.leader.folder, HANGING_METADATA_LOG)}"])

        def elect_preferred(leader):
            with self.follower.connect() as connection:
                wanted = [{"Topic": "t", "Partitions": [0]}]
                ask(connection, "ElectLeaders", 1, ElectionType=0, TopicPartitions=wanted, TimeoutMs=30000)
            return error_and_leader(self.follower) == (0, leader)

        wait_until(lambda: elect_preferred(101), 30, "the first broker leads again")
        with self.follower.connect() as connection:
            order = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Replicas": [102, 101]}]}]
            ask(connection, "AlterPartitionReassignments", 0, TimeoutMs=30000, Topics=order)
        wait_until(lambda: produce(self.leader) == 0, 30, "it accepts records")
        (self.leader.folder / "hang").touch()
        wait_until(lambda: elect_preferred(102), 30, "the follower leads")
        self.wait_for_log("its metadata is outdated")
        self.assertEqual(produce(self.leader), NOT_LEADER_OR_FOLLOWER)
        self.assertEqual(error_and_leader(self.leader), (LEADER_NOT_AVAILABLE, -1))
        (self.leader.folder / "hang").unlink()
        self.wait_for_log("holds its lease again")

    def test_a_broken_connection_ends_the_lease_without_waiting_for_a_heartbeat(self):
        self.start(session_ms=600_000, heartbeat_ms=200_000)
        self.wait_for_log("lasts 594000 ms")
        self.follower.pause()
        self.assertEqual(produce(self.leader), 0)
        self.controller.kill()
        self.wait_for_log("has no lease")
        self.assertEqual(produce(self.leader), NOT_LEADER_OR_FOLLOWER)


if __name__ == "__main__":
    unittest.main()
