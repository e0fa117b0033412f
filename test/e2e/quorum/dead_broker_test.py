# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A broker is killed: its partitions have new leaders at once, long before its session has run out, and it may come
back at once.

KILLS sets how often.
"""

import os
import statistics
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import wait_until  # noqa: E402
from lib.quorum import Broker, Quorum  # noqa: E402

KILLS = int(os.environ.get("KILLS", 5))
SESSION = 9  # seconds, broker.session.timeout.ms
KNOWN_AFTER = 1  # seconds: a broker that dies earlier after its start is missed when its session ends


class DeadBrokerTest(unittest.TestCase):
    def setUp(self):
        self.quorum = Quorum()
        self.addCleanup(self.quorum.__exit__)
        self.dying = self.quorum.broker
        self.other = Broker(self.dying.kind, 102)
        self.addCleanup(self.other.close)
        self.other.properties["controller.quorum.bootstrap.servers"] = self.quorum.bootstrap_controllers
        self.other.format()
        self.other.start()

    def led_by_the_dying(self, topic):
        with self.other.connect(timeout=60) as connection:
            self.assertEqual(connection.create_topic(topic, replicas=[[101, 102]]), 0)
            self.assertEqual(connection.metadata([topic])[1][topic][1][0][1], 101)

    def seconds_to_new_leader(self, topic, *killed):
        with self.other.connect(timeout=60) as connection:
            for node in killed:
                node.process.kill()
            begun = time.monotonic()
            wait_until(
                lambda: connection.metadata([topic])[1][topic][1][0][1] == 102,
                2 * SESSION,
                f"102 leads {topic}",
                interval=0.001,
            )
            seconds = time.monotonic() - begun
        for node in killed:
            node.process.wait()
        return seconds

    def kill_again_and_again(self, also_killed):
        times = []
        for number in range(KILLS):
            known = time.monotonic() + KNOWN_AFTER
            self.led_by_the_dying(f"t{number}")
            wait_until(lambda: time.monotonic() >= known, SESSION, "every controller knows where the broker listens")  # noqa: B023
            also = also_killed()
            times.append(self.seconds_to_new_leader(f"t{number}", self.dying, *also))
            for node in (*also, self.dying):
                node.start()
            self.assertLess(
                self.dying.seconds_to_ready,
                SESSION,
                "its next incarnation need not wait for the session of the killed one",
            )
        print(
            f"\n{self._testMethodName}: {statistics.median(times) * 1000:.0f} ms from the kill to the new leader, "
            f"{max(times) * 1000:.0f} at most",
            file=sys.stderr,
        )
        self.assertLess(statistics.median(times), SESSION / 4)

    def test_its_partitions_have_new_leaders_at_once(self):
        self.kill_again_and_again(lambda: [])

    def test_also_when_the_active_controller_dies_with_it(self):
        self.kill_again_and_again(lambda: [self.quorum.leader()])


if __name__ == "__main__":
    unittest.main()
