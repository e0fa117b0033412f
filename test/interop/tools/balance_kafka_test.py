# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan balance`, and the continuous mode, against Apache Kafka's brokers."""

import unittest

from lib.balancing import BalanceCase


class ApacheKafka(BalanceCase):
    kind = "kafka"

    def test_brokers_are_filled_drained_and_decommissioned(self):
        self.go_through_a_brokers_life()

    def test_no_move_stops_writes_and_a_log_directory_is_drained(self):
        self.assertEqual(self.admin.create_topic("one", configs={"min.insync.replicas": "2"}, replicas=[[11]]), 0)
        self.balance("drain --brokers 11", 2, "one-0: A broker of Apache Kafka")
        self.balance(f"drain --brokers 11 --log-dir {self.first.data}", says="the broker's copy of the metadata log")


class UnderCastellansController(BalanceCase):
    kind = "kafka"
    controller_kind = "castellan"

    def test_the_continuous_mode_fills_brokers_that_report_no_load(self):
        self.set_balancer("mode=full")
        self.wait_for_counts({11: 4, 12: 4, 13: 4, 14: 4})
        self.assert_at_rest({})


if __name__ == "__main__":
    unittest.main()
