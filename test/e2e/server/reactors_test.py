# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A broker with several reactors: they start under load only, and lose nothing while work moves between them."""

import os
import re
import struct
import sys
import threading
import time
import unittest
import urllib.request
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire  # noqa: E402
from lib.cluster import Cluster, Writer  # noqa: E402
from lib.node import Node, wait_until  # noqa: E402
from lib.ports import free_ports  # noqa: E402

RANDOM = {"castellan.reactors": "4", "castellan.reactors.random.moves": "true"}
BY_LOAD = {"castellan.reactors.random.moves": "false"}
BROKER = 4


def gzip_batch(count):
    plain = wire.record_batch([(None, b"%d " % number * 40) for number in range(count)])
    tail = struct.pack(">h", 1) + plain[23:61] + zlib.compress(plain[61:], wbits=31)
    return struct.pack(">qiibI", 0, len(tail) + 9, -1, 2, wire.crc32c(tail)) + tail


def reactors_of(node):
    return {name for name in node.thread_seconds() if name.startswith("reactor-")}


def press_until(node, condition, what):
    """Six connections send expensive batches. Returns the number of records."""
    batch, done = gzip_batch(3000), threading.Event()

    def press(partition):
        sent = 0
        with node.connect(timeout=60) as connection:
            while not done.is_set():
                assert connection.produce("t", partition, batch) == (0, sent)
                sent += 3000
        return sent

    with ThreadPoolExecutor(6) as pool:
        pressing = [pool.submit(press, partition) for partition in range(6)]
        try:
            wait_until(lambda: any(one.done() for one in pressing) or condition(), 60, what)
        finally:
            done.set()
        return sum(one.result() for one in pressing)


class Reactors(unittest.TestCase):
    def test_a_second_reactor_starts_under_load_and_not_before(self):
        with Node("castellan", {**BY_LOAD, "castellan.reactors": "2"}) as node:
            node.create_topic("t", 6)
            self.assertEqual(reactors_of(node), {"reactor-0"})
            press_until(node, lambda: node.thread_seconds().get("reactor-1", 0) > 0.2, "reactor 1 does some work")
            self.assertEqual(node.stop(), 0)

    def test_the_default_follows_the_affinity_mask(self):
        with Node("castellan", {**BY_LOAD, "castellan.reactors": "0"}, start=False) as node:
            node.format()
            node.start(prefix=["taskset", "-c", str(min(os.sched_getaffinity(0)))])
            node.create_topic("t", 6)
            before = node.thread_seconds()["reactor-0"]
            press_until(node, lambda: node.thread_seconds()["reactor-0"] > before + 0.7, "reactor 0 is busy")
            self.assertEqual(reactors_of(node), {"reactor-0"})

    def test_nothing_is_lost_while_work_moves_and_leaders_fetchers_and_topics_change(self):
        with Cluster(["castellan"] * 3, RANDOM) as cluster:
            cluster.create("t", 6)
            writers = [Writer(cluster, "t", partition).start() for partition in range(6)]

            def progress():
                since = time.monotonic()
                for writer in writers:
                    writer.wait_for_next(since)

            for turn, node in enumerate(cluster.nodes):
                settings = {"num.replica.fetchers": ["2", "1", "2"][turn]}
                cluster.ask(lambda c, settings=settings: c.set_configs(BROKER, "", settings) == 0)
                cluster.create("other", 3)
                progress()
                cluster.ask(lambda c: c.delete_topic("other") == 0)
                if turn == 1:
                    self.assertEqual(node.stop(), 0)
                else:
                    node.kill()
                progress()
                node.start()
                cluster.wait_all_in_sync()
            for writer in writers:
                writer.stop()
                writer.check()
            cluster.wait_all_in_sync()
            for partition in range(6):
                replicas = [cluster.log_bytes(node, "t", partition) for node in cluster.nodes]
                self.assertTrue(replicas[0] == replicas[1] == replicas[2], f"t-{partition} is the same everywhere")
            self.assertEqual(len(reactors_of(cluster.nodes[0])), 4)

    def test_each_fetcher_has_a_session_and_their_number_changes_at_run_time(self):
        def sessions():
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as page:
                return float(
                    re.search(r"^kafka_server_fetchsessioncache_numincr\S+ (.*)", page.read().decode(), re.M)[1]
                )

        port = free_ports(1)[0]
        with Cluster(["castellan"] * 3, {"num.replica.fetchers": "1"}, start=False) as cluster:
            cluster.nodes[0].properties["castellan.http.address"] = f"127.0.0.1:{port}"
            for node in cluster.nodes:
                node.format()
                node.start(wait=False)
            for node in cluster.nodes:
                node.wait_ready()
            cluster.create("t", 90)
            wait_until(lambda: sessions() == 2, 30, "each follower has one session")
            cluster.ask(lambda c: c.set_configs(BROKER, "", {"num.replica.fetchers": "2"}) == 0)
            wait_until(lambda: sessions() >= 4, 30, "each follower has two sessions")
            writer = Writer(cluster, "t").start()
            writer.stop()
            writer.check()

    def test_recovery_and_compaction_use_their_threads(self):
        properties = {"num.recovery.threads.per.data.dir": "3", "log.cleaner.backoff.ms": "50"}
        properties["log.cleaner.io.max.bytes.per.second"] = "200"
        with Node("castellan", properties) as node:
            node.create_topic("t", 200)
            batch = wire.record_batch([(None, bytes(200_000))])
            with node.connect() as connection:
                for partition in range(200):
                    connection.produce("t", partition, batch)
            node.kill()
            node.start()
            wait_until(lambda: "recovery-1" in node.thread_seconds(), 10, "a second thread has recovered logs")
            node.create_topic("table", 2, cleanup_policy="compact", segment_ms=1, min_cleanable_dirty_ratio=0)
            for timestamp in (1, 100, 200):
                for partition in range(2):
                    node.produce("table", partition, wire.record_batch([(b"k", b"v" * 5000)], timestamp=timestamp))
            self.assertNotIn("cleaner-1", node.thread_seconds())
            with node.connect() as connection:
                self.assertEqual(connection.set_configs(BROKER, "", {"log.cleaner.threads": "2"}), 0)
            wait_until(lambda: "cleaner-1" in node.thread_seconds(), 30, "two logs are compacted at a time")
            self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
