# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Host names that only one process knows."""

from lib.privileges import Privilege, need


def with_hosts(folder, text):
    """The words before a command that make this text its /etc/hosts, in a mount namespace that ends with it."""
    need(Privilege.MOUNT_NAMESPACE)
    hosts = folder / "hosts"
    hosts.write_text(text)
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts)]
