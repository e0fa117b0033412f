# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A broker whose event loop is held up keeps its session and reports the stall; pipelined requests do not nest."""

import resource
import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.cluster import Cluster  # noqa: E402
from lib.node import wait_until  # noqa: E402
from lib.preload import preload  # noqa: E402
from lib.watching import metrics, watched  # noqa: E402

SLOW_WRITE = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>
#include <unistd.h>
ssize_t pwrite(int fd, const void* bytes, size_t size, off_t at) {
  if (memmem(bytes, size, "a slow write", 12)) sleep(4);
  return ((ssize_t (*)(int, const void*, size_t, off_t))dlsym(RTLD_NEXT, "pwrite"))(fd, bytes, size, at);
}
"""


class BusyLoop(unittest.TestCase):
    def test_a_stall_longer_than_the_session_is_reported_and_costs_no_leadership(self):
        session = {"broker.session.timeout.ms": "2000", "broker.heartbeat.interval.ms": "250"}
        cluster = self.enterContext(Cluster(["castellan"] * 3, session, start=False))
        library = preload(cluster.nodes[0].folder, SLOW_WRITE)
        for node in cluster.nodes:
            watched(node).format()
            node.start(wait=False, prefix=["env", f"LD_PRELOAD={library}"])
        # All three stall at once: one has the active controller in its process, and two reach it over the network.
        connections = [self.enterContext(node.wait_ready().connect(timeout=30)) for node in cluster.nodes]
        self.assertEqual(connections[0].create_topic("t", replicas=[[node.node_id] for node in cluster.nodes]), 0)
        for partition, node in enumerate(cluster.nodes):
            node.produce("t", partition, wire.record_batch([(None, b"first")]))
        for partition, connection in enumerate(connections):
            connection.send_produce("t", partition, wire.record_batch([(None, b"a slow write")]))

        def stall_is_over(node):
            now = metrics(node)
            self.assertEqual(now["kafka_controller_kafkacontroller_fencedbrokercount"], 0)
            return now['castellan_event_loop_longest_turn_seconds{loop="broker"}'] >= 4

        wait_until(lambda: all(map(stall_is_over, cluster.nodes)), 30, "the stalls are measured", interval=0.1)
        self.assertEqual([connection.produce_answer() for connection in connections], [(0, 1)] * 3)
        first = cluster.nodes[0]
        wait_until(lambda: "ms were spent in a Produce request of" in first.log_text(), 10, first.log_tail)

    def test_thousands_of_pipelined_produces_complete_when_a_follower_resumes(self):
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        cluster = self.enterContext(Cluster(["castellan"] * 3))
        cluster.create("t")
        leader, batch = cluster.leader("t"), wire.record_batch([(None, b"v")])
        leader.produce("t", 0, batch)
        connections = [self.enterContext(leader.connect(timeout=60)) for _ in range(min(2500, most // 4))]
        follower = next(node for node in cluster.nodes if node is not leader)
        follower.pause()
        for connection in connections:
            connection.send_produce("t", 0, batch)
            connection.send_produce("t", 0, batch)
        follower.process.send_signal(signal.SIGCONT)
        responses = [connection.produce_answer(number) for connection in connections for number in (1, 2)]
        self.assertEqual(sorted(responses), [(0, offset + 1) for offset in range(len(responses))])


if __name__ == "__main__":
    unittest.main()
