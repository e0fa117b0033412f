// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/state.h"

#include <algorithm>
#include <queue>

namespace castellan::share {

std::vector<StateBatch> combine(std::span<const StateBatch> some, std::span<const StateBatch> others,
                                int64_t start_offset) {
  std::vector<StateBatch> all(some.begin(), some.end());
  all.insert(all.end(), others.begin(), others.end());
  std::erase_if(all, [](const StateBatch& batch) { return !batch.is_range(); });
  std::ranges::sort(all, {}, &StateBatch::first_offset);

  const auto rank = [](const StateBatch& batch) { return std::pair(batch.delivery_count, batch.delivery_state); };
  const auto weaker = [&](const StateBatch& a, const StateBatch& b) { return rank(a) < rank(b); };
  std::priority_queue<StateBatch, std::vector<StateBatch>, decltype(weaker)> begun(weaker);
  std::vector<StateBatch> combined;
  auto next = all.begin();
  for (int64_t offset = start_offset;;) {
    for (; next != all.end() && next->first_offset <= offset; ++next) begun.push(*next);
    while (!begun.empty() && begun.top().last_offset < offset) begun.pop();
    if (begun.empty()) {
      if (next == all.end()) return combined;
      offset = next->first_offset;
      continue;
    }
    StateBatch piece = begun.top();
    piece.first_offset = offset;
    if (next != all.end()) piece.last_offset = std::min(piece.last_offset, next->first_offset - 1);
    if (!combined.empty() && combined.back().last_offset + 1 == offset && rank(combined.back()) == rank(piece)) {
      combined.back().last_offset = piece.last_offset;
    } else {
      combined.push_back(piece);
    }
    offset = piece.last_offset + 1;
  }
}

}  // namespace castellan::share
