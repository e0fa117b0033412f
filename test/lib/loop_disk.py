# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""A real file system on a loop device, which can lose power, fill up, be replaced or restored. It needs root.

    node = Node(start=False)
    disk = LoopDisk.under(node)      # the node's log directory is now on it
    node.format(); node.start()
    cut_power([(node, disk)])        # what the node has not synced is lost; the disk is mounted again
    node.start()
    node.close(); disk.close()

The image lies in a temporary folder of its own. The loop device is released by the unmount.
"""

import atexit
import errno
import fcntl
import os
import shutil
import struct
import subprocess
import tempfile
from pathlib import Path

from lib.paths import skip
from lib.privileges import Privilege, need

SHUTDOWN_IOCTL = 0x8004587D  # EXT4_IOC_SHUTDOWN, which is also XFS_IOC_GOINGDOWN
NO_LOG_FLUSH = 2
FREEZE_IOCTL, THAW_IOCTL = 0xC0045877, 0xC0045878  # FIFREEZE, FITHAW
MKFS_OPTIONS = {"ext4": ["-q", "-m", "0", "-b", "4096", "-i", "8192"], "xfs": ["-q"]}  # XFS needs 300 MB
BLOCK = 4096


def _run(*command):
    run = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=120)
    if run.returncode:
        raise OSError(f"{command[0]}: {run.stderr.strip()}")


class LoopDisk:
    def __init__(self, mount_point, megabytes=128, file_system="ext4"):
        need(Privilege.LOOP_DEVICE)
        self.path, self.megabytes, self.file_system = Path(mount_point), megabytes, file_system
        self._mkfs = shutil.which(f"mkfs.{file_system}", path=f"{os.environ['PATH']}:/usr/sbin:/sbin")
        if not self._mkfs:
            skip(f"needs mkfs.{file_system}: not installed")
        self._image = Path(tempfile.mkdtemp(prefix="castellan-disk-")) / "image"
        self._mounted = False
        self.path.mkdir(parents=True, exist_ok=True)
        atexit.register(self.close)
        try:
            self.replace()
        except OSError as error:
            self.close()
            skip(f"needs to mount {file_system}: {str(error)[:100]}")

    @classmethod
    def under(cls, node, **options):
        """A disk for the log directory of a node that is not formatted yet."""
        disk = cls(node.folder / "disk", **options)
        node.data = disk.path / "data"
        node.properties["log.dirs"] = str(node.data)
        return disk

    def _mount(self):
        _run("mount", "-t", self.file_system, "-o", "loop", self._image, self.path)
        self._mounted = True

    def _unmount(self, *options):
        if self._mounted:
            _run("umount", *options, self.path)
            self._mounted = False

    def shut_down(self):
        """Nothing more reaches the device, not even the journal. Each file operation fails until remount()."""
        descriptor = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, SHUTDOWN_IOCTL, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(descriptor)

    def detach(self):
        """As `umount -l`: open files stay usable, and the mount point is an empty folder."""
        self._unmount("--lazy")

    def remount(self):
        """Drops the page cache and replays the journal. No process may have a file open."""
        self._unmount()
        # A mount namespace that another test has made since keeps the file system alive, and it would be mounted again
        # as it is. The removal of the mount point unmounts it in every namespace.
        self.path.rmdir()
        self.path.mkdir()
        self._mount()

    def replace(self):
        """An empty file system takes the place of this one. No process may have a file open."""
        self._unmount()
        self._image.unlink(missing_ok=True)
        with open(self._image, "wb") as image:
            image.truncate(self.megabytes << 20)
        _run(self._mkfs, *MKFS_OPTIONS[self.file_system], self._image)
        self._mount()

    def take_snapshot(self):
        """Copies the device while writes to the file system wait, as LVM does."""
        descriptor = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, FREEZE_IOCTL, 0)
            try:
                _run("cp", self._image, self._image.with_name("snapshot"))
            finally:
                fcntl.ioctl(descriptor, THAW_IOCTL, 0)
        finally:
            os.close(descriptor)

    def restore_snapshot(self):
        """No process may have a file open."""
        self._image.with_name("snapshot").rename(self._image)
        self.remount()

    def sync(self):
        _run("sync", "--file-system", self.path)

    def fill(self, leave_bytes=0):
        """Another program takes the free space, until free() is called."""
        with open(self.path / "filler", "ab") as filler:
            size, step = filler.tell(), self.megabytes << 20
            while step >= BLOCK:
                try:
                    os.posix_fallocate(filler.fileno(), size, step)
                    size += step
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    step //= 2
            if leave_bytes:
                filler.truncate(max(size - leave_bytes, 0))

    def free(self):
        (self.path / "filler").unlink(missing_ok=True)

    def close(self):
        atexit.unregister(self.close)
        self._unmount("--lazy")
        shutil.rmtree(self._image.parent, ignore_errors=True)


def cut_power(machines):
    """All (node, disk) pairs lose power at the same moment. The disks are mounted again, and the nodes stay down.

    The nodes are paused first, so that none of them sees a disk error or the end of another node."""
    running = [node for node, _ in machines if node.running()]
    for node in running:
        node.pause()
    for _, disk in machines:
        disk.shut_down()
    for node in running:
        node.kill()
    for _, disk in machines:
        disk.remount()
