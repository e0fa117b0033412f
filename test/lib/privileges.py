# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Decides which privileged operations a test may use on this machine.

    need(Privilege.MOUNT_NAMESPACE)      # skips the test, with the reason, if the operation fails here

The user id does not decide: root lacks some of these in a chroot or an unprivileged container. So each operation is
tried once per process, in a temporary folder. `python3 -m lib.privileges` prints all outcomes.
"""

import enum
import functools
import os
import subprocess
import tempfile

from lib.paths import skip

DROP_CAPABILITIES = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] if os.geteuid() == 0 else []


class Privilege(enum.Enum):
    """Each value has the operation's description, and a shell script that tries it."""

    MOUNT = "mount a file system", "mount -t tmpfs castellan-test folder && umount -l folder"
    LOOP_DEVICE = (
        "mount a loop device",
        "PATH=$PATH:/usr/sbin:/sbin; mkfs.ext4 -q file 4M && mount -o loop file folder && umount -l folder",
    )
    MOUNT_NAMESPACE = (
        "make a mount namespace",
        "unshare --mount sh -c 'mount -t tmpfs none folder && mount --bind file file'",
    )
    # Tests return to their first namespace, which root of a user namespace may not do.
    NETWORK_NAMESPACE = "make a network namespace", "unshare --net ip link set lo up && nsenter --net -t $$ true"
    IPV6 = (
        "use IPv6 in a network namespace",
        "unshare --net sh -c 'ip link set lo up && grep -q lo /proc/net/if_inet6'",
    )
    ROUTER = (
        "route between network namespaces",
        "unshare --net sh -c 'ip link add one type veth peer name other && ip rule add to 192.0.2.1 blackhole"
        " && echo 1 > /proc/sys/net/ipv4/ip_forward'",
    )
    CONTAINERS = (
        "make containers with a bridge between them",
        "unshare -nupf --mount-proc sh -c 'ip link add hub type bridge && ip link add one type veth peer name other"
        " && chroot --userspec=123456:123456 / true'",
    )
    CHANGE_OWNER = "change the owner of a file", "chown 1000:1000 file && chmod 600 file && cat file && chown 0:0 file"
    DROP_PRIVILEGES = (
        "run a program that file permissions restrict",
        f"chmod 0 file && {' '.join(DROP_CAPABILITIES)} sh -c '! cat file'",
    )


@functools.cache
def why_missing(privilege: Privilege) -> str | None:
    description, script = privilege.value
    with tempfile.TemporaryDirectory(prefix="castellan-probe-") as folder:
        command = ["sh", "-c", f"mkdir folder; : > file; {script}"]
        done = subprocess.run(command, cwd=folder, input="", capture_output=True, text=True, timeout=120)
    if done.returncode == 0:
        return None
    error = done.stderr.strip().partition("\n")[0].replace(f"{folder}/", "")
    return f"needs to {description}: {error or f'`{script}` fails'}"


def need(*privileges: Privilege) -> None:
    for privilege in privileges:
        if reason := why_missing(privilege):
            skip(reason)


def without_privileges() -> list[str]:
    """Returns a command prefix under which file permissions apply, also for root."""
    need(Privilege.DROP_PRIVILEGES)
    return DROP_CAPABILITIES


def in_own_network() -> list[str]:
    """Returns a command prefix for a network namespace that has only loopback."""
    need(Privilege.NETWORK_NAMESPACE)
    return ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "-"]


if __name__ == "__main__":
    for each in Privilege:
        print(f"{each.name}: {why_missing(each) or 'available'}")
