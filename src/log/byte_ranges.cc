// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/byte_ranges.h"

#include <algorithm>

namespace castellan::log {

void ByteRanges::add(uint64_t begin, uint64_t end) {
  if (begin >= end) return;
  if (!ranges_.empty() && ranges_.back().second == begin) {  // the usual case: an append
    ranges_.back().second = end;
    return;
  }
  auto at = std::ranges::lower_bound(ranges_, begin, {}, &std::pair<uint64_t, uint64_t>::second);
  const auto first = at;
  while (at != ranges_.end() && at->first <= end) {
    begin = std::min(begin, at->first);
    end = std::max(end, at->second);
    ++at;
  }
  at = ranges_.erase(first, at);
  ranges_.insert(at, {begin, end});
}

void ByteRanges::truncate(uint64_t end) {
  while (!ranges_.empty() && ranges_.back().first >= end) ranges_.pop_back();
  if (!ranges_.empty()) ranges_.back().second = std::min(ranges_.back().second, end);
}

bool ByteRanges::cover(uint64_t begin, uint64_t end) const {
  return begin >= end || std::ranges::any_of(ranges_, [&](const auto& range) { return range.first <= begin && end <= range.second; });
}

}  // namespace castellan::log
