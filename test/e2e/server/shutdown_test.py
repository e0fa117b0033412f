# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Which signals stop a node, and what its clients see meanwhile."""

import signal
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
from lib import wire
from lib.node import Node, wait_until
from lib.preload import preload

# The marker of a clean shutdown is the last file that the closing of the logs writes.
HELD_MARKER = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int open(const char* path, int flags, ...) {
  int (*next)(const char*, int, ...) = dlsym(RTLD_NEXT, "open");
  if ((flags & O_CREAT) && strstr(path, "/.kafka_cleanshutdown")) {
    close(next(getenv("GATE"), O_CREAT | O_WRONLY, 0644));
    while (!access(getenv("GATE"), F_OK)) usleep(10000);
  }
  return next(path, flags, 0644);
}
"""


class Shutdown(unittest.TestCase):
    def test_connections_are_closed_while_the_logs_are_still_being_closed(self):
        node = self.enterContext(Node("castellan", start=False))
        gate = node.folder / "gate"
        node.format()
        node.start(prefix=["env", f"LD_PRELOAD={preload(node.folder, HELD_MARKER)}", f"GATE={gate}"])
        node.create_topic("t")
        batch = wire.record_batch([(None, b"x")])
        node.produce("t", 0, batch)
        client = self.enterContext(node.connect())
        client.metadata()

        node.process.terminate()
        wait_until(gate.exists, 30, "the broker closes its logs")
        with self.assertRaises(ConnectionError):
            client.produce("t", 0, batch)

        gate.unlink()
        self.assertEqual(node.process.wait(30), 0)
        self.assertTrue((node.data / ".kafka_cleanshutdown").exists())

    def test_sighup_stops_a_node_cleanly(self):
        node = self.enterContext(Node("castellan", start=False))
        node.format()
        node.start(prefix=["env", "--default-signal=HUP"])
        node.process.send_signal(signal.SIGHUP)
        self.assertEqual(node.process.wait(30), 0)
        self.assertTrue((node.data / ".kafka_cleanshutdown").exists())

    def test_sigquit_and_a_sighup_under_nohup_are_ignored(self):
        node = self.enterContext(Node("castellan", start=False))
        node.format()
        node.start(prefix=["env", "--default-signal=QUIT", "nohup"])
        for number in (signal.SIGQUIT, signal.SIGHUP):
            node.process.send_signal(number)
        node.create_topic("t")
        self.assertNotIn("is stopping", node.log_text())
        self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
