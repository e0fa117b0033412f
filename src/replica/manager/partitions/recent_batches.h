// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Copies of the small batches that a leader has just appended. Followers and consumers at the end of the log get them
// from here, which saves each of them a read of the file.
//
// The log still decides what a fetch may have. A copy only supplies the bytes of the range that Log::read has returned.
// It is used only in the log, the active segment and the leader epoch of its append. A leader changes no byte there, so
// nothing needs to invalidate a copy.
//
// The reactor that appended a batch owns its copy, so the memory does not grow with the number of partitions.

#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "common/base/time.h"
#include "protocol/wire/records.h"

namespace castellan::store {

// A range of a partition's active segment.
struct TailRange {
  struct Tail {
    uint64_t log_number = 0;
    int64_t segment_base_offset = -1;
    int32_t leader_epoch = -1;
    friend bool operator==(const Tail&, const Tail&) = default;
  };
  Tail tail;
  uint64_t begin = 0;
  uint64_t end = 0;
};

// It is immutable.
struct RecentBatch {
  TailRange range;
  MonotonicTime appended_at;
  Bytes bytes;
  std::weak_ptr<const RecentBatch> previous;
};

// Keeps the newest copies alive. Owner: Context. One reactor.
class RecentBatchMemory {
 public:
  static constexpr size_t max_bytes = 1 << 20;

  void keep(std::shared_ptr<const RecentBatch> batch);

 private:
  std::deque<std::shared_ptr<const RecentBatch>> batches_;
  size_t bytes_ = 0;
};

// Finds the copies of one partition. Owner: Partition, under its lock.
class RecentBatches {
 public:
  static constexpr size_t max_range_bytes = 16 << 10;  // sendfile is cheaper for more
  // A later reader uses the file, and so notices a failed disk.
  static constexpr Duration max_age = std::chrono::seconds(1);

  // It copies nothing before the first call of find.
  void add(RecentBatchMemory& memory, MonotonicTime now, const TailRange& range, BytesView bytes);
  // Returns nothing unless the range consists of whole appends whose copies exist.
  std::optional<wire::Records> find(MonotonicTime now, const TailRange& range);

 private:
  std::weak_ptr<const RecentBatch> last_;
  bool has_readers_ = false;
};

}  // namespace castellan::store
