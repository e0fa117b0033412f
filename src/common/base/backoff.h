// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The pause before a retry, which doubles up to a limit. The functions are pure, so a caller adds its own jitter.
//
//   retry_at = now + exponential_backoff(retries++, 100ms, 10s);   // for a caller that counts its retries
//   pause = next_backoff(pause, 100ms, 10s);                       // for one that keeps its last pause

#pragma once

#include <algorithm>
#include <type_traits>

#include "common/base/time.h"

namespace castellan {

// Returns `first`, doubled for each earlier retry, but at most `longest`. No count overflows it.
template <class Unit = Duration>
constexpr Unit exponential_backoff(int64_t earlier_retries, std::type_identity_t<Unit> first,
                                   std::type_identity_t<Unit> longest) {
  const int64_t factor = int64_t{1} << std::clamp<int64_t>(earlier_retries, 0, 62);
  return first > longest / factor ? longest : std::max(first, Unit::zero()) * factor;
}

// `previous` is zero before the first retry.
constexpr Duration next_backoff(Duration previous, Duration first, Duration longest) {
  return std::max(exponential_backoff(1, previous, longest), std::min(first, longest));
}

}  // namespace castellan
