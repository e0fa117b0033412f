// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/verified_ranges.h"

#include <algorithm>

namespace castellan::log {

void VerifiedRanges::add(uint64_t begin, uint64_t end, WallTime now) {
  constexpr size_t max_ranges = 16;
  for (Range& range : ranges_) {
    if (range.begin > begin || range.end < begin || !range.is_younger(lifetime_ms / 2, now)) continue;
    range.end = std::max(range.end, end);
    return;
  }
  std::erase_if(ranges_, [&](const Range& range) { return !range.is_younger(lifetime_ms, now); });
  if (ranges_.size() == max_ranges) ranges_.erase(ranges_.begin());
  ranges_.push_back({begin, end, now});
}

bool VerifiedRanges::cover(uint64_t begin, uint64_t end, WallTime now) const {
  while (begin < end) {
    const auto found = std::ranges::find_if(ranges_, [&](const Range& range) {
      return range.begin <= begin && begin < range.end && range.is_younger(lifetime_ms, now);
    });
    if (found == ranges_.end()) return false;
    begin = found->end;
  }
  return true;
}

}  // namespace castellan::log
