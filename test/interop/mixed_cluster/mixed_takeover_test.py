# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A voter's directory is taken over by the other kind of controller while the quorum runs and topics are made, and handed back."""
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.decoded_log import assert_decoded_logs_agree  # noqa: E402
from lib.effort import effort, only_in_full  # noqa: E402
from lib.quorum import Creator, Quorum  # noqa: E402


class MixedTakeoverTest(unittest.TestCase):
    def there_and_back(self, kinds, other, kill):
        with Quorum(kinds, "castellan") as quorum:
            voter = quorum.controllers[1]
            own = voter.kind
            with Creator(quorum, pause=effort(0.25, 0)) as creator:
                for kind in (other, own):
                    (voter.kill if kill else voter.stop)()
                    creator.wait_for_more()
                    voter.kind = kind
                    voter.start()
                    quorum.wait_caught_up(*quorum.controllers)
                    quorum.make_lead(voter)
                    creator.wait_for_more()
            self.assertEqual(quorum.voter_ids(), [1, 2, 3])
            quorum.wait_for_topics(creator.acknowledged)
            quorum.wait_caught_up(*quorum.controllers)
            assert_decoded_logs_agree(quorum)

    def test_theirs_by_ours_after_a_clean_stop(self):
        self.there_and_back(["castellan", "kafka", "castellan"], "castellan", kill=False)

    @only_in_full
    def test_theirs_by_ours_after_kill(self):
        self.there_and_back(["kafka", "kafka", "castellan"], "castellan", kill=True)

    @only_in_full
    def test_ours_by_theirs_after_a_clean_stop(self):
        self.there_and_back(["kafka", "castellan", "kafka"], "kafka", kill=False)

    def test_ours_by_theirs_after_kill(self):
        self.there_and_back(["castellan", "castellan", "kafka"], "kafka", kill=True)


if __name__ == "__main__":
    unittest.main()
