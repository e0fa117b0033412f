// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The new segments that a repair writes, and the two ways in which they take the place of the old ones. Their names end
// in .cleaned, so Apache Kafka and every release of ours remove a copy that a crash has left.
//
// Owner: RepairTask. One thread at a time. Errors are the disk's; after one, only discard() is left to do.

#pragma once

#include "log/config.h"
#include "log/integrity/damaged_range.h"
#include "log/log_folder.h"
#include "log/segment.h"

namespace castellan::log {

class RepairCopy {
 public:
  // Without `rolls` it stays one segment.
  RepairCopy(LogFolder& folder, const LogConfig& config, int64_t base_offset, bool rolls, uint64_t max_bytes)
      : folder_(folder), config_(config), end_offset_(base_offset), rolls_(rolls), remaining_bytes_(max_bytes) {}

  int64_t end_offset() const { return end_offset_; }
  uint32_t digest() const { return digest_; }
  Result<void> check_fits(uint64_t bytes) const;
  // `bytes` are one batch that ends before `next_offset`.
  Result<void> append(BytesView bytes, int64_t next_offset);
  // Invalid bytes stand for offsets that no replica has, or a reader would pass over them without an error.
  Result<void> append_placeholder();
  // Builds the indexes and syncs. Returns the damage that the copy has, under the files' final names.
  Result<std::vector<DamagedRange>> finish(int64_t end_offset);
  // One rename replaces the segment. Its transaction index and its modification time stay.
  Result<void> replace_segment(const std::string& path);
  // The files get .swap names, and the next open lets them replace the segments that they cover (log/leftovers.h).
  Result<void> replace_all(std::span<const io::DirectoryEntry> listing);
  void discard();

 private:
  Result<void> write(BytesView bytes);
  Result<void> roll();

  LogFolder& folder_;
  io::FileSystem& files_ = folder_.files();
  LogConfig config_;
  int64_t end_offset_;
  bool rolls_;
  uint64_t remaining_bytes_;
  uint32_t digest_ = 0;
  bool ends_in_placeholder_ = false;
  std::vector<std::shared_ptr<Segment>> segments_;
};

}  // namespace castellan::log
