// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One piece of a check of a segment's bytes, for a thread that may wait for the disk (log/integrity/integrity.h).

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "log/segment_scan.h"

namespace castellan::log {

class Segment;

// What the valid batches of a segment add up to, from its start to `position`.
struct SegmentReading {
  uint64_t position = 0;
  int64_t next_offset = 0;
  uint32_t digest = 0;
  int64_t largest_timestamp = -1;

  void add(const record::BatchView& batch);
};

class VerifyTask {
 public:
  // Any thread, once. Never fails: a file that cannot be read (any more) is left to its next reader.
  void run();
  uint64_t bytes() const { return reading_.position - begin_; }

 private:
  friend class Integrity;
  io::FileSystem* files_ = nullptr;
  std::shared_ptr<Segment> segment_;  // not touched by run()
  std::string path_;
  uint64_t begin_ = 0;
  uint64_t most_ = 0;
  int64_t base_offset_ = 0;
  uint64_t size_ = 0;       // of the segment when the task was made
  int64_t end_offset_ = 0;  // likewise
  uint64_t truncations_ = 0;
  bool scrub_ = false;

  SegmentReading reading_;
  bool has_gaps_ = false;  // between its batches
  std::vector<BadBytes> bad_;
  std::optional<Error> unreadable_;
};

}  // namespace castellan::log
