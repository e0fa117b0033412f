# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The sequential model accepts and rejects short histories whose verdict is known."""

import tempfile
import unittest
from pathlib import Path

from lib import porcupine

# An operation is (call, return, action, outcome, value, argument).
LINEARIZABLE = {
    "overlapping-allocations": [(1, 4, "allocate", "ok", 1000), (2, 3, "allocate", "ok", 0)],
    "unknown-without-effect": [(1, 2, "allocate", "unknown"), (3, 4, "allocate", "ok", 0)],
    "unknown-with-late-effect": [(1, 2, "create", "unknown"), (3, 4, "delete", "refused"), (5, 6, "delete", "ok", 7)],
    "many-unknown": [*[(n, n, "allocate", "unknown") for n in range(200)], (300, 301, "allocate", "ok", 100_000)],
    "feature-levels": [(1, 2, "upgrade", "ok", 0, 2), (3, 4, "upgrade", "refused", 0, 1), (5, 6, "downgrade", "ok")],
    "voter-returns": [(1, 2, "add", "refused"), (3, 4, "remove", "ok"), (5, 6, "add", "ok")],
}
NOT_LINEARIZABLE = {
    "block-allocated-twice": [(1, 4, "allocate", "ok", 0), (2, 3, "allocate", "ok", 0)],
    "blocks-out-of-order": [(1, 2, "allocate", "ok", 1000), (3, 4, "allocate", "ok", 0)],
    "unknown-with-two-effects": [(1, 2, "allocate", "unknown"), (3, 4, "allocate", "ok", 2000)],
    "effect-before-the-call": [(1, 2, "delete", "ok", 7), (3, 4, "create", "unknown")],
    "topic-created-twice": [(1, 2, "create", "ok", 7), (3, 4, "create", "ok", 8)],
    "topic-lost": [(1, 2, "create", "ok", 7), (3, 4, "delete", "refused")],
    "topic-with-another-id": [(1, 2, "create", "ok", 7), (3, 4, "delete", "ok", 8)],
    "upgrade-lost": [(1, 2, "upgrade", "ok", 0, 2), (3, 4, "upgrade", "ok", 0, 1)],
    "downgrade-to-a-higher-level": [(1, 2, "downgrade", "ok", 0, 1)],
    "voter-removed-twice": [(1, 2, "remove", "ok"), (3, 4, "remove", "ok")],
    "voter-added-twice": [(1, 2, "add", "ok")],
}


class Model(unittest.TestCase):
    def test_exactly_the_histories_that_are_not_linearizable_are_rejected_and_drawn(self):
        history = [
            porcupine.Operation(client, name, action, call, returned, *response)
            for name, operations in (LINEARIZABLE | NOT_LINEARIZABLE).items()
            for client, (call, returned, action, *response) in enumerate(operations)
        ]
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertEqual(porcupine.rejected_objects(history, folder), sorted(NOT_LINEARIZABLE))
        self.assertEqual({picture.stem for picture in folder.glob("*.html")}, set(NOT_LINEARIZABLE))


if __name__ == "__main__":
    unittest.main()
