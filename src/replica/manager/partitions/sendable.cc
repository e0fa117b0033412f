// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/sendable.h"

#include <sys/stat.h>
#include <unistd.h>

#include "log/segment.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

namespace {

// An error of sendfile closes the connection. That of a read fails only one partition of the response.
bool would_sendfile_fail(int fd, uint64_t end) {
  // A file system that has shut down refuses even an empty read, which needs no disk.
  if (char unused = 0; ::pread(fd, &unused, 0, 0) < 0) return true;
  struct stat status{};
  return ::fstat(fd, &status) == 0 && std::cmp_less(status.st_size, end);
}

TailRange::Tail tail_of(Partition& partition) {
  return {partition.log_id().number, partition.log()->segments().active().base_offset(), partition.leader_epoch()};
}

}  // namespace

Result<wire::Records> sendable(const log::FetchData& data, bool may_copy) {
  if (!data.file || data.length == 0) return wire::Records::empty();
  if ((data.length >= copy_below_bytes || !may_copy) && !data.corrected_epoch) {
    auto [fd, owner] = data.file->descriptor();
    if (fd >= 0 && !would_sendfile_fail(fd, data.position + data.length)) {
      return wire::Records::of_file(
          {.owner = std::move(owner), .fd = fd, .position = data.position, .length = data.length});
    }
  }
  TRY(Bytes bytes, data.load());
  if (bytes.size() < data.length) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, Cause::not_found, "{} became shorter while it was in use",
                data.file->path());
  }
  return wire::Records::of_bytes(std::move(bytes));
}

void keep_recent(Context& context, Partition& partition, MonotonicTime now, BytesView batches) {
  const uint64_t end = partition.log()->segments().active().size();
  partition.recent_batches().add(context.recent_batches, now, {tail_of(partition), end - batches.size(), end}, batches);
}

std::optional<wire::Records> find_recent(Partition& partition, MonotonicTime now, const log::FetchData& data) {
  if (data.length == 0 || !partition.leads() || !partition.damage().empty()) return std::nullopt;
  const TailRange::Tail tail = tail_of(partition);
  if (data.segment_base_offset != tail.segment_base_offset) return std::nullopt;
  return partition.recent_batches().find(now, {tail, data.position, data.position + data.length});
}

}  // namespace castellan::store
