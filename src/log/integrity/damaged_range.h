// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One damaged place of a log. Values only; any thread.

#pragma once

#include "log/segment_scan.h"

namespace castellan::log {

struct DamagedRange {
  enum class Kind : uint8_t {
    bytes,    // They are no valid batches. A read of these offsets fails.
    gap,      // The segment lacks its end, or its file is lost. Readers pass over these offsets.
    headers,  // All batches are valid, but the digest shows a changed offset or epoch in one of them. They are served.
  };

  int64_t first_offset = 0;
  int64_t end_offset = 0;
  std::string file;
  uint64_t position = 0;
  uint64_t length = 0;  // 0 unless the kind is `bytes`
  std::string reason;
  Kind kind = Kind::bytes;

  static DamagedRange of(const BadBytes& bad, std::string file, int64_t segment_end_offset);
  bool is_gap() const { return kind == Kind::gap; }
  bool overlaps(int64_t first, int64_t end) const { return std::max(first_offset, first) < std::min(end_offset, end); }
  std::string text() const;
};

}  // namespace castellan::log
