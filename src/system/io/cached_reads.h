// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads that do not wait for a disk, for threads that must not. While a CachedReads lives, File::read_at on its thread gives what the
// page cache has; a read that would have to wait fails instead, and is remembered:
//
//   std::vector<FileRange> missing;
//   {
//     CachedReads reads;
//     result = look_up();          // any code that reads files
//     missing = reads.missing();
//   }
//   // Something is missing: `result` is worth nothing. Another thread reads those ranges, then it is looked up again.
//
// So what finds its way through files is written once. What must not end halfway because of it, as a repair, takes a WaitingReads.
// Linux: preadv2 with RWF_NOWAIT. Where a file system cannot tell, reads wait.

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "common/base/result.h"

namespace castellan::io {

class File;

struct FileRange {
  std::shared_ptr<const File> file;
  uint64_t position = 0;
  uint64_t length = 0;
};

class CachedReads {
 public:
  CachedReads();
  ~CachedReads();
  CachedReads(const CachedReads&) = delete;

  // The first ones: each keeps its file open, and what is not among them will be missing the next time.
  const std::vector<FileRange>& missing() const { return missing_; }

  // For implementations of File: whether this thread's reads may not wait now.
  static bool asked_for();
  // For them, too: these bytes are not in memory. The read ends with this error; with nothing it has to wait, as nobody could read a file
  // that is not held by a shared pointer instead.
  static std::optional<Error> miss(const File& file, uint64_t position, uint64_t length);

 private:
  static constexpr size_t remembered_most = 256;

  CachedReads* const outer_;
  std::vector<FileRange> missing_;
};

class WaitingReads {
 public:
  WaitingReads();
  ~WaitingReads();
  WaitingReads(const WaitingReads&) = delete;

 private:
  CachedReads* const outer_;
};

}  // namespace castellan::io
