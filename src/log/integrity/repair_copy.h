// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The new segments that a repair writes, and the two ways in which they take the place of the old ones. Their names end
// in .cleaned, so Apache Kafka and every release of ours remove a copy that a crash has left.
//
// Owner: RepairTask. One thread at a time. Errors are the disk's; after one, only discard() is left to do.

#pragma once

#include "log/config.h"
#include "log/integrity/damaged_range.h"
#include "log/segment.h"

namespace castellan::log {

class RepairCopy {
 public:
  // Without `rolls` it stays one segment.
  RepairCopy(io::FileSystem& files, std::string directory, const LogConfig& config, int64_t base_offset, bool rolls)
      : files_(files), directory_(std::move(directory)), config_(config), end_offset_(base_offset), rolls_(rolls) {}

  // Behind the last batch.
  int64_t end_offset() const { return end_offset_; }
  uint64_t size() const;
  // `bytes` are one batch that ends before `next_offset`.
  Result<void> append(BytesView bytes, int64_t next_offset);
  // Invalid bytes stand for offsets that no replica has, or a reader would pass over them without an error.
  Result<void> append_placeholder();
  // Builds the indexes and syncs. Returns the damage that the copy has, under the files' final names.
  Result<std::vector<DamagedRange>> finish(int64_t end_offset);
  // Of its first segment.
  std::optional<uint32_t> digest() const { return segments_.empty() ? std::optional(0U) : segments_.front()->digest(); }

  // No Log may have the folder open during these two. A crash leaves the old segments or the new ones.
  // One rename replaces the segment. Its transaction index stays.
  Result<void> replace_segment(int64_t modified_ms);
  // The files get .swap names, and the next open lets them replace the segments that they cover (log/leftovers.h).
  Result<void> replace_all();
  void discard();

 private:
  Result<void> write(BytesView bytes);
  Result<void> roll();

  io::FileSystem& files_;
  std::string directory_;
  LogConfig config_;
  int64_t end_offset_;
  bool rolls_;
  bool ends_in_placeholder_ = false;
  std::vector<std::shared_ptr<Segment>> segments_;
};

// `end_offset` is the segment's.
DamagedRange to_damaged_range(const BadBytes& bad, std::string file, int64_t end_offset);

}  // namespace castellan::log
