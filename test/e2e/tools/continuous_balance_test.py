# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""castellan.balance.mode on real brokers with records."""

import subprocess
import unittest

from lib.balancing import BROKER, FOLLOWER_RATE, LEADER_LIST, TOPIC, BalanceCase
from lib.messages import ask
from lib.node import wait_until
from lib.paths import castellan_binary

INVALID_REQUEST = 42


class ContinuousMode(BalanceCase):
    def directories(self):
        """The number of replicas in each log directory of the first broker, or None during a copy."""
        results = ask(self.admin, "DescribeLogDirs", 4, Topics=None)["Results"]
        held = [[one for topic in directory["Topics"] for one in topic["Partitions"]] for directory in results]
        return None if any(one["IsFutureKey"] for some in held for one in some) else [len(some) for some in held]

    def test_new_brokers_are_filled_and_a_dead_one_is_emptied(self):
        self.set_balancer("mode=full broker.failure.ms=2000")
        self.wait_for_counts({11: 4, 12: 4, 13: 4, 14: 4})
        self.assert_at_rest({})
        self.brokers[14].kill()
        # The spread of the repaired replicas is a plan of its own.
        wait_until(lambda: sorted(self.counts().values()) == [0, 5, 5, 6] and not self.all_settings(), 60, self.counts)
        self.assertEqual(self.counts()[14], 0)
        self.assert_at_rest({})
        self.assertIn("Broker 14 counts as dead", self.nodes[0].log_text())

    def test_a_drain_and_the_controller_work_on_one_cordon(self):
        self.set_balancer("mode=repair max.moves.per.broker=1")
        self.balance("drain --brokers 12 --max-moves 1")
        self.assertEqual(self.counts()[12], 0)
        wait_until(lambda: self.all_settings() == {12: {"cordoned.log.dirs": "*"}}, 90, self.all_settings)

    def test_the_throttle_holds_a_move_back_until_it_is_raised(self):
        self.set_balancer("mode=full throttle.bytes.per.second=1000")
        wait_until(lambda: self.all_settings().get(13, {}).get(FOLLOWER_RATE) == "1000", 60, self.all_settings)
        self.balance("status", 2, "A reassignment is running")
        self.set_balancer("throttle.bytes.per.second=100000000")
        self.wait_for_counts({11: 4, 12: 4, 13: 4, 14: 4})

    def test_a_broker_empties_a_cordoned_log_directory_and_fills_it_again(self):
        self.set_balancer("mode=repair")
        self.assertEqual(self.admin.set_configs(BROKER, "11", {"cordoned.log.dirs": f"{self.first.data}2"}), 0)
        wait_until(lambda: self.directories() == [8, 0], 60, self.directories)
        for broker in (13, 14):
            self.balance(f"drain --brokers {broker}")
        self.balance("undrain --brokers 11")
        self.assertEqual(self.directories(), [8, 0])
        self.set_balancer("mode=full")
        wait_until(lambda: self.directories() == [4, 4], 60, self.directories)
        self.assert_at_rest({broker: {"cordoned.log.dirs": "*"} for broker in (13, 14)})

    def test_the_settings_are_the_defaults_of_a_command(self):
        self.set_balancer("exclude.topics=t throttle.bytes.per.second=1000")
        self.balance("rebalance", says="Partitions changed: 0.")
        self.balance("rebalance --exclude-topics other --timeout 4", 2, "The timeout has passed")
        self.balance("replication-factor --topics t --to 1", says="Partitions changed: 8.")
        self.set_balancer("mode=repair")
        self.balance("drain --brokers 12 --disk-limit 90", 2, "Raise castellan.balance.disk.limit.percent instead")

    def test_bad_settings_are_refused(self):
        for name, key, value in [("", "mode", "on"), ("", "exclude.topics", "("), ("11", "mode", "full")]:
            self.assertEqual(self.admin.set_configs(BROKER, name, {f"castellan.balance.{key}": value}), INVALID_REQUEST)

    def test_the_doctor_reports_a_throttle_that_was_left(self):
        self.assertEqual(self.admin.set_configs(BROKER, "11", {"castellan.balance.throttle.owner": "tool"}), 0)
        self.assertEqual(self.admin.set_configs(TOPIC, "t", {LEADER_LIST: "2147483647:2147483647,0:11"}), 0)
        command = [castellan_binary(), "doctor", "--bootstrap-server", self.first.bootstrap]
        finding = "the balancer's throttles are set for: broker 11, topic t"
        wait_until(lambda: finding in subprocess.run(command, capture_output=True, text=True).stdout, 30, finding)


if __name__ == "__main__":
    unittest.main()
