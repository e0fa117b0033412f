# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Writes marked.tar.xz with the program that CASTELLAN_BIN names, which must be that of commit 9f03f918."""

import subprocess
import sys
import tarfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1]))
from lib.node import Node, wait_until  # noqa: E402
from lib.paths import castellan_binary  # noqa: E402
from lib.sealed_segments import append, segment, stored_keys  # noqa: E402


def main() -> None:
    with Node(properties={"log.cleaner.backoff.ms": "100", "log.segment.delete.delay.ms": "0"}) as node:
        node.create_topic("lost", segment_bytes=1 << 20)
        node.create_topic("compacted", segment_bytes=1 << 20, cleanup_policy="compact", min_cleanable_dirty_ratio=0)
        append(node, "lost", "abcdefghij")
        append(node, "compacted", "abxxcdxxefgxh")
        wait_until(lambda: stored_keys(node, "compacted") == "abcdefgxh", 60, "compaction")
        node.stop()
        segment(node, "lost", 4).unlink()
        subprocess.run([castellan_binary(), "salvage", node.data / "lost-0"], check=False)
        assert list(node.data.glob("lost-0/*.gap")), "the listing has marked the gap"
        node.start()
        node.kill()
        for name in (".lock", "castellan.reserve"):
            (node.data / name).unlink()
        with tarfile.open(HERE / "marked.tar.xz", "w:xz") as archive:
            archive.add(node.data, "node-1")


if __name__ == "__main__":
    main()
