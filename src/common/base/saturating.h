// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Sums of numbers that clients, files and settings give: what does not fit ends at the limit. So a timestamp of the year 292 million, an offset in
// a damaged header and a retention of "for ever" stay larger than all others, instead of turning into the smallest one.

#pragma once

#include <cstdint>

namespace castellan {

constexpr int64_t saturating_add(int64_t a, int64_t b) {
  int64_t sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  return b < 0 ? INT64_MIN : INT64_MAX;
}

constexpr int64_t saturating_subtract(int64_t a, int64_t b) {
  int64_t difference = 0;
  if (!__builtin_sub_overflow(a, b, &difference)) return difference;
  return b > 0 ? INT64_MIN : INT64_MAX;
}

}  // namespace castellan
