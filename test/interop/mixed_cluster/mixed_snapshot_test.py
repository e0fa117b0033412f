# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Snapshots of the metadata that one kind of controller wrote bring up controllers of the other kind."""
import contextlib
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.decoded_log import assert_decoded_logs_agree  # noqa: E402
from lib.node import wait_until  # noqa: E402
from lib.quorum import Quorum  # noqa: E402

# Snapshots often, segments small, and little kept. Apache Kafka ends when one write is larger than a segment, as when a broker with many
# partitions comes back.
SMALL = {"metadata.log.max.record.bytes.between.snapshots": "10000", "internal.metadata.log.segment.bytes": "65536",
         "metadata.max.retention.bytes": "100000"}


ENOUGH_BYTES = 200000


def log_size(controller):
    with contextlib.suppress(FileNotFoundError):  # it is deleting
        return sum(path.stat().st_size for path in controller.metadata_log.glob("*.log"))
    return 0


def log_start(controller):
    return min(int(path.stem) for path in controller.metadata_log.glob("*.log"))


class MixedSnapshotTest(unittest.TestCase):
    def brought_up(self, kinds, kind):
        """A voter of that kind that was away while the others wrote snapshots and deleted their logs, and a new one; then each leads."""
        with Quorum(kinds, "castellan", properties=SMALL) as quorum:
            away = next(c for c in quorum.controllers if c.kind == kind)
            others = [c for c in quorum.controllers if c is not away]
            quorum.create("before")
            quorum.wait_caught_up(*quorum.controllers)
            end = quorum.log_ends()[away]
            away.kill()
            names = ["before"]

            def gone_after_more():
                # Many are needed only until enough segments are there to delete the first.
                for _ in range(5 if max(map(log_size, others)) < ENOUGH_BYTES else 0):
                    names.append(f"{len(names)}-" + "x" * 100)
                    quorum.create(names[-1], timeout=60)
                return min(map(log_start, others)) > end
            # Apache Kafka deletes once a minute.
            wait_until(gone_after_more, 120, lambda: f"the logs begin at {[log_start(c) for c in others]}", interval=0.5)
            away.start()
            new = quorum.new_controller(4, kind, properties=SMALL)
            quorum.add_voter(new, kind="castellan")
            quorum.remove_voter(next(c for c in others if c is not quorum.leader()), kind="kafka")
            quorum.wait_caught_up(*quorum.controllers)
            for controller in (away, new):
                self.assertGreater(log_start(controller), end)
                quorum.make_lead(controller)
                names.append(f"by-{controller.node_id}")
                quorum.create(names[-1])
                # A broker that begins with nothing learns all of it from each.
                quorum.broker.stop()
                for path in (quorum.broker.data / "__cluster_metadata-0").iterdir():
                    path.unlink()
                quorum.broker.start()
                quorum.wait_for_topics(names)
            assert_decoded_logs_agree(quorum)

    def test_ours_bring_up_theirs(self):
        self.brought_up(["castellan", "kafka", "castellan"], "kafka")

    def test_theirs_bring_up_ours(self):
        self.brought_up(["kafka", "castellan", "kafka"], "castellan")


if __name__ == "__main__":
    unittest.main()
