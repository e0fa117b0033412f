// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a member says of the records that it has acquired. Pure.

#pragma once

#include <span>
#include <vector>

#include "common/base/result.h"

namespace castellan::share {

// Numbers of the wire.
enum class AcknowledgeType : int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };

struct Acknowledgement {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  AcknowledgeType type = AcknowledgeType::accept;
};

// Adds a batch of a request behind those before it. `types` has one for all offsets, or one for each. `renews` is the
// request's IsRenewAck. INVALID_REQUEST for what no state could make right.
Result<void> add_acknowledgements(int64_t first_offset, int64_t last_offset, std::span<const int8_t> types, bool renews,
                                  std::vector<Acknowledgement>& to);

}  // namespace castellan::share
