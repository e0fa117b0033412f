# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan balance`, and the continuous mode, against Apache Kafka's brokers."""

import unittest

from lib.balancing import BalanceCase


class ApacheKafka(BalanceCase):
    kind = "kafka"

    def test_brokers_are_filled_drained_and_decommissioned(self):
        self.go_through_a_brokers_life()


class UnderCastellansController(BalanceCase):
    kind = "kafka"
    controller_kind = "castellan"

    def test_the_continuous_mode_fills_brokers_that_report_no_load(self):
        self.set_balancer("mode=full")
        self.wait_for_counts({11: 4, 12: 4, 13: 4, 14: 4})
        self.assert_at_rest({})


if __name__ == "__main__":
    unittest.main()
