// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/complaints.h"

#include <fmt/format.h>

namespace castellan {

std::string Complaints::admit(MonotonicTime now, std::string line) {
  if (now - second_start_ >= std::chrono::seconds(1)) {
    second_start_ = now;
    in_second_ = 0;
  }
  if (in_second_ >= per_second_) {
    ++left_out_;
    return {};
  }
  ++in_second_;
  if (left_out_ > 0) line += fmt::format(" ({} more like this were not logged)", std::exchange(left_out_, 0));
  return line;
}

bool Repeats::is_news(MonotonicTime now, const std::string& line) {
  constexpr size_t remembered = 1000;
  if (logged_.size() >= remembered) logged_.clear();
  const auto [last, is_first] = logged_.try_emplace(line, now);
  if (!is_first && now - last->second < std::chrono::minutes(1)) return false;
  last->second = now;
  return true;
}

}  // namespace castellan
