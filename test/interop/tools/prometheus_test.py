# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Dashboards and alerts in a real Prometheus that scrapes three nodes.

STRIMZI_DASHBOARDS=FOLDER also runs each query of strimzi-kafka.json and strimzi-kraft.json in that folder.
"""

import json
import os
import re
import subprocess
import unittest
from pathlib import Path

from lib import wire
from lib.cluster import Cluster
from lib.node import wait_until
from lib.page_stage import commit
from lib.paths import ROOT
from lib.prometheus import Prometheus, program
from lib.watching import watched

# What Strimzi's Kafka and KRaft dashboards read from a node, apart from its JVM.
STRIMZI_SERIES = """
    kafka_cluster_partition_: atminisr replicascount underminisr
    kafka_controller_: controllerstats_uncleanleaderelections_total
    kafka_controller_kafkacontroller_: activecontrollercount offlinepartitionscount
    kafka_log_: log_size
    kafka_network_: socketserver_networkprocessoravgidle_percent
    kafka_server_: kafkarequesthandlerpool_requesthandleravgidle_percent socket_server_metrics_connection_count
    kafka_server_brokertopicmetrics_: bytesin_total bytesout_total messagesin_total failedfetchrequests_total
    kafka_server_brokertopicmetrics_: failedproducerequests_total totalfetchrequests_total totalproducerequests_total
    kafka_server_kafkaserver_: linux_disk_read_bytes linux_disk_write_bytes
    kafka_server_raftchannelmetrics_: incoming_byte_total outgoing_byte_total request_total response_total
    kafka_server_raftmetrics_: append_records_rate fetch_records_rate commit_latency_avg current_state current_leader
    kafka_server_raftmetrics_: current_vote current_epoch high_watermark log_end_offset
    kafka_server_replicamanager_: leadercount partitioncount underreplicatedpartitions
    process_: open_fds
"""
LABELS = {"namespace": "test", "container": "kafka", "strimzi_io_cluster": "c", "strimzi_io_name": "c-kafka"}
VARIABLES = {"job": "castellan", "__rate_interval": "1m", "kubernetes_namespace": "test", "strimzi_cluster_name": "c"}


def queries_in(value):
    if isinstance(value, dict) and "expr" in value:
        yield value["expr"]
    elif isinstance(value, dict) and str(value.get("query")).startswith("query_result("):
        yield value["query"].removeprefix("query_result")
    elif isinstance(value, (dict, list)):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from queries_in(inner)


class Dashboards(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        program("prometheus")
        cluster = cls.enterClassContext(Cluster(["castellan"] * 3, start=False))
        for node in cluster.nodes:
            watched(node).format()
            node.start(wait=False)
        for node in cluster.nodes:
            node.wait_ready()
        cluster.create("orders", 3)
        for partition in range(3):
            cluster.leader("orders", partition).produce("orders", partition, wire.record_batch([(None, b"v")] * 10))
        with cluster.leader("orders").connect() as client:
            assert client.fetch("orders", 0, 99)[0] == 1  # OFFSET_OUT_OF_RANGE
        for group in "billing", b'"\\\n\xff':
            commit(cluster.nodes, group, "orders", [1, 2, 3])
        targets = {n.http_port: {**LABELS, "kubernetes_pod_name": f"c-pool-{n.node_id}"} for n in cluster.nodes}
        cls.prometheus = cls.enterClassContext(Prometheus(targets))
        scraped_twice = "count(sum_over_time(up[1m]) >= 2)"
        wait_until(lambda: cls.prometheus.query(scraped_twice) == [3], 60, "two scrapes of each node")

    def assert_each_finds_series(self, queries):
        self.assertGreater(len(queries), 10)
        filled = [re.sub(r"\$(\w+)", lambda name: VARIABLES.get(name[1], ".*"), query) for query in queries]
        self.assertEqual([query for query in filled if not self.prometheus.query(query)], [])

    def test_each_query_of_our_dashboard_finds_series(self):
        dashboard = json.loads((ROOT / "packaging/monitoring/dashboard.json").read_text())
        self.assert_each_finds_series(list(queries_in(dashboard)))

    def test_strimzis_dashboards_find_their_series(self):
        rows = [line.split(":") for line in STRIMZI_SERIES.strip().splitlines()]
        queries = [prefix.strip() + name for prefix, names in rows for name in names.split()]
        if folder := os.environ.get("STRIMZI_DASHBOARDS"):
            for name in "strimzi-kafka.json", "strimzi-kraft.json":
                theirs = queries_in(json.loads(Path(folder, name).read_text()))
                queries += [query for query in theirs if not re.search(r"\b(jvm|container|kubelet)_", query)]
        self.assert_each_finds_series(queries)

    def test_values_agree_with_what_was_produced(self):
        for query, expected in {
            'sum(kafka_server_brokertopicmetrics_messagesin_total{topic="orders"})': 30,
            'sum(kafka_server_brokertopicmetrics_messagesin_total{topic=""})': 30,
            'sum(kafka_log_log_logendoffset{topic="orders"})': 90,
            'sum(kafka_cluster_partition_replicascount{topic="orders"})': 9,
            'sum(kafka_consumergroup_lag{consumergroup="billing"})': 24,
            "sum(kafka_consumergroup_lag_sum)": 48,
            "count(kafka_server_raftchannelmetrics_response_total > 0) >= bool 2": 1,
        }.items():
            self.assertEqual(self.prometheus.query(query), [expected], query)

    def test_each_alert_fires(self):
        cases = ROOT / "test/e2e/server/alerts_test.yml"
        subprocess.run(
            [program("promtool"), "test", "rules", cases], check=True, timeout=120, stdout=subprocess.DEVNULL
        )


if __name__ == "__main__":
    unittest.main()
