# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Hosts in network namespaces, and a router that can drop the packets between them. Needs root.

    with RoutedNetwork([1, 2]) as network:
        subprocess.Popen([*network.prefix(1), "server", "--listen", network.address(1)])
        network.partition([(1, 2)])
        network.heal()

The calling thread runs in the router's namespace, so it always reaches every host. Nothing leaves these namespaces.
"""

import contextlib
import ctypes
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

from lib.paths import need_program
from lib.privileges import Privilege, need

CLONE_NEWNET = 0x40000000
ROUTER = "192.0.2.254"


def _ip(*commands: str, prefix: Iterable[str] = ()) -> None:
    subprocess.run([*prefix, need_program("ip"), "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextlib.contextmanager
def own_network() -> Iterator[None]:
    """Moves this thread into a namespace that has only loopback. The threads and processes that it starts follow."""
    need(Privilege.NETWORK_NAMESPACE)
    libc = ctypes.CDLL(None)
    with open("/proc/thread-self/ns/net") as outside:
        if libc.unshare(CLONE_NEWNET) != 0:
            raise OSError("cannot make a network namespace")
        try:
            _ip("link set lo up")
            yield
        finally:
            libc.setns(outside.fileno(), CLONE_NEWNET)


class RoutedNetwork(contextlib.ExitStack):
    def __init__(self, hosts: Iterable[int]) -> None:
        super().__init__()
        need(Privilege.ROUTER)
        self._holders: dict[int, int] = {}  # for each host, the process that keeps its namespace alive
        self._rules: list[str] = []
        with contextlib.ExitStack() as stack:
            stack.enter_context(own_network())
            Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
            _ip(f"address add {ROUTER}/32 dev lo")
            for host in hosts:
                self._add_host(stack, host)
            self.push(stack.pop_all())

    def _add_host(self, stack: contextlib.ExitStack, host: int) -> None:
        command = ["unshare", "--net", "sh", "-c", "echo; read _"]
        holder = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert holder.stdout and holder.stdout.readline(), "no network namespace"
        self._holders[host] = holder.pid
        _ip(
            f"link add host{host} up type veth peer name eth0 netns {holder.pid}",
            f"route add {self.address(host)}/32 dev host{host}",
        )
        _ip(
            "link set lo up",
            "link set eth0 up",
            f"address add {self.address(host)}/32 dev eth0",
            f"route add default via {ROUTER} dev eth0 onlink",
            prefix=self.prefix(host),
        )

    @staticmethod
    def address(host: int) -> str:
        return f"192.0.2.{host}"

    def prefix(self, host: int) -> list[str]:
        """Returns the words that run a command on the host."""
        return ["nsenter", "--target", str(self._holders[host]), "--net"]

    def partition(self, pairs: Iterable[tuple[int, int]]) -> None:
        """Drops all packets between the two hosts of each pair. The sender gets no error."""
        addresses = [(self.address(one), self.address(other)) for one, other in pairs]
        rules = [f"from {a} to {b} blackhole" for pair in addresses for a, b in (pair, pair[::-1])]
        _ip(*(f"rule add {rule}" for rule in rules))
        self._rules += rules

    def heal(self) -> None:
        _ip(*(f"rule del {rule}" for rule in self._rules))
        self._rules.clear()
