// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/recovery/failed_sends.h"

#include "log/segment.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"
#include "system/io/send_watch.h"

namespace castellan::store {

namespace {

struct SentRange {
  LogId log;
  int64_t base_offset = 0;
  uint64_t position = 0;
  uint32_t length = 0;
};

void read_sent_range(Context& context, ReplicaManager& partitions, const SentRange& range) {
  Partition* partition = partitions.find_by_log_id(range.log);
  if (!partition) return;
  const auto at = partition->log()->segments().find(range.base_offset);
  if (at == partition->log()->segments().end()) return;
  const auto on_error = [&partitions, range, segment = std::weak_ptr(at->second)](const Error& error) {
    Partition* same = partitions.find_by_log_id(range.log);
    if (!same || io::is_shortage(error)) return;
    const log::SegmentSet& segments = same->log()->segments();
    const auto current = segments.find(range.base_offset);
    if (current != segments.end() && current->second == segment.lock()) partitions.on_read_error(*same, error);
  };
  context.workers_for(partition->directory(), DiskWork::cold_read)
      .run([&loop = context.loop, &files = context.files, path = at->second->path(), range, on_error] {
        Bytes bytes(range.length);
        const auto file = files.open(path, io::OpenMode::read_only);
        const Result<size_t> read = file ? (*file)->read_at(range.position, bytes) : unexpected(file.error());
        if (!read) loop.post([on_error, error = read.error()] { on_error(error); });
      });
}

}  // namespace

void watch_sends(Context& context, ReplicaManager& partitions, const Partition& partition, int64_t base_offset,
                 wire::Records& records) {
  for (wire::FileSlice& slice : records.slices) {
    const SentRange range{partition.log_id(), base_offset, slice.position, slice.length};
    slice.owner = io::SendWatch::wrap(std::move(slice.owner), [&context, &partitions, range] {
      context.loop.post([&context, &partitions, range] { read_sent_range(context, partitions, range); });
    });
  }
}

}  // namespace castellan::store
