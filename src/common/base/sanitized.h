// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests that try thousands of cases: a sanitizer makes each of them ten to fifty times as slow, so a sanitized build does a part.
//
//   for (int i = 0; i < cases(3000); ++i) ...
//   for (size_t size = 0; size < n; size += stride(1)) ...

#pragma once

#include <algorithm>

namespace castellan {

#if defined(__has_feature)
#define CASTELLAN_HAS_FEATURE(feature) __has_feature(feature)
#else
#define CASTELLAN_HAS_FEATURE(feature) 0
#endif
#if defined(__SANITIZE_THREAD__) || CASTELLAN_HAS_FEATURE(thread_sanitizer)
inline constexpr int sanitized_part = 20;
#elif defined(__SANITIZE_ADDRESS__) || CASTELLAN_HAS_FEATURE(address_sanitizer)
inline constexpr int sanitized_part = 4;
#else
inline constexpr int sanitized_part = 1;
#endif
#undef CASTELLAN_HAS_FEATURE

// One part of them, one at least.
template <class Count>
constexpr Count cases(Count all) {
  return std::max<Count>(1, all / sanitized_part);
}

// So many times as wide a step. Odd, so that it meets the places in a structure of any even size.
template <class Count>
constexpr Count stride(Count step) {
  return sanitized_part == 1 ? step : static_cast<Count>(step * sanitized_part + 1);
}

}  // namespace castellan
