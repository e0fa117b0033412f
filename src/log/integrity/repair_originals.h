// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The segments that a repair replaces. It verifies them, and then reads their intact batches once more, in order.
// A segment that retention deletes meanwhile is skipped.
//
// Owner: RepairTask. Any thread, one at a time. Errors are the disk's, unless a function says otherwise.

#pragma once

#include "log/log.h"
#include "log/segment.h"

namespace castellan::log {

class RepairOriginals {
 public:
  explicit RepairOriginals(std::vector<VerifyTask> segments) : segments_(std::move(segments)) {}

  const VerifyTask& first() const { return segments_.front(); }
  int64_t end_offset() const { return segments_.back().end_offset; }

  // Returns all damage. A missing end of a segment counts only if `known` has a gap in that file.
  Result<std::vector<DamagedRange>> verify(std::span<const DamagedRange> known);
  // Returns the same batch until pop(), and nothing at the end. CORRUPT_MESSAGE means new damage since verify().
  Result<std::optional<record::BatchView>> peek();
  // Returns the bytes of the batch that peek() has returned.
  Result<Bytes> read() const;
  void pop() { batch_.reset(); }
  void close();

 private:
  std::vector<VerifyTask> segments_;
  size_t next_segment_ = 0;
  std::unique_ptr<io::File> file_;
  std::optional<SegmentScanner> scanner_;
  std::optional<record::BatchView> batch_;
};

}  // namespace castellan::log
