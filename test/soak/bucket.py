# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""The remote tier of a soak: a folder outside the nodes' disks, for the file system back end."""

from pathlib import Path

from soak.replica_files import Copy


class Bucket:
    def __init__(self, folder: Path) -> None:
        self._objects, self._root = folder / "objects", folder / "bucket"
        self._objects.mkdir()
        self.reconnect()

    def properties(self) -> dict[str, str]:
        return {
            "remote.log.storage.system.enable": "true",
            "remote.log.manager.task.interval.ms": "1000",
            "remote.log.manager.task.retry.backoff.max.ms": "2000",
            "rlmm.config.remote.log.metadata.topic.num.partitions": "2",
            "rsm.config.chunk.size": "8192",
            "rsm.config.storage.backend.class": "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
            "rsm.config.storage.root": str(self._root),
        }

    def disconnect(self) -> None:
        self._root.unlink(missing_ok=True)

    def reconnect(self) -> None:
        if not self._root.exists():
            self._root.symlink_to(self._objects)

    def _size(self, partition: str) -> int:
        topic, index = partition.rsplit("-", 1)
        return sum(path.stat().st_size for path in self._objects.glob(f"{topic}-{'?' * 22}/{index}/*.log"))

    def complete(self, partition: str, local: Copy, consumed: Copy) -> Copy:
        """Adds the records before the replica's first segment, as a consumer has read them."""
        remote = [record for record in consumed.records if record.offset < local.start]
        return local._replace(records=remote + local.records, size=(local.size or 0) + self._size(partition))
