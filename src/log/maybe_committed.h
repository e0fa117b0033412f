// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The file OFFSET.maybe-committed says that the records below that offset may be committed, whatever the stored high
// watermark is. A stray that has returned has lost its high watermark. A leader below the minimum ISR does not advance
// it, so the fact must outlast restarts. A truncation keeps these records as committed ones. Only the name counts.
//
// Owner: LogParts, on the log's thread. A change that the disk refuses waits in memory for the next flush, because the
// replica must serve on a full disk.

#pragma once

#include "log/log_folder.h"

namespace castellan::log {

class MaybeCommittedEnd {
 public:
  explicit MaybeCommittedEnd(LogFolder& folder) : folder_(folder) {}

  // Returns 0 if there are no such records.
  int64_t offset() const { return offset_; }
  bool is_written() const { return is_written_; }
  // Takes the offset from the folder's entries.
  void load(std::span<const io::DirectoryEntry> entries);
  // Changes the offset and the file. An offset of 0 removes the file. A failure is a warning.
  void set(int64_t offset);
  // Makes the file agree with the offset. The next flush syncs it.
  Result<void> write();

 private:
  LogFolder& folder_;
  int64_t offset_ = 0;
  bool is_written_ = true;
};

}  // namespace castellan::log
