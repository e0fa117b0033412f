# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""python_file.py FILE FOLDER: runs one file's tests in this process, and leaves the tally in FOLDER/tally.

The process is the file's own: its nodes, its ports and what it has loaded go with it.
"""

import importlib.util
import os
import sys
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "test"))
from lib import node  # noqa: E402
from runner import sanitizers  # noqa: E402
from runner.tally import Tally  # noqa: E402


class Result(unittest.TestResult):
    """Tells each test's end as it comes."""

    def __init__(self, tally: Tally, folder: Path) -> None:
        super().__init__()
        self.tally, self.folder = tally, folder
        self.started = 0.0

    def startTest(self, test: unittest.TestCase) -> None:
        super().startTest(test)
        self.started = time.monotonic()
        node.forget_errors()

    def stopTest(self, test: unittest.TestCase) -> None:
        super().stopTest(test)
        sanitizers.tell(self.folder, test.id(), self.tally)

    def addSuccess(self, test: unittest.TestCase) -> None:
        self.tally.passed += 1
        print(f"passed {test.id()} in {time.monotonic() - self.started:.1f} s", flush=True)

    def addSkip(self, test: unittest.TestCase, reason: str) -> None:
        self.tally.skip(test.id(), reason)

    def wrong(self, test, err) -> None:
        if err[0] is SystemExit:  # SIGTERM; unittest would go on with the next test
            self.stop()
        why = self._exc_info_to_string(err, test)  # type: ignore[attr-defined]
        self.tally.fail(test.id(), "\n" + why, node.last_errors())

    def addFailure(self, test, err) -> None:
        self.wrong(test, err)

    def addError(self, test, err) -> None:
        self.wrong(test, err)

    def addSubTest(self, test, subtest, err) -> None:
        if err is not None:
            self.wrong(subtest, err)


def run(path: Path, folder: Path) -> Tally:
    # test/e2e and test/interop may both have a storage_test.py: the folder belongs to the name.
    name, tally = f"{path.parents[1].name}.{path.stem}", Tally()
    sys.path.insert(0, str(path.parent))
    try:
        spec = importlib.util.spec_from_file_location(name, path)
        assert spec and spec.loader
        module = sys.modules[name] = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)
        unittest.defaultTestLoader.loadTestsFromModule(module).run(Result(tally, folder))
    except unittest.SkipTest as reason:
        tally.skip(name, str(reason))
    except Exception as error:  # a file that cannot be loaded must not count as no tests
        tally.fail(name, f"cannot be loaded: {error!r}")
    sanitizers.tell(folder, name, tally)  # of what a class or module had started
    print(f"{name} took {sum(os.times()[:4]):.0f} CPU s, with what it started", flush=True)
    return tally


if __name__ == "__main__":
    run(Path(sys.argv[1]).resolve(), Path(sys.argv[2])).write(Path(sys.argv[2]) / "tally")
