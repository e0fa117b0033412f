# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""An operator removes files of a partition. The log and the doctor say what follows, and their commands work."""

import os
import re
import shutil
import subprocess
import unittest

from lib import wire
from lib.doctor import DoctorCase
from lib.node import wait_until
from lib.paths import castellan_binary
from lib.runbook import SeparateRoles


def remove_segments(broker, *bases):
    for base in bases:
        for file in (broker.data / "t-0").glob(f"{base:020}.*"):
            file.unlink()


def offsets(broker):
    """Returns what a consumer reads from the beginning, or None after an error."""
    with broker.connect() as connection:
        error, start = connection.list_offset("t", 0, -2)
        try:
            return None if error else [offset for offset, _, _ in connection.read_all("t", 0, start)]
        except ValueError:
            return None


class RemovedSegments(DoctorCase):
    def setUp(self):
        """Offsets 0 to 49, ten in each segment."""
        self.cluster = self.enterContext(SeparateRoles())
        self.first, self.second, _ = self.cluster.brokers
        with self.first.connect(timeout=30) as connection:
            settings = {"internal.segment.bytes": "1700"}
            wait_until(lambda: connection.create_topic("t", configs=settings, replicas=[[101, 102]]) == 0, 30, "t")
        for _ in range(50):
            self.first.produce("t", 0, wire.record_batch([(None, bytes(100))]))

    def finding(self, target, check):
        (found,) = (one for one in self.findings(target) if one["check"] == check)
        return f"{found['problem']} {found['remedy']}"

    def test_delete_records_ends_the_wait_of_consumers(self):
        self.second.stop()
        self.first.stop()
        remove_segments(self.first, 0, 10)
        texts = [self.finding(self.first, "missing-segments")]
        self.first.start()
        wait_until(
            lambda: offsets(self.first) is None and "Consumers wait" in self.first.log_text(), 30, self.first.log_tail
        )
        texts.append(self.finding(self.first, "missing-segments"))
        texts.append(self.finding(["--bootstrap-server", self.first.bootstrap], "missing-segments"))
        for words in ("the oldest segments are missing", "Consumers wait, because"):
            texts.append(next(line for line in self.first.log_text().splitlines() if words in line))
        (command,) = {re.search(r"echo '.*offsets\.json", text)[0] for text in texts}

        tools = self.folder()
        (tools / "kafka-delete-records.sh").symlink_to(castellan_binary())
        environment = {**os.environ, "PATH": f"{tools}:{os.environ['PATH']}"}
        command = command.replace("HOST:PORT", self.first.bootstrap)
        subprocess.run(command, shell=True, cwd=tools, env=environment, check=True, capture_output=True, timeout=60)
        self.assertEqual(offsets(self.first), list(range(20, 50)))
        for target in (self.first, ["--bootstrap-server", self.first.bootstrap]):
            self.assertNotIn("missing-segments", [one["check"] for one in self.findings(target)])

    def test_a_repair_says_how_much_it_copies_and_the_doctor_names_other_losses(self):
        self.second.stop()
        remove_segments(self.second, 0, 20)
        self.assertIn("offsets 0 to 9", self.finding(self.second, "missing-segments"))
        self.assertIn(f"{20:020}.log", self.finding(self.second, "damaged-log"))
        self.second.start()
        wait_until(lambda: self.findings(self.second) == [], 30, lambda: self.findings(self.second), interval=0.2)
        self.assertRegex(self.second.log_text(), r"Their 1700 bytes are copied again .* kafka-delete-records\.sh")
        self.assertEqual(offsets(self.first), list(range(50)))

        self.second.stop()
        shutil.rmtree(self.second.data / "t-0")
        self.assertIn(str(self.second.data / "t-0"), self.finding(self.second, "lost-folder"))


if __name__ == "__main__":
    unittest.main()
