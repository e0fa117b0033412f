# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""An Apache Kafka broker that is killed beside our controllers: they see it at once, though it opens its listeners
only after it was unfenced."""

import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until  # noqa: E402
from lib.quorum import Broker, Quorum  # noqa: E402

SESSION = 9  # seconds, broker.session.timeout.ms


class DeadKafkaBrokerTest(unittest.TestCase):
    def test_its_partitions_have_new_leaders_at_once(self):
        with Quorum(["castellan"] * 3, broker_kind="kafka") as quorum:
            other = Broker("castellan", 102)
            self.addCleanup(other.close)
            other.properties["controller.quorum.bootstrap.servers"] = quorum.bootstrap_controllers
            other.format()
            other.start()
            with other.connect(timeout=60) as connection:
                self.assertEqual(connection.create_topic("t", replicas=[[101, 102]]), 0)
                quorum.broker.process.kill()
                begun = time.monotonic()
                wait_until(
                    lambda: connection.metadata(["t"])[1]["t"][1][0][1] == 102, 2 * SESSION, "102 leads", interval=0.001
                )
                seconds = time.monotonic() - begun
            quorum.broker.process.wait()
            print(f"\n{seconds * 1000:.0f} ms from the kill to the new leader", file=sys.stderr)
            self.assertLess(seconds, SESSION / 3)


if __name__ == "__main__":
    unittest.main()
