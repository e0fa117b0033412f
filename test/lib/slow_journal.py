# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A node whose journal writes slowly on demand."""

from lib.node import Node
from lib.preload import preload

SLOW_JOURNAL = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>
/* Each write of the journal takes 150 ms while the node's working directory has the file slow. */
ssize_t pwrite(int fd, const void* bytes, size_t size, off_t at) {
  if ((fcntl(fd, F_GETFL) & O_DSYNC) && access("slow", F_OK) == 0) usleep(150000);
  return ((__typeof__(&pwrite))dlsym(RTLD_NEXT, "pwrite"))(fd, bytes, size, at);
}
"""


def with_slow_journal(node: Node) -> list[str]:
    """Returns the words before the node's command."""
    return ["env", f"LD_PRELOAD={preload(node.folder, SLOW_JOURNAL)}"]
