# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""`castellan balance` against a cluster of Apache Kafka."""

import unittest

from lib.balancing import BalanceCase


class ApacheKafka(BalanceCase):
    kind = "kafka"

    def test_brokers_are_filled_drained_and_decommissioned(self):
        self.go_through_a_brokers_life()


if __name__ == "__main__":
    unittest.main()
