# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Names with several addresses, and names that resolve slowly. A preloaded library replaces the name server."""

import socket
import subprocess
import unittest

from lib.node import Node, wait_until
from lib.paths import castellan_binary
from lib.preload import preload
from lib.quorum import Broker, Controller

# "several.test" has 127.0.0.2 and 127.0.0.1, "one.test" has the latter, and a lookup of "slow.test" never ends.
NAME_SERVER = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char* host, const char* port, const struct addrinfo* hints, struct addrinfo** found) {
  typeof(getaddrinfo)* real = dlsym(RTLD_NEXT, "getaddrinfo");
  struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
  if (!host) return real(host, port, hints, found);
  if (!strcmp(host, "slow.test")) {
    dprintf(2, "the slow lookup has begun\\n");
    for (;;) pause();
  }
  if (!strcmp(host, "several.test"))
    return real("127.0.0.2", port, &numeric, found) ?: real("127.0.0.1", port, &numeric, &(*found)->ai_next);
  return real(strcmp(host, "one.test") ? host : "127.0.0.1", port, &numeric, found);
}
"""


class HostNames(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Node("castellan", start=False))
        self.prefix = ["env", f"LD_PRELOAD={preload(self.node.folder, NAME_SERVER)}"]
        self.node.format()
        self.node.start(prefix=self.prefix)

    def drop_connections(self, port):
        """The kernel drops connections while the listener's queue is full."""
        self.enterContext(socket.create_server(("127.0.0.2", port), backlog=0))
        self.enterContext(socket.create_connection(("127.0.0.2", port)))

    def joining(self, node, host):
        self.enterContext(node)
        node.properties["controller.quorum.bootstrap.servers"] = f"{host}:{self.node.controller_port}"
        node.format()
        return node

    def tool(self, *words, given=""):
        command = [*self.prefix, castellan_binary(), *words, "--bootstrap-server", f"several.test:{self.node.port}"]
        done = subprocess.run(command, input=given, capture_output=True, text=True, timeout=50)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_a_broker_and_the_tools_pass_an_address_that_drops_connections(self):
        self.drop_connections(self.node.controller_port)
        self.drop_connections(self.node.port)
        self.joining(Broker("castellan", 2), "several.test").start(prefix=self.prefix)
        self.tool("topics", "--create", "--topic", "t")
        self.tool("console-producer", "--topic", "t", given="v\n")
        self.assertEqual(self.tool("get-offsets", "--topic", "t"), "t:0:1\n")

    def test_a_tool_passes_an_address_that_accepts_and_never_responds(self):
        self.enterContext(socket.create_server(("127.0.0.2", self.node.port)))
        self.tool("topics", "--list")

    def test_the_log_names_an_address_that_drops_connections(self):
        self.drop_connections(self.node.controller_port)
        broker = self.joining(Broker("castellan", 2), "127.0.0.2").start(wait=False)
        wait_until(lambda: "the connection to 127.0.0.2 timed out" in broker.log_text(), 30, broker.log_tail)

    def test_a_slow_advertised_name_delays_neither_the_quorum_nor_a_shutdown(self):
        broker = self.joining(Broker("castellan", 2), "127.0.0.1")
        broker.properties["advertised.listeners"] = f"PLAINTEXT://slow.test:{broker.port}"
        broker.start(prefix=self.prefix)
        wait_until(lambda: "the slow lookup has begun" in self.node.log_text(), 30, self.node.log_tail)
        # The leader resolves a new voter's name before it adds that voter.
        voter = Controller("castellan", 3)
        voter.initial = ["--no-initial-controllers"]
        voter.properties["advertised.listeners"] = f"CONTROLLER://one.test:{voter.controller_port}"
        voter.properties["controller.quorum.auto.join.enable"] = "true"
        self.joining(voter, "127.0.0.1").start(prefix=self.prefix)
        describe = [castellan_binary(), "quorum", "--bootstrap-server", self.node.bootstrap, "describe"]
        wait_until(lambda: b"Follower" in subprocess.check_output([*describe, "--replication"]), 30, voter.log_tail)
        self.assertEqual(self.node.stop(), 0)
