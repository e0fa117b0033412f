# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The requests of one connection wait together for a paused follower (doc/internals/decisions/0011-pipelining.md)."""

import contextlib
import itertools
import socket
import struct
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import messages, secure, wire
from lib.messages import ask
from lib.node import Node, wait_until
from lib.paused_follower import PausedFollowerCase, log_end

DEPTH = 64
OFFSETS = "__consumer_offsets"
NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT = 6, 7
LOGIN = "PLAIN", "alice", secure.PASSWORD


def send_records(connection: wire.Connection, numbers: range, size: int = 0, has_id: bool = True) -> list[int]:
    """Sends each number in a request of its own, and returns the correlation ids."""
    for number in numbers:
        producer = (7, 0, number) if has_id else ()
        connection.send_produce("t", 0, wire.record_batch([(b"%d" % number, bytes(size))], *producer))
    return list(range(connection.correlation - len(numbers) + 1, connection.correlation + 1))


class PipeliningCase(PausedFollowerCase):
    def assert_appends_only(self, leader: Node, count: int, topic: str = "t") -> None:
        """Checks that the log stays at that size while another connection's request waits for its timeout."""
        wait_until(lambda: log_end(leader, topic) >= count, 30, f"{topic} has {count} records")
        self.wait_for_timeout(leader, 300)
        self.assertEqual(log_end(leader, topic), count)

    def wait_for_timeout(self, leader: Node, milliseconds: int) -> None:
        partition = int(leader.properties["node.id"])
        with leader.connect() as other:
            other.send_produce("t", partition, wire.record_batch([(None, b"")]), timeout_ms=milliseconds)
            self.assertEqual(other.produce_answer()[0], REQUEST_TIMED_OUT)

    def assert_acknowledged(self, connection: wire.Connection, sent: list[int], first_offset: int = 0) -> None:
        expected = [(0, first_offset + index) for index in range(len(sent))]
        self.assertEqual([connection.produce_answer(correlation) for correlation in sent], expected)

    def assert_stored(self, leader: Node, count: int) -> None:
        with leader.connect() as connection:
            self.assertEqual([int(key) for _, key, _ in connection.read_all("t", 0)], list(range(count)))


class Overlap(PipeliningCase):
    def check_produce(self, depth: int) -> None:
        leader = self.cluster.node(1)
        client = self.enterContext(leader.connect(timeout=30))
        with self.paused_follower(leader):
            sent = send_records(client, range(100))
            self.assert_appends_only(leader, depth)
        self.assert_acknowledged(client, sent)
        self.assert_stored(leader, 100)

    def check_commits(self, depth: int) -> None:
        def commit(offset: int) -> dict[str, object]:
            return {"GroupId": "g", "Topics": [{"Name": "t", "Partitions": [{"CommittedOffset": offset}]}]}

        def error_of(response: dict) -> int:
            return response["Topics"][0]["Partitions"][0]["ErrorCode"]

        self.cluster.ask(lambda connection: not ask(connection, "FindCoordinator", 1, Key="g")["ErrorCode"])
        leader = self.cluster.leader(OFFSETS)
        client = self.enterContext(leader.connect(timeout=30))
        wait_until(lambda: not error_of(ask(client, "OffsetCommit", 8, **commit(0))), 30, "the first commit")
        before, first = log_end(leader, OFFSETS), client.correlation + 1
        with self.paused_follower(leader):
            for offset in range(1, 101):
                messages.send(client, "OffsetCommit", 8, **commit(offset))
            messages.send(client, "OffsetFetch", 5, GroupId="g", Topics=None)
            self.assert_appends_only(leader, before + depth, OFFSETS)
        errors = [error_of(messages.receive(client, "OffsetCommit", 8, first + index)) for index in range(100)]
        self.assertEqual(errors, [0] * 100)
        fetched = messages.receive(client, "OffsetFetch", 5)
        self.assertEqual(fetched["Topics"][0]["Partitions"][0]["CommittedOffset"], 100)

    def test_a_full_queue_waits_together_and_keeps_its_order(self) -> None:
        self.start_cluster()
        self.check_produce(DEPTH)
        self.check_commits(DEPTH)

    def test_a_producer_without_idempotence_has_one_unacknowledged_batch_in_the_log(self) -> None:
        self.start_cluster()
        leader = self.cluster.node(1)
        client = self.enterContext(leader.connect(timeout=30))
        with self.paused_follower(leader):
            sent = send_records(client, range(100), has_id=False)
            self.assert_appends_only(leader, 1)
        self.assert_acknowledged(client, sent)
        self.assert_stored(leader, 100)

    def test_the_waiting_batches_of_a_broken_connection_are_not_appended(self) -> None:
        self.start_cluster()
        leader = self.cluster.node(1)
        with self.paused_follower(leader), leader.connect() as client:
            send_records(client, range(50), has_id=False)
            self.assert_appends_only(leader, 1)
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        # Each of these takes a round of replication, as each of the waiting batches would.
        offsets = [leader.produce("t", 0, wire.record_batch([(None, b"later")])) for _ in range(20)]
        self.assertLessEqual(offsets[-1], 21)

    def test_nothing_overlaps_with_a_depth_of_1(self) -> None:
        self.start_cluster({"castellan.connection.pipeline.depth": "1"})
        self.check_produce(1)
        self.check_commits(1)


class Logins(PipeliningCase):
    def start_with_sessions_of(self, milliseconds: int) -> tuple[Node, wire.Connection]:
        """Returns the leader, and a connection that has logged in."""
        settings = {
            "sasl.enabled.mechanisms": "PLAIN",
            "plain.sasl.jaas.config": f'{secure.PLAIN} user_alice="{secure.PASSWORD}";',
            "connections.max.reauth.ms": milliseconds,
        }
        port = self.start_cluster(USERS=("SASL_PLAINTEXT", settings))["USERS"]
        return self.cluster.node(1), self.enterContext(secure.connect(port, login=LOGIN))

    def test_a_reauthentication_waits_for_the_queue_and_nothing_passes_it(self) -> None:
        for queued in DEPTH, 10:
            with self.subTest(queued=queued):
                leader, client = self.start_with_sessions_of(600_000)
                with self.paused_follower(leader):
                    earlier = send_records(client, range(queued))
                    messages.send(client, "SaslHandshake", 1, Mechanism="PLAIN")
                    messages.send(client, "SaslAuthenticate", 2, AuthBytes=f"\0alice\0{secure.PASSWORD}")
                    later = send_records(client, range(queued, 100))
                    self.assert_appends_only(leader, queued)
                self.assert_acknowledged(client, earlier)
                self.assertEqual(messages.receive(client, "SaslHandshake", 1, earlier[-1] + 1)["ErrorCode"], 0)
                self.assertEqual(messages.receive(client, "SaslAuthenticate", 2, earlier[-1] + 2)["ErrorCode"], 0)
                self.assert_acknowledged(client, later, queued)
                self.assert_stored(leader, 100)

    def test_an_expired_session_gets_its_responses_and_appends_nothing_more(self) -> None:
        leader, client = self.start_with_sessions_of(3000)
        with self.paused_follower(leader):
            earlier = send_records(client, range(10))
            self.wait_for_timeout(leader, 3000)
            send_records(client, range(10, 20))
            self.assert_appends_only(leader, 10)
        self.assert_acknowledged(client, earlier)
        self.assertRaises(wire.Closed, client.receive)
        self.assert_stored(leader, 10)


class Quotas(PipeliningCase):
    def set_byte_rate(self, leader: Node, rate: int) -> None:
        entry = {
            "Entity": [{"EntityType": "client-id", "EntityName": "limited"}],
            "Ops": [{"Key": "producer_byte_rate", "Value": rate}],
        }
        with leader.connect(timeout=30) as admin:
            self.assertEqual(ask(admin, "AlterClientQuotas", 1, Entries=[entry])["Entries"][0]["ErrorCode"], 0)

    def test_the_queue_ends_with_the_request_that_exceeds_the_quota(self) -> None:
        self.start_cluster()
        leader = self.cluster.node(1)
        self.set_byte_rate(leader, 100)  # Ten seconds' worth may come at once, which is seven of these requests.
        client = self.enterContext(wire.Connection(leader.port, timeout=30, client_id="limited"))
        with self.paused_follower(leader):
            sent = send_records(client, range(DEPTH), size=25)
            self.assert_appends_only(leader, 8)
        responses = [messages.receive(client, "Produce", 3, correlation) for correlation in sent[:8]]
        offsets = [response["Responses"][0]["PartitionResponses"][0]["BaseOffset"] for response in responses]
        self.assertEqual(offsets, list(range(8)))
        self.assertGreater(responses[-1]["ThrottleTimeMs"], 0)
        self.set_byte_rate(leader, 10**6)
        self.assert_acknowledged(client, sent[8:], 8)
        self.assert_stored(leader, DEPTH)


class CleanStop(PipeliningCase):
    def test_each_request_that_waits_for_a_follower_gets_a_response(self) -> None:
        self.start_cluster()
        leader = self.cluster.node(1)
        client = self.enterContext(leader.connect(timeout=60))
        with self.paused_follower(leader):
            sent = send_records(client, range(DEPTH))
            self.assert_appends_only(leader, DEPTH)
            leader.process.terminate()
            errors = [client.produce_answer(correlation)[0] for correlation in sent]
        self.assertEqual(errors, [NOT_LEADER_OR_FOLLOWER] * DEPTH)
        self.assertRaises(wire.Closed, client.receive)
        self.assertEqual(leader.process.wait(60), 0)

    def test_each_stored_batch_of_a_queue_that_never_empties_gets_a_response(self) -> None:
        node = self.enterContext(Node("castellan"))
        node.create_topic("t", flush_messages=1)
        responses = []
        with node.connect(timeout=60) as client, contextlib.suppress(ConnectionError):
            send_records(client, range(DEPTH))
            for number in itertools.count(DEPTH):
                responses.append(client.produce_answer(len(responses) + 1))
                send_records(client, range(number, number + 1))
                if number == 4 * DEPTH:
                    node.process.terminate()
        self.assertEqual(node.process.wait(60), 0)
        node.start()
        stored = wait_until(lambda: max(log_end(node, "t"), 0), 30, "the partition has a leader")
        self.assertLessEqual(stored, len(responses))
        self.assertLessEqual({offset for error, offset in responses if not error}, set(range(stored)))
        self.assert_stored(node, stored)


if __name__ == "__main__":
    unittest.main()
