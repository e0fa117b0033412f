# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A bad sector that only sendfile meets takes its log directory offline. An error of the socket does not."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.node import Node, wait_until
from lib.preload import preload
from lib.sharing import Queue

# The first sendfile fails with ERROR. After EIO, so does each read of that file.
FAILING_SEND = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <sys/stat.h>
#include <sys/types.h>
static _Atomic ino_t failed;
static ino_t inode(int fd) {
  struct stat status;
  return fstat(fd, &status) ? -1 : status.st_ino;
}
ssize_t sendfile(int to, int fd, off_t* at, size_t length) {
  if (!failed) return failed = inode(fd), errno = ERROR, -1;
  return ((ssize_t (*)(int, int, off_t*, size_t))dlsym(RTLD_NEXT, "sendfile"))(to, fd, at, length);
}
ssize_t preadv2(int fd, const void* to, int count, off_t at, int flags) {
  if (ERROR == EIO && inode(fd) == failed) return errno = EIO, -1;
  return ((ssize_t (*)(int, const void*, int, off_t, int))dlsym(RTLD_NEXT, "preadv2"))(fd, to, count, at, flags);
}
"""
PROPERTIES = {"castellan.log.scrub.bytes.per.second": "0", "share.coordinator.state.topic.num.partitions": "1"}


class FailedSend(unittest.TestCase):
    def begin(self, error):
        self.node = self.enterContext(Node("castellan", PROPERTIES))
        self.node.stop()
        library = preload(self.node.folder, FAILING_SEND.replace("ERROR", error))
        self.node.start(prefix=["env", f"LD_PRELOAD={library}"])
        self.queue = Queue(self.node, "orders")
        self.queue.feed(1, size=100_000)

    def fetch(self):
        with self.node.connect() as connection:
            return connection.fetch("orders", 0, 0)

    def expect_failed_directory(self):
        wait_until(lambda: not self.node.running(), 30, "the node exits without its only directory")
        self.assertRegex(self.node.log_text(), r"offline.*orders-0/0+\.log: Input/output error")

    def test_a_fetch_finds_the_bad_sector(self):
        self.begin("EIO")
        self.assertRaises(ConnectionError, self.fetch)
        self.expect_failed_directory()

    def test_a_share_fetch_finds_the_bad_sector(self):
        self.begin("EIO")
        with self.queue.member() as member:

            def is_disconnected():
                try:
                    member.poll(MaxWaitMs=500)
                except ConnectionError:
                    return True
                return False

            wait_until(is_disconnected, 60, "the response fails")
        self.expect_failed_directory()

    def test_an_error_of_the_socket_only_closes_the_connection(self):
        self.begin("EHOSTUNREACH")
        self.assertRaises(ConnectionError, self.fetch)
        self.queue.feed(1)
        self.assertEqual(self.fetch()[:2], (0, 2))


if __name__ == "__main__":
    unittest.main()
