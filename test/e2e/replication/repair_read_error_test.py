# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A repair does not take a file that it cannot look up for one that retention has deleted."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib.cluster import Cluster
from lib.failing_disks import create_and_write, damage, wait_until_whole
from lib.paths import skip, system_under_test
from lib.preload import preload

FAILING_LOOKUP = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <string.h>
int access(const char* path, int mode) {
  char thread[16];
  pthread_getname_np(pthread_self(), thread, sizeof thread);
  const char* suffix = strrchr(path, '.');
  if (!strcmp(thread, "recovery") && suffix && !strcmp(suffix, ".log")) return errno = EIO, -1;
  return ((int (*)(const char*, int))dlsym(RTLD_NEXT, "access"))(path, mode);
}
"""


class Repair(unittest.TestCase):
    def test_the_intact_batches_stay(self):
        if system_under_test() != "castellan":
            skip("Apache Kafka repairs nothing")
        cluster = self.enterContext(Cluster())
        whole = create_and_write(cluster, "t", [1, 2, 3])
        follower = cluster.node(2)
        follower.stop()
        damage(follower, "t", whole, 5)
        follower.start(prefix=["env", f"LD_PRELOAD={preload(follower.folder, FAILING_LOOKUP)}"])
        wait_until_whole(cluster, "t", [1, 2, 3], whole)
        self.assertIn("is repaired from broker 1", follower.log_text())


if __name__ == "__main__":
    unittest.main()
