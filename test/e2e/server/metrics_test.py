# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Metrics by topic, partition, group, request and directory agree with what the clients did."""

import concurrent.futures
import re
import shutil
import signal
import time
import unittest

from lib import acls, wire
from lib.cluster import Cluster
from lib.messages import ask
from lib.node import Node, wait_until
from lib.page_stage import commit
from lib.paths import ROOT, sanitized
from lib.preload import preload
from lib.transactions import GROUP, node_of
from lib.watching import get, metrics, watched

TOPIC = "kafka_server_brokertopicmetrics_"
REQUEST = "kafka_network_requestmetrics_"
BROKER = 4  # a resource type
TEN = wire.record_batch([(b"key", b"value")] * 10)

# Holds the recovery thread in its first read while the file $GATE exists.
HELD_RECOVERY = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>
ssize_t preadv2(int fd, const void* to, int count, off_t at, int flags) {
  char name[16];
  prctl(PR_GET_NAME, name);
  while (!strncmp(name, "recovery", 8) && !access(getenv("GATE"), F_OK)) usleep(10000);
  return ((ssize_t (*)(int, const void*, int, off_t, int))dlsym(RTLD_NEXT, "preadv2"))(fd, to, count, at, flags);
}
"""


class MetricsCase(unittest.TestCase):
    def expect(self, node, expected):
        """None stands for a series that is absent."""

        def differences():
            values = metrics(node)
            return {name: values.get(name) for name, value in expected.items() if values.get(name) != value}

        wait_until(lambda: not differences(), 30, lambda: f"expected values instead of {differences()}", interval=0.1)


class OneNode(MetricsCase):
    def setUp(self):
        self.node = self.enterContext(watched(Node("castellan", {"log.cleaner.backoff.ms": "50"}, start=False)))
        self.node.format()
        self.client = self.enterContext(self.node.start().connect(timeout=60))

    def test_the_reason_for_a_refused_batch_is_logged_at_a_bounded_rate(self):
        self.assertEqual(self.client.create_topic("b", configs={"max.message.bytes": "100"}), 0)
        wait_until(lambda: self.client.produce("b", 0, TEN)[0] == 10, 30, "the partition has a leader")
        begun = time.monotonic()
        for _ in range(200):
            self.assertEqual(self.client.produce("b", 0, TEN)[0], 10)
        most = time.monotonic() - begun + 3
        line = r"a batch for b-0 from client \S+ at 127.0.0.1 is refused with MESSAGE_TOO_LARGE: .*the limit is"
        found = wait_until(lambda: re.findall(line, self.node.log_text()), 30, self.node.log_tail)
        self.assertLess(len(found), most)

    def test_one_kind_of_refusal_does_not_keep_another_out_of_the_log(self):
        self.node.create_topic("compacted", cleanup_policy="compact")
        self.node.create_topic("recent", message_timestamp_before_max_ms=1000)
        without_key = wire.record_batch([(None, b"value")], timestamp=1)
        for topic, error in (("compacted", 87), ("recent", 32)):
            self.assertEqual(self.client.produce(topic, 0, without_key)[0], error)
        for text in ("is refused with INVALID_RECORD", "is refused with INVALID_TIMESTAMP"):
            wait_until(lambda text=text: text in self.node.log_text(), 10, self.node.log_tail)

    def test_traffic_and_failures_are_counted_by_topic_and_in_total(self):
        self.node.create_topic("a", 2)
        self.assertEqual(self.client.create_topic("b", configs={"max.message.bytes": "100"}), 0)
        for partition in 0, 0, 1:
            self.assertEqual(self.client.produce("a", partition, TEN)[0], 0)
        self.assertEqual(self.client.produce("b", 0, TEN)[0], 10)
        self.assertEqual(self.client.produce("b", 0, TEN, acks=2)[0], 21)
        self.assertEqual(self.client.produce("missing", 0, TEN)[0], 3)
        self.assertEqual(len(self.client.fetch("a", 0, 0)[2]), 2 * len(TEN))
        self.assertEqual(self.client.fetch("b", 0, 99)[0], 1)
        self.assertEqual(self.client.delete_records("a", 0, 4), (0, 4))
        self.assertEqual(self.client.create_topic("a"), wire.TOPIC_ALREADY_EXISTS)
        expected = {}
        for name, (total, a, b) in {
            "messagesin": (30, 30, 0),
            "bytesin": (3 * len(TEN), 3 * len(TEN), 0),
            "bytesout": (2 * len(TEN), 2 * len(TEN), 0),
            "bytesrejected": (len(TEN), 0, len(TEN)),
            "totalproducerequests": (6, 3, 2),
            "failedproducerequests": (0, 0, 0),
            "totalfetchrequests": (2, 1, 1),
            "failedfetchrequests": (0, 0, 0),
        }.items():
            for labels, value in ("", total), ('{topic="a"}', a), ('{topic="b"}', b), ('{topic="missing"}', None):
                expected[f"{TOPIC}{name}_total{labels}"] = value
        for name, value in {"size": 2 * len(TEN), "logstartoffset": 4, "logendoffset": 20, "numlogsegments": 1}.items():
            expected[f'kafka_log_log_{name}{{topic="a",partition="0"}}'] = value
        for request, error, count in (
            ("Produce", "NONE", 3),
            ("Produce", "MESSAGE_TOO_LARGE", 1),
            ("Produce", "UNKNOWN_TOPIC_OR_PARTITION", 1),
            ("Fetch", "OFFSET_OUT_OF_RANGE", 1),
            ("CreateTopics", "TOPIC_ALREADY_EXISTS", 1),
        ):
            expected[f'{REQUEST}errors_total{{request="{request}",error="{error}"}}'] = count
        self.expect(self.node, expected)

        self.assertEqual(self.client.delete_topic("a"), 0)
        wait_until(lambda: not any('topic="a"' in name for name in metrics(self.node)), 30, "its series are gone")
        self.node.create_topic("a")
        self.expect(self.node, {f'{TOPIC}messagesin_total{{topic="a"}}': 0, f"{TOPIC}messagesin_total": 30})

    def test_the_parts_of_the_request_time_add_up(self):
        self.node.create_topic("t")
        self.assertEqual(self.client.fetch("t", 0, 0, max_wait_ms=300)[0], 0)
        labels = '{request="Fetch",listener="PLAINTEXT"}'
        self.expect(self.node, {f"{REQUEST}throttletimems_count{labels}": 1})
        values = metrics(self.node)
        parts = [
            values[f"{REQUEST}{part}timems_sum{labels}"] for part in ("remote", "requestqueue", "local", "responsesend")
        ]
        self.assertAlmostEqual(sum(parts), values[f"{REQUEST}totaltimems_sum{labels}"], places=3)
        self.assertGreater(parts[0], 250)
        self.assertGreater(min(parts), 0)

    def test_the_setting_bounds_the_series_and_can_turn_them_off(self):
        self.node.create_topic("t", 3)
        commit([self.node], "g", "t", [0, 0, 0])

        def with_limit(limit):
            self.assertEqual(self.client.set_configs(BROKER, "", {"castellan.metrics.max.series": str(limit)}), 0)

            def bounded():
                values = metrics(self.node)
                series = [name for name in values if "topic=" in name]
                return len(series) <= limit and (series, values["castellan_metrics_omitted_series"])

            return wait_until(bounded, 30, f"at most {limit} series")

        everything, omitted = with_limit(1000)
        self.assertEqual((len(everything), omitted), (2 * 8 + 1 + 8 * 10 + 3 * 2, 0))
        some, omitted = with_limit(30)
        self.assertEqual((len(some), omitted), (2 * 8 + 1 + 10, len(everything) - 27))
        self.assertIn('kafka_consumergroup_lag_sum{consumergroup="g",topic="t"}', some)
        self.assertEqual(with_limit(0), ([], 0))
        self.expect(self.node, {"kafka_server_replicamanager_partitioncount": 8, f"{TOPIC}bytesin_total": 0})
        self.assertNotEqual(self.client.set_configs(BROKER, "", {"castellan.metrics.max.series": "-1"}), 0)

    def test_many_offsets_and_any_group_id_are_reported_once_to_each_scraper(self):
        self.node.create_topic("t", 700)
        self.node.produce("t", 699, TEN)
        long = "x" * (1000 if sanitized() else 30000)  # each of the 700 records repeats it
        for group in "a", "b", b'"\xff', long, long + "x":
            commit([self.node], group, "t", [3] * 700)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for values in pool.map(metrics, [self.node] * 4):
                sums = {name: lag for name, lag in values.items() if name.startswith("kafka_consumergroup_lag_sum")}
                self.assertEqual(list(sums.values()), [7] * 5)
                self.assertIn('kafka_consumergroup_lag_sum{consumergroup="\\"\ufffd",topic="t"}', sums)
                self.assertLess(max(map(len, sums)), 400)
                self.assertEqual(sum(name.startswith("kafka_consumergroup_lag{") for name in values), 5 * 700)
                self.assertEqual(values["kafka_server_replicamanager_partitioncount"], 705)

    def test_more_groups_than_one_slice_holds_are_counted_once(self):
        self.node.create_topic("t")
        commit([self.node], "first", "t", [0])
        topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 0}]}]
        for number in range(1200):
            ask(self.client, "OffsetCommit", 8, GroupId=f"g{number}", Topics=topics)
        names = 'group_count{protocol="classic"}', "offset_count", "offset_commit_total"
        self.expect(self.node, {f"kafka_server_groupcoordinatormetrics_{name}": 1201 for name in names})

    def test_syncs_compaction_and_free_space_are_reported_with_documented_labels(self):
        configs = {"cleanup.policy": "compact", "segment.ms": "1", "flush.messages": "1"}
        self.assertEqual(self.client.create_topic("t", configs=configs), 0)

        def has_compacted():
            self.node.produce("t", 0, wire.record_batch([(b"key", b"value")] * 10))
            return metrics(self.node)["castellan_log_compactions_total"]

        wait_until(has_compacted, 30, "a compaction", interval=0.1)
        values, directory = metrics(self.node), f'{{logDirectory="{self.node.data}"}}'
        self.assertTrue(0 < values["kafka_log_logcleaner_cleaner_recopy_percent"] < 100)
        self.assertLess(values["kafka_log_logcleanermanager_time_since_last_run_ms"], 10000)
        self.assertGreater(values["kafka_log_logflushstats_logflushrateandtimems_count"], 1)
        for log in "metadata", "partitions":
            self.assertGreater(values[f'castellan_fsync_seconds_sum{{log="{log}"}}'], 0)
        disk = shutil.disk_usage(self.node.data)
        self.assertEqual(values[f"castellan_log_directory_capacity_bytes{directory}"], disk.total)
        self.assertAlmostEqual(
            values[f"castellan_log_directory_free_bytes{directory}"], disk.free, delta=disk.total / 50
        )

        commit([self.node], "g", "t", [0])
        rows = re.findall(r"^\| `(\w+)` \| \w+ \| (.*?) \|", (ROOT / "doc/reference/metrics.md").read_text(), re.M)
        documented = {name: {"le", *labels.split(", ")} for name, labels in rows}
        for series in metrics(self.node):
            name = series.split("{")[0]
            labels = documented.get(name) or documented[name.rsplit("_", 1)[0]]
            self.assertLessEqual(set(re.findall(r'(\w+)="', series)), labels, series)

    def test_a_corrupt_compacted_log_is_uncleanable(self):
        configs = {"segment.ms": "1", "cleanup.policy": "compact", "min.compaction.lag.ms": "3600000"}
        self.assertEqual(self.client.create_topic("t", configs=configs), 0)

        def has_rolled():
            self.node.produce("t", 0, wire.record_batch([(b"key", b"value")]))
            return metrics(self.node)['kafka_log_log_numlogsegments{topic="t",partition="0"}'] > 2

        wait_until(has_rolled, 30, "three segments")
        with (self.node.data / "t-0" / f"{0:020}.log").open("r+b") as segment:
            segment.seek(-3, 2)
            segment.write(b"bad")
        self.assertEqual(self.client.set_configs(2, "t", {"min.compaction.lag.ms": "0"}), 0)
        uncleanable = f'kafka_log_logcleanermanager_uncleanable_partitions_count{{logDirectory="{self.node.data}"}}'
        self.expect(self.node, {uncleanable: 1})
        self.assertEqual(self.client.delete_topic("t"), 0)
        self.expect(self.node, {uncleanable: 0})

    def test_recovery_progress_is_served_while_the_node_starts(self):
        self.node.create_topic("t", 3)
        for partition in range(3):
            self.node.produce("t", partition, TEN)
        self.node.kill()
        gate = self.node.folder / "gate"
        gate.touch()
        library = preload(self.node.folder, HELD_RECOVERY)
        self.node.start(wait=False, prefix=["env", f"LD_PRELOAD={library}", f"GATE={gate}"])
        wait_until(lambda: get(self.node, "/live")[0] == 200, 30, "HTTP is served")
        remaining = f'kafka_log_logmanager_remaininglogstorecover{{dir="{self.node.data}"}}'
        self.expect(self.node, {remaining: 3})
        gate.unlink()
        self.expect(self.node, {remaining: 0, 'kafka_log_log_logendoffset{topic="t",partition="2"}': 10})


class ThreeNodes(MetricsCase):
    def start(self, **properties):
        self.cluster = self.enterContext(Cluster(["castellan"] * 3, properties, start=False))
        for node in self.cluster.nodes:
            watched(node).format()
            node.start(wait=False)
        for node in self.cluster.nodes:
            node.wait_ready()
        with self.cluster.node(1).connect(timeout=30) as admin:
            self.assertEqual(admin.create_topic("t", replicas=[[1], [2], [3]]), 0)
        for partition, node in enumerate(self.cluster.nodes):
            node.produce("t", partition, TEN)
        commit(self.cluster.nodes, "g", "t", [1, 2, 3])
        return node_of(self.cluster.nodes, (GROUP, "g"))

    @staticmethod
    def lags(*lags):
        series = {
            f'kafka_consumergroup_lag{{consumergroup="g",topic="t",partition="{i}"}}': v for i, v in enumerate(lags)
        }
        return {**series, 'kafka_consumergroup_lag_sum{consumergroup="g",topic="t"}': sum(filter(None, lags))}

    def test_lag_and_isr_follow_a_broker_that_hangs(self):
        coordinator = self.start(**{"replica.lag.time.max.ms": "2000"})
        self.expect(coordinator, self.lags(9, 8, 7))
        others = [node for node in self.cluster.nodes if node is not coordinator]
        others.sort(key=lambda node: metrics(node)["kafka_controller_kafkacontroller_activecontrollercount"])
        hanging, follower = others
        with coordinator.connect(timeout=30) as client:
            self.assertEqual(client.create_topic("r", replicas=[[node.node_id for node in (coordinator, *others)]]), 0)
            coordinator.produce("r", 0, TEN)
            hanging.pause()
            self.addCleanup(hanging.process.send_signal, signal.SIGCONT)
            self.assertEqual(client.produce("r", 0, TEN, acks=1)[0], 0)
        labels = '{topic="r",partition="0"}'
        state = {"replicascount": 3, "insyncreplicascount": 2, "underreplicated": 1, "atminisr": 1, "underminisr": 0}
        self.expect(coordinator, {f"kafka_cluster_partition_{name}{labels}": value for name, value in state.items()})
        self.expect(coordinator, {f"castellan_partition_follower_lag{labels}": 10})
        self.expect(coordinator, self.lags(*(None if i == hanging.node_id else 10 - i for i in (1, 2, 3))))
        fetcher = f'{{clientId="ReplicaFetcherThread-0-{coordinator.node_id}",{labels[1:]}'
        self.expect(follower, {f"kafka_server_fetcherlagmetrics_consumerlag{fetcher}": 0})
        hanging.process.send_signal(signal.SIGCONT)
        self.expect(coordinator, {f"castellan_partition_follower_lag{labels}": 0})

    def test_lag_needs_no_right_to_describe_the_topic(self):
        coordinator = self.start(**acls.AUTHORIZER, **{"super.users": acls.ANONYMOUS})
        with coordinator.connect(timeout=30) as admin:
            acls.grant(admin, "all cluster", "all group *", "all topic __*")
        leader = next(node for node in self.cluster.nodes if node is not coordinator)
        leader.restart(properties={"super.users": None})
        self.expect(coordinator, self.lags(9, 8, 7))
        self.assertIn("is denied Describe on Topic t", leader.log_text())
        # The count includes the requests that came before the restarted node had loaded its ACLs.
        denials = metrics(leader)["castellan_authorization_denials_total"]
        self.expect(coordinator, self.lags(9, 8, 7))
        self.assertEqual(metrics(leader)["castellan_authorization_denials_total"], denials)


if __name__ == "__main__":
    unittest.main()
