# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Linux 5.9 and 5.10 may return 0 from a read with RWF_NOWAIT before the end of the file. See BUGS in preadv2(2)."""

import unittest

from lib import wire
from lib.node import Node
from lib.preload import preload

EMPTY_READS = """
#define _GNU_SOURCE
#include <sys/uio.h>

ssize_t preadv2(int fd, const struct iovec* to, int count, off_t position, int flags) {
  return flags & RWF_NOWAIT ? 0 : preadv(fd, to, count, position);
}
"""


class OldKernel(unittest.TestCase):
    def test_an_empty_read_that_may_not_wait_is_not_the_end_of_the_file(self):
        node = self.enterContext(Node("castellan"))
        node.create_topic("orders", segment_bytes=1 << 20)
        values = [b"%50000d" % number for number in range(50)]
        for value in values:
            node.produce("orders", 0, wire.record_batch([(None, value)]))
        node.stop()
        node.start(prefix=["env", f"LD_PRELOAD={preload(node.folder, EMPTY_READS)}"])
        node.produce("orders", 0, wire.record_batch([(None, b"last")]))
        with node.connect() as connection:
            self.assertEqual([value for _, _, value in connection.read_all("orders", 0)], [*values, b"last"])
        self.assertEqual(node.last_errors(), [])
