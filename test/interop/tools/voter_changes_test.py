# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Apache Kafka's kafka-metadata-quorum adds and removes Castellan's voters under load."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from e2e.quorum import quorum_membership_test
from lib import maven
from lib.effort import effort


def setUpModule():
    maven.libraries()


class VoterChanges(unittest.TestCase):
    one_three_five_one = quorum_membership_test.Membership.one_three_five_one

    def test_one_to_three_to_five_to_one_by_apache_kafkas_tool(self):
        self.one_three_five_one(pause=effort(0.1, 0), kind="kafka")


if __name__ == "__main__":
    unittest.main()
