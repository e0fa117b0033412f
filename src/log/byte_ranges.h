// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which bytes of a file are known to be good.

#pragma once

#include <cstdint>
#include <utility>
#include <vector>

namespace castellan::log {

// Ranges of bytes, kept merged.
class ByteRanges {
 public:
  void add(uint64_t begin, uint64_t end);
  void truncate(uint64_t end);
  bool cover(uint64_t begin, uint64_t end) const;

 private:
  std::vector<std::pair<uint64_t, uint64_t>> ranges_;
};

}  // namespace castellan::log
