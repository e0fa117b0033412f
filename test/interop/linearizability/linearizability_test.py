# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Porcupine judges what concurrent admin clients see on a quorum under faults (doc/internals/linearizability.md).

LINEARIZABILITY_SECONDS records further histories for that long. LINEARIZABILITY_SEED repeats a sequence of faults.
"""

import os
import random
import shutil
import sys
import tempfile
import time
import unittest
from collections import Counter
from pathlib import Path
from unittest import mock

from lib import porcupine
from lib.admin_client import AdminClient
from lib.faulty_quorum import FAULTS, FaultyQuorum
from lib.node import wait_until
from lib.paths import castellan_binary, skip

CLIENTS = 6
PAUSE_SECONDS = float(os.environ.get("LINEARIZABILITY_PAUSE", 0.03))
CHANGES_AFTER_A_FAULT = 30
# A leader resigns after 1.5 s without a majority, so the shortest fault ends before that.
FAULT_SECONDS = (1.2, 2.5, 4)
ACTIONS = ("create", "delete", "allocate", "upgrade", "downgrade", "add", "remove")
REFUSED = ("create", "delete", "upgrade", "downgrade", "add")  # A refused removal is too rare for a short history.


class Recording:
    """The history of one quorum. Its folder is removed only after an expected verdict."""

    def __init__(self, seed, faults, program=None, durations=FAULT_SECONDS):
        self.folder = Path(tempfile.mkdtemp(prefix=f"castellan-linearizability-{seed}-"))
        with FaultyQuorum(seed, self.folder, program) as quorum:
            self.clients = [AdminClient(number, quorum, seed, PAUSE_SECONDS) for number in range(CLIENTS)]
            for client in self.clients:
                client.start()
            try:
                self._wait_for_changes(quorum)
                for name in faults:
                    with quorum.fault(name):
                        time.sleep(quorum.random.choice(durations))  # This is the duration of the fault.
                    self._wait_for_changes(quorum)
            finally:
                for client in self.clients:
                    client.stopping.set()
                for client in self.clients:
                    client.join()
            self._check_processes(quorum)
        self.history = [operation for client in self.clients for operation in client.history]

    def changes_by_epoch(self):
        return sum((client.changes.copy() for client in self.clients), Counter())

    def _check_processes(self, quorum):
        quorum.check_alive()
        for client in self.clients:
            if client.problem:
                raise client.problem

    def _wait_for_changes(self, quorum):
        wanted = self.changes_by_epoch().total() + CHANGES_AFTER_A_FAULT

        def has_progressed():
            self._check_processes(quorum)
            return self.changes_by_epoch().total() >= wanted

        wait_until(has_progressed, 120, f"the quorum commits changes; see {self.folder}", interval=0.1)

    def remove_files(self):
        if not os.environ.get("KEEP"):
            shutil.rmtree(self.folder)


class Linearizability(unittest.TestCase):
    def setUp(self):
        porcupine.program()
        self.seed = int(os.environ.get("LINEARIZABILITY_SEED", random.randrange(10**8)))

    def check_history(self, seed, repetitions):
        faults = random.Random(seed).sample(FAULTS * repetitions, len(FAULTS) * repetitions)
        begun = time.monotonic()
        recording = Recording(seed, faults)
        seconds = time.monotonic() - begun
        self.assertEqual(porcupine.rejected_objects(recording.history, recording.folder), [], recording.folder)
        outcomes = Counter(operation.outcome for operation in recording.history)
        epochs = len(recording.changes_by_epoch())
        # A history that shows little is linearizable too.
        self.assertGreater(outcomes["ok"], 3 * outcomes["unknown"], recording.folder)
        self.assertGreaterEqual(outcomes["unknown"], 5, recording.folder)
        self.assertGreaterEqual(epochs, 3, f"too few leaders have committed a change: {recording.folder}")
        seen = {(each.action, each.outcome) for each in recording.history}
        self.assertLessEqual({(action, "ok") for action in ACTIONS} | {(each, "refused") for each in REFUSED}, seen)
        summary = f"{seconds:.0f} s, {len(faults)} faults, {epochs} leader epochs, {dict(outcomes)}"
        print(f"seed {seed} is linearizable: {summary}", file=sys.stderr)
        recording.remove_files()

    def test_metadata_changes_are_linearizable(self):
        deadline = time.monotonic() + float(os.environ.get("LINEARIZABILITY_SECONDS", 0))
        self.check_history(self.seed, repetitions=1)
        while time.monotonic() < deadline:
            self.seed += 1
            self.check_history(self.seed, repetitions=3)

    def test_a_controller_that_responds_before_the_commit_is_rejected(self):
        program = castellan_binary().with_name("castellan-planted")
        if not program.exists():
            skip(f"needs {program}: not built")
        with mock.patch.dict(os.environ, CASTELLAN_PLANTED_FAULT="answer-before-commit"):
            recording = Recording(self.seed, ["isolate-leader"] * 2, program, durations=[3])
        rejected = porcupine.rejected_objects(recording.history, recording.folder)
        print(f"seed {self.seed} with a planted fault is not linearizable for {rejected}", file=sys.stderr)
        self.assertTrue(rejected, recording.folder)
        recording.remove_files()


if __name__ == "__main__":
    unittest.main()
