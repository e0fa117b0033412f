# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What a client, the log and the metrics show at each limit on requests, and that large ordinary requests pass."""

import re
import struct
import threading
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from lib import acls, wire
from lib.api_stage import succeed
from lib.messages import _Message, ask, receive, send
from lib.node import Node, wait_until
from lib.paths import sanitized
from lib.ports import free_ports

MIB = 1 << 20
INVALID_REQUEST, POLICY_VIOLATION = 42, 44


def fetch_topics(name, partitions):
    return [{"Topic": name, "Partitions": [{"Partition": index} for index in range(partitions)]}]


def response_size(connection, api, version, **fields):
    send(connection, api, version, **fields)
    return len(connection.receive().data)


class RequestLimitsTest(unittest.TestCase):
    def start(self, prefix=(), **properties):
        (self.http_port,) = free_ports(1)
        properties = {key.replace("_", "."): value for key, value in properties.items()}
        self.node = self.enterContext(
            Node(start=False, properties={"castellan.http.address": f"127.0.0.1:{self.http_port}", **properties})
        )
        self.node.format()
        self.node.start(prefix=prefix)
        self.node.create_topic("t")

    def connect(self):
        return self.enterContext(self.node.connect(timeout=60))

    def metric(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.http_port}/metrics", timeout=30) as response:
            return float(re.search(rf"^{re.escape(name)} (\S+)$", response.read().decode(), re.M)[1])

    def assert_reported(self, api, limit):
        line = rf"a {api} request of User:ANONYMOUS from 127.0.0.1 on listener \w+ exceeds the limit {limit}"
        wait_until(lambda: re.search(line, self.node.log_text()), 30, line)
        self.assertGreater(self.metric(f'castellan_request_limit_exceeded_total{{limit="{limit}"}}'), 0)

    def test_a_broker_forwards_no_array_of_more_than_a_million_elements(self):
        self.start()
        connection, names = self.connect(), range(1_000_001)
        connection.send(
            wire.DELETE_TOPICS,
            5,
            b"\0" + _Message("DeleteTopicsRequest", 5).length("[]", names) + b"\2x" * len(names) + bytes(5),
        )
        self.assertRaises(ConnectionError, connection.receive)
        self.assert_reported("DeleteTopics", "array_length")

    def test_a_request_whose_handling_would_exceed_the_limit_gets_an_error(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB)
        connection = self.connect()
        refused = ask(connection, "Fetch", 11, ReplicaId=-1, Topics=fetch_topics("n" * 30_000, 1000))
        self.assertEqual(refused["ErrorCode"], INVALID_REQUEST)
        self.assert_reported("Fetch", "request_memory")
        self.assertEqual(ask(connection, "Fetch", 11, ReplicaId=-1, Topics=fetch_topics("t", 1000))["ErrorCode"], 0)

    def test_a_response_that_exceeds_the_limit_becomes_an_error_on_both_listeners(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB)
        resources = [{"ResourceType": 2, "ResourceName": "t", "ConfigurationKeys": None}] * 4000
        for port in (self.node.port, self.node.controller_port):
            connection = self.enterContext(wire.Connection(port, timeout=60))
            results = ask(connection, "DescribeConfigs", 4, Resources=resources, IncludeDocumentation=True)["Results"]
            self.assertEqual([result["ErrorCode"] for result in results], [INVALID_REQUEST] * 4000)
            self.assertIn("castellan.request.memory.max.bytes", results[0]["ErrorMessage"])
        self.assert_reported("DescribeConfigs", "request_memory")

    def test_a_frame_above_the_limit_closes_its_connection(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB)
        with self.assertRaises(ConnectionError):
            self.connect().produce("t", 0, bytes(9 * MIB))
        self.assert_reported("Produce", "request_memory")

    def test_a_large_frame_waits_for_memory_while_small_ones_pass(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB, socket_receive_buffer_bytes=-1)
        self.node.create_topic("large", max_message_bytes=str(8 * MIB))
        batch, may_finish = wire.record_batch([(None, bytes(6 * MIB))]), threading.Event()
        holder, waiter, impatient = self.connect(), self.connect(), self.connect()

        def send_slowly(data):
            for position in range(0, len(data), 50_000):
                holder.socket.sendall(data[position : position + 50_000])
                may_finish.wait(0.3)

        holder.send_raw = send_slowly
        with ThreadPoolExecutor(2) as threads:
            self.addCleanup(may_finish.set)
            held = threads.submit(holder.produce, "large", 0, batch)
            wait_until(lambda: self.metric("castellan_request_memory_bytes") > 5 * MIB, 30, "the first frame arrives")
            self.assertRaises(ConnectionError, impatient.produce, "large", 0, batch)
            self.assert_reported("Produce", "total_memory")
            waited = threads.submit(waiter.produce, "large", 0, batch)
            self.assertEqual(self.connect().produce("t", 0, wire.record_batch([(None, bytes(10_000))])), (0, 0))
            may_finish.set()
            self.assertEqual([held.result()[0], waited.result()[0]], [0, 0])
        wait_until(lambda: self.metric("castellan_request_memory_bytes") == 0, 30, "the memory is returned")

    def test_a_produce_response_lists_a_bounded_number_of_invalid_records(self):
        self.start()
        self.node.create_topic("compacted", 3, cleanup_policy="compact")
        batch = wire.record_batch([(None, b"")] * 6000)
        data = [{"Name": "compacted", "PartitionData": [{"Index": index, "Records": batch} for index in range(3)]}]
        response = ask(self.connect(), "Produce", 9, TransactionalId=None, Acks=1, TimeoutMs=30_000, TopicData=data)
        partitions = response["Responses"][0]["PartitionResponses"]
        self.assertEqual([len(partition["RecordErrors"]) for partition in partitions], [6000, 4000, 1])

    def test_the_members_of_a_rebalance_fit_into_the_memory_together(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB, group_initial_rebalance_delay_ms=2000)
        members = [self.connect() for _ in range(20)]
        succeed(members[0], "FindCoordinator", 1, Key="g")
        succeed(members[0], "OffsetFetch", 5, GroupId="g", Topics=None)
        join = {"GroupId": "g", "ProtocolType": "other", "SessionTimeoutMs": 60_000, "RebalanceTimeoutMs": 60_000}
        for member in members:
            send(member, "JoinGroup", 3, Protocols=[{"Name": "range", "Metadata": bytes(100_000)}], **join)
        self.assertEqual({receive(member, "JoinGroup", 3)["GenerationId"] for member in members}, {1})

    def test_refused_topics_take_few_lines_of_the_log(self):
        self.start()
        topics = [{"Name": f"bad name {index}", "NumPartitions": 1, "ReplicationFactor": 1} for index in range(100)]
        ask(self.connect(), "CreateTopics", 4, Topics=topics, timeoutMs=30_000)
        wait_until(lambda: "90 more topics are not created" in self.node.log_text(), 30, "the refusals are logged")
        self.assertEqual(self.node.log_text().count("is not created:"), 10)

    @unittest.skipIf(sanitized(), "a sanitizer needs more address space")
    def test_new_partitions_count_for_the_whole_request(self):
        self.start(prefix=("prlimit", f"--data={512 * MIB}"))
        connection, names = self.connect(), [f"t{number}" for number in range(300)]
        created = [{"Name": name, "NumPartitions": 1, "ReplicationFactor": 1} for name in names]
        ask(connection, "CreateTopics", 4, Topics=created, timeoutMs=60_000)
        grown = [{"Name": name, "Count": 9000, "Assignments": None} for name in names]
        results = ask(connection, "CreatePartitions", 3, Topics=grown, TimeoutMs=60_000, ValidateOnly=True)["Results"]
        self.assertEqual([result["ErrorCode"] for result in results], [POLICY_VIOLATION] * 300)

    def test_frames_that_arrive_in_parts_do_not_block_each_other(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB, message_max_bytes=4 * MIB)
        batch = wire.record_batch([(None, bytes(1_250_000))] * 2)
        begun = threading.Barrier(16)

        def produce(connection):
            def send_in_parts(data):
                connection.socket.sendall(data[:40_000])
                begun.wait(30)
                connection.socket.sendall(data[40_000:])

            connection.send_raw = send_in_parts
            return connection.produce("t", 0, batch)[0]

        with ThreadPoolExecutor(16) as threads:
            self.assertEqual(list(threads.map(produce, [self.connect() for _ in range(16)])), [0] * 16)

    def test_produce_requests_leave_memory_for_fetches_of_the_same_principal(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB)
        for size in [500_000] * 30 + [40_000] * 20:
            self.connect().send_raw(struct.pack(">ih", size, wire.PRODUCE) + bytes(36_000))
        wait_until(lambda: self.metric("castellan_request_memory_bytes") > 11 * MIB, 30, "they have their share")
        self.assertEqual(ask(self.connect(), "Fetch", 11, ReplicaId=-1, Topics=fetch_topics("t", 1000))["ErrorCode"], 0)

    def test_announced_frames_take_no_memory_from_others(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB)
        for _ in range(50):
            self.connect().send_raw(struct.pack(">i", 2 * MIB) + bytes(100))
        self.assertEqual(self.connect().produce("t", 0, wire.record_batch([(None, bytes(900_000))])), (0, 0))

    def test_responses_that_nobody_reads_are_bounded_and_expire(self):
        self.start(castellan_request_memory_max_bytes=16 * MIB, connections_max_idle_ms=3000)
        resources = [{"ResourceType": 2, "ResourceName": "t", "ConfigurationKeys": None}] * 500
        for _ in range(20):
            connection = self.enterContext(acls.ConnectionFrom("127.0.0.1", self.node.port))
            send(connection, "DescribeConfigs", 4, Resources=resources, IncludeDocumentation=True)
        self.assert_reported("DescribeConfigs", "total_memory")
        self.assertLess(self.metric("castellan_request_memory_bytes"), 16 * MIB)
        wait_until(lambda: self.metric("castellan_request_memory_bytes") == 0, 30, "idle connections are closed")

    def test_fetch_sessions_stop_at_their_bytes_and_clients_still_read(self):
        self.start(castellan_fetch_session_cache_max_bytes=MIB)
        connection, topics = self.connect(), fetch_topics("absent", 1000)
        responses = [ask(connection, "Fetch", 11, ReplicaId=-1, SessionEpoch=0, Topics=topics) for _ in range(4)]
        self.assertEqual([response["SessionId"] != 0 for response in responses], [True, True, False, False])
        self.assertEqual(len(responses[-1]["Responses"][0]["Partitions"]), 1000)
        self.assertTrue(MIB / 2 < self.metric("castellan_fetch_session_cache_bytes") <= MIB)
        self.assert_reported("Fetch", "session_memory")

    @unittest.skipIf(sanitized(), "a sanitizer needs more address space")
    def test_large_ordinary_requests_pass_under_a_cap_of_one_gibibyte(self):
        self.start(prefix=("prlimit", f"--data={1024 * MIB}"))
        connection = self.connect()
        session = ask(connection, "Fetch", 12, ReplicaId=2, SessionEpoch=0, Topics=fetch_topics("n" * 50, 100_000))
        self.assertNotEqual(session["SessionId"], 0)
        resources = [{"ResourceType": 2, "ResourceName": "t", "ConfigurationKeys": None}]
        one = response_size(connection, "DescribeConfigs", 4, Resources=resources, IncludeSynonyms=True)
        many = response_size(connection, "DescribeConfigs", 4, Resources=resources * 50_000, IncludeSynonyms=True)
        self.assertGreater(many, 49_000 * one)
        topics = [
            {"Name": self.node.create_topic("wide", 50), "Partitions": [{"PartitionIndex": i} for i in range(50)]}
        ]
        succeed(connection, "FindCoordinator", 1, Key="g")
        succeed(connection, "OffsetCommit", 8, GroupId="g", Topics=topics)
        groups = [{"GroupId": "g", "Topics": None}] * 10_000
        self.assertGreater(response_size(connection, "OffsetFetch", 8, Groups=groups), 10_000 * 50 * 20)
