// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The .log files that a repair writes. Their names end in .cleaned, so Apache Kafka and every release of ours remove a
// copy that a crash has left. The next open builds their indexes.
//
// Owner: RepairTask. Any thread, one at a time.

#pragma once

#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

class RepairCopy {
 public:
  // It begins another file at `roll_bytes`. RECORD_LIST_TOO_LARGE if all files would exceed `max_bytes`.
  RepairCopy(LogFolder& folder, int64_t base_offset, uint64_t roll_bytes, uint64_t max_bytes)
      : folder_(folder), end_offset_(base_offset), roll_bytes_(roll_bytes), remaining_bytes_(max_bytes) {}

  int64_t end_offset() const { return end_offset_; }
  uint32_t digest() const { return digest_; }
  uint64_t size() const { return size_; }  // It is the size of the last file.
  size_t file_count() const { return bases_.size(); }
  Result<void> check_fits(uint64_t bytes) const;
  // `bytes` are the whole of `batch`.
  Result<void> append(const record::BatchView& batch, BytesView bytes);
  // Invalid bytes stand for offsets that no replica has, or a reader would pass over them without an error.
  Result<void> append_placeholder();
  // Syncs. Returns the damage that the copy has, under the files' final names.
  Result<std::vector<DamagedRange>> finish(int64_t end_offset);
  // One rename replaces the segment. Its transaction index and its modification time stay.
  Result<void> replace_segment();
  // The files get .swap names, and the next open lets them replace the segments that they cover (log/leftovers.h).
  Result<void> replace_all(std::span<const io::DirectoryEntry> listing);
  void discard();

 private:
  std::string path(int64_t base, std::string_view suffix) const {
    return folder_.path(segment_file_name(base, suffix));
  }
  bool ends_in_placeholder() const { return !damage_.empty() && damage_.back().end_offset == INT64_MAX; }
  Result<void> write(BytesView bytes);
  Result<void> roll();

  LogFolder& folder_;
  int64_t end_offset_;
  uint64_t roll_bytes_;
  uint64_t remaining_bytes_;
  uint32_t digest_ = 0;
  std::vector<int64_t> bases_;
  std::unique_ptr<io::File> file_;  // of the last base offset
  uint64_t size_ = 0;
  std::vector<DamagedRange> damage_;
};

}  // namespace castellan::log
