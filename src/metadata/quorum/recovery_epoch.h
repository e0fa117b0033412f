// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan quorum recover` continues in an epoch far above all earlier ones. That gap fences the survivors that have
// stood for election meanwhile. It also shows every node that the quorum was rebuilt. Pure.

#pragma once

#include "common/base/ids.h"

namespace castellan::quorum {

inline constexpr int32_t epochs_skipped_by_recovery = 1000;

// Returns whether a recovery lies between the epochs. The history that it left may have had further elections.
inline bool has_recovery_between(Epoch earlier, Epoch later) {
  return int64_t{later.value} - earlier.value >= epochs_skipped_by_recovery / 2;
}

}  // namespace castellan::quorum
