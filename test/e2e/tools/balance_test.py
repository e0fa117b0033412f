# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan balance` against real brokers with records."""

import json
import signal
import subprocess
import unittest

from lib import acls, wire
from lib.balancing import BROKER, FOLLOWER_LIST, FOLLOWER_RATE, LEADER_LIST, LEADER_RATE, TOPIC, BalanceCase
from lib.messages import ask
from lib.node import wait_until
from lib.paths import castellan_binary
from lib.quorum import Quorum

CORDONED = {"cordoned.log.dirs": "*"}


class Commands(BalanceCase):
    def test_brokers_are_filled_drained_and_decommissioned(self):
        self.go_through_a_brokers_life()

    def test_refusals_errors_and_dry_runs_change_nothing(self):
        before = self.placement()
        self.balance("drain --brokers 12,13,14", 2, "t-0, t-1, t-2")
        self.balance("drain --brokers 77", 1, "has no broker 77. Its brokers are 11,12,13,14")
        self.balance("drain --brokers 11 --log-dir /nowhere", 1, f"It has {self.first.data}")
        self.balance(f"drain --brokers 12 --log-dir {self.brokers[12].data}", 2, "Drain the whole broker")
        self.balance("decommission --brokers 12 --dry-run", says="t-0: 11,12 -> 11,1")
        model = self.first.folder / "model.json"
        model.write_text(self.balance("status --json", 2))
        command = [castellan_binary(), "balance", "rebalance", "--json", "--from", model]
        self.assertEqual(subprocess.check_output(command, text=True), self.balance("rebalance --dry-run --json"))
        self.assertEqual((self.placement(), self.all_settings()), (before, {}))

    def test_the_replication_factor_rises_and_falls_but_not_below_the_minimum_isr(self):
        self.assertEqual(self.admin.set_configs(TOPIC, "t", {"min.insync.replicas": "2"}), 0)
        for factor in (4, 2):
            self.balance(f"replication-factor --topics t --to {factor}")
            self.assertEqual({len(replicas) for replicas in self.placement()}, {factor})
        self.balance("replication-factor --topics t --to 1", 2, "min.insync.replicas")
        self.assert_at_rest({})

    def test_an_interrupted_command_cancels_its_moves_and_keeps_the_operators_throttles(self):
        self.assertEqual(self.admin.set_configs(TOPIC, "t", {LEADER_LIST: "*"}), 0)
        self.assertEqual(self.admin.set_configs(BROKER, "11", {LEADER_RATE: "2000"}), 0)
        operators = {"t": {LEADER_LIST: "*"}, 11: {LEADER_RATE: "2000"}}
        tool = self.begin_slowly("rebalance --max-moves 2")
        wait_until(lambda: FOLLOWER_LIST in self.all_settings()["t"], 30, "the first broker shows the list")
        during = self.all_settings()
        self.assertTrue(during["t"].pop(FOLLOWER_LIST).startswith("2147483647:2147483647,"))
        self.assertEqual({name: during[name] for name in operators}, operators)
        self.assertEqual(during[13][FOLLOWER_RATE], "1000")
        self.assertEqual(sum(13 in move["AddingReplicas"] for move in self.moving()), 2)
        tool.send_signal(signal.SIGINT)
        self.assertIn("Interrupted", tool.communicate(timeout=60)[0])
        self.assertEqual((tool.returncode, self.moving(), self.all_settings()), (2, [], operators))

    def test_the_moves_of_a_killed_command_are_resumed_or_cancelled(self):
        self.begin_slowly("rebalance").kill()
        self.balance("status", 2, "A reassignment is running")
        self.balance("cancel", says="Cancelled reassignments")
        self.assertEqual((self.moving(), self.all_settings()), ([], {}))
        self.begin_slowly("drain --brokers 12 --max-moves 1").kill()
        self.balance("drain --brokers 12")
        self.assertEqual(self.counts()[12], 0)
        self.assert_at_rest({12: CORDONED})

    def test_status_reports_a_throttle_that_was_left(self):
        marked = {"castellan.balance.throttle.owner": "tool", LEADER_RATE: "1"}
        self.assertEqual(self.admin.set_configs(BROKER, "11", marked), 0)
        self.assertEqual(self.admin.set_configs(TOPIC, "t", {LEADER_LIST: "2147483647:2147483647,0:11"}), 0)
        self.balance("status", 2, "broker 11, topic t: An earlier command has left a throttle")
        self.balance("undrain --brokers 12")
        self.assertEqual(self.all_settings(), {})

    def test_a_rate_that_an_operator_has_changed_since_is_kept(self):
        self.begin_slowly("rebalance").kill()
        self.assertEqual(self.admin.set_configs(BROKER, "11", {LEADER_RATE: "777"}), 0)
        wait_until(lambda: self.all_settings()[11][LEADER_RATE] == "777", 30, "the broker shows the rate")
        self.balance("cancel")
        self.assertEqual(self.all_settings(), {11: {LEADER_RATE: "777"}})

    def test_a_rebalance_waits_for_moves_that_no_list_marks(self):
        self.assertEqual(self.admin.set_configs(TOPIC, "t", {LEADER_LIST: "*", FOLLOWER_LIST: "*"}), 0)
        self.begin_slowly("rebalance").kill()
        self.balance("rebalance --timeout 2", 2, "The timeout has passed")

    def test_the_throttle_is_raised_when_producers_begin_to_exceed_it(self):
        self.assertEqual(self.admin.create_topic("busy", replicas=[[11]]), 0)
        self.fill("busy", 1)
        tool = self.begin_slowly("replication-factor --topics busy --to 2")

        def has_ended():
            self.first.produce("busy", 0, wire.record_batch([(None, bytes(20_000))]))
            return tool.poll() is not None

        wait_until(has_ended, 120, "the new replica catches up", 0.05)
        self.assertIn("The throttle of broker 11 is raised", tool.communicate()[0])
        self.assertEqual((tool.returncode, len(self.placement("busy")[0])), (0, 2))

    def test_reassignments_towards_a_dead_broker_do_not_hold_up_a_drain(self):
        self.assertEqual(self.admin.create_topic("stuck", replicas=[[11]] * 2), 0)
        self.brokers[14].stop()
        partitions = [{"PartitionIndex": index, "Replicas": [11, 14]} for index in range(2)]
        ask(self.admin, "AlterPartitionReassignments", 0, Topics=[{"Name": "stuck", "Partitions": partitions}])
        self.balance("drain --brokers 12 --max-moves 1 --timeout 60")
        self.assertEqual((self.counts()[12], len(self.moving())), (0, 2))

    def test_a_receiver_dies_and_is_decommissioned(self):
        tool = self.begin_slowly("rebalance")
        self.brokers[14].kill()
        wait_until(lambda: "wait for broker 14" in tool.stdout.readline(), 60, "the tool reports the broker")
        tool.kill()
        self.balance("status", 2, "waits for broker 14, which is fenced")
        self.balance("undrain --brokers 14", 2, "start it first")
        self.balance("decommission --brokers 14", says="Broker 14 is unregistered")
        self.assertEqual(self.counts()[14], 0)
        self.balance("rebalance")  # resumes its moves to the other broker
        self.assert_at_rest({})

    def test_no_reassignment_is_cancelled_that_has_the_only_in_sync_replica(self):
        configs = {"unclean.leader.election.enable": "true"}
        self.assertEqual(self.admin.create_topic("u", configs=configs, replicas=[[12]]), 0)
        self.brokers[14].stop()
        target = [{"Name": "u", "Partitions": [{"PartitionIndex": 0, "Replicas": [13, 14]}]}]
        ask(self.admin, "AlterPartitionReassignments", 0, Topics=target)
        wait_until(lambda: 13 in self.admin.replicas(["u"])["u"][0][2], 60, "the new replica is in sync")
        self.brokers[12].stop()
        wait_until(lambda: self.admin.replicas(["u"])["u"][0][2] == [13], 60, "the old replica has left the ISR")
        self.balance("cancel", 2, "u-0: The reassignment continues")
        self.assertEqual(self.admin.replicas(["u"])["u"][0][0], 13)
        self.balance("decommission --brokers 12,14 --timeout 60", 2, "u-0: A reassignment adds a replica")
        self.assertEqual(self.counts()[12], 0)

    def test_a_log_directory_is_drained(self):
        drained = f"{self.first.data}2"
        planned = json.loads(self.balance(f"drain --brokers 11 --log-dir {drained} --dry-run --json"))["moves"]
        self.assertEqual([move["log_dir"] for move in planned], [str(self.first.data)] * 4)
        self.balance(f"drain --brokers 11 --log-dir {drained}/ --max-moves 3")
        directories = ask(self.admin, "DescribeLogDirs", 4, Topics=None)["Results"]
        self.assertEqual([one["LogDir"] for one in directories if one["Topics"]], [str(self.first.data)])
        self.assert_at_rest({11: {"cordoned.log.dirs": drained}})
        self.balance(f"undrain --brokers 11 --log-dir {drained}")
        self.assertEqual(self.all_settings(), {})

    def test_can_stop_counts_in_sync_replicas_and_voters_and_can_wait(self):
        self.balance("can-stop --brokers 12,13")
        self.balance("can-stop --brokers 1", 2, "The quorum needs 1 of its 1 voters")
        self.assertFalse(json.loads(self.balance("can-stop --brokers 11,12 --json", 2, "t-0, t-1"))["ok"])
        self.brokers[12].kill()
        self.balance("can-stop --brokers 11", 2, "t-0, t-1")
        self.wait_for_brokers(3)
        self.balance("can-stop --brokers 11 --timeout 1", 2, "The timeout has passed")
        self.balance("rebalance", 2, "broker 12: A fenced broker has replicas")
        self.brokers[12].start(wait=False)
        self.balance("can-stop --brokers 11 --timeout 60", says="It is safe to stop 11")

    def test_a_cordon_in_the_configuration_file_is_named(self):
        self.brokers[14].restart(properties=CORDONED)
        self.balance("undrain --brokers 14", 2, "Remove cordoned.log.dirs from its configuration file")


class Voters(unittest.TestCase):
    def test_a_voter_that_has_just_stopped_does_not_count(self):
        quorum = self.enterContext(Quorum(["castellan"] * 3))
        command = [castellan_binary(), "balance", "can-stop", "--bootstrap-server", quorum.broker.bootstrap]
        leader, _ = quorum.create("a")
        stopped, other = (node for node in quorum.controllers if node is not leader)
        command += ["--brokers", str(other.node_id)]
        subprocess.run([*command, "--timeout", "60"], check=True, capture_output=True)
        stopped.kill()
        self.assertIn("only 1 that are caught up", subprocess.run(command, capture_output=True, text=True).stderr)


class Authorized(BalanceCase):
    properties = {**acls.AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}  # noqa: RUF012

    def test_a_broker_with_a_topic_that_the_principal_cannot_see_is_not_decommissioned(self):
        self.assertEqual(self.admin.create_topic("secret", replicas=[[11, 14]]), 0)
        self.fill("secret", 1)
        acls.grant(self.admin, "deny all topic secret")
        self.balance("can-stop --brokers 14", 2, "secret: Brokers have replicas of these topics")
        self.brokers[14].stop()
        self.balance("decommission --brokers 14", 2, "secret: Brokers have replicas of these topics")
        self.balance("decommission --brokers 13 --dry-run", 2, "DESCRIBE")

    def test_nothing_moves_beside_a_hidden_topic_even_if_none_of_its_replicas_runs(self):
        self.assertEqual(self.admin.create_topic("secret", replicas=[[14]]), 0)
        self.brokers[14].stop()
        acls.grant(self.admin, "deny all topic secret")
        for words in ("status", "rebalance", "drain --brokers 12", "decommission --brokers 14"):
            self.balance(words, 2, "secret: Brokers have replicas of these topics")
        self.assertEqual((self.placement(), self.all_settings()), ([[11, 12]] * 8, {}))

    def test_an_authorization_error_names_the_right(self):
        acls.grant(self.admin, "all topic t", "deny alter_configs topic t")
        self.balance("rebalance", 1, "the principal needs ALTER_CONFIGS on all topics")


if __name__ == "__main__":
    unittest.main()
