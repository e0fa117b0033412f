# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""What a log has filled is on its way to the disk long before the kernel would send it, which is after 30 s."""

import ctypes
import fcntl
import struct
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster  # noqa: E402
from lib.node import wait_until  # noqa: E402
from lib.paths import castellan_binary, skip  # noqa: E402

PIECE = 4 << 20
FS_IOC_FIEMAP, FIEMAP_EXTENT_DELALLOC = 0xC020660B, 4
SYNC_FILE_RANGE_WRITE_AND_WAIT = 7
HEADER, EXTENT, MAX_EXTENTS = struct.Struct("QQIIII"), struct.Struct("QQQ16xI12x"), 4096


def only_in_memory(path, length):
    """Whether the file system has found no place on the disk yet for some of the file's first bytes."""
    asked = bytearray(HEADER.pack(0, length, 0, 0, MAX_EXTENTS, 0) + bytes(MAX_EXTENTS * EXTENT.size))
    with path.open("rb") as file:
        try:
            fcntl.ioctl(file, FS_IOC_FIEMAP, asked)
        except OSError as problem:
            skip(f"this file system does not tell where files lie: {problem}")
    extents = asked[HEADER.size :][: HEADER.unpack_from(asked)[3] * EXTENT.size]
    return any(flags & FIEMAP_EXTENT_DELALLOC for *_, flags in EXTENT.iter_unpack(extents))


def write_back(path):
    """Calls sync_file_range for the whole file, and waits for the writes."""
    with path.open("rb") as file:
        zero = ctypes.c_int64(0)
        assert ctypes.CDLL(None).sync_file_range(file.fileno(), zero, zero, SYNC_FILE_RANGE_WRITE_AND_WAIT) == 0


class WriteBack(unittest.TestCase):
    def test_leader_and_followers_send_whole_pieces_to_the_disk(self):
        with Cluster() as cluster:
            probe = cluster.nodes[0].folder / "probe"
            probe.write_bytes(bytes(PIECE))
            if not only_in_memory(probe, PIECE):
                skip("this file system places what is written at once")
            write_back(probe)
            if only_in_memory(probe, PIECE):
                skip("this file system ignores sync_file_range, as overlayfs does")
            cluster.create("t")
            cluster.wait_in_sync("t")
            load = ["--topic", "t", "--num-records", "10000", "--record-size", "1000", "--throughput", "-1"]
            client = ["--command-property", f"bootstrap.servers={cluster.bootstrap}", "acks=all"]
            subprocess.run([castellan_binary(), "producer-perf-test", *load, *client], check=True, capture_output=True)
            for node in cluster.nodes:
                segment = node.data / "t-0" / "00000000000000000000.log"
                self.assertGreater(segment.stat().st_size, 2 * PIECE)
                wait_until(lambda s=segment: not only_in_memory(s, 2 * PIECE), 15, f"{segment} is written back")


if __name__ == "__main__":
    unittest.main()
