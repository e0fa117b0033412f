// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The bytes of a segment that this process has just written or checked. They are still in the page cache, so a reader
// gets them without another check. Older bytes may have come back from a faulty disk.
//
// Owner: Segment. Its thread.

#pragma once

#include <cstdint>
#include <vector>

#include "common/base/time.h"

namespace castellan::log {

class VerifiedRanges {
 public:
  static constexpr int64_t lifetime_ms = 2000;

  void add(uint64_t begin, uint64_t end, WallTime now);
  bool cover(uint64_t begin, uint64_t end, WallTime now) const;
  void clear() { ranges_.clear(); }

 private:
  struct Range {
    uint64_t begin = 0;
    uint64_t end = 0;
    WallTime since;  // for its oldest byte

    // A clock that was set back ends the range too.
    bool is_younger(int64_t age_ms, WallTime now) const {
      return since.milliseconds <= now.milliseconds && now.milliseconds - since.milliseconds < age_ms;
    }
  };

  std::vector<Range> ranges_;
};

}  // namespace castellan::log
