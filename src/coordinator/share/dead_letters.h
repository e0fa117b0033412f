// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records that describe, in a dead-letter topic, those that a share group has given up (KIP-1191). Pure.

#pragma once

#include <span>
#include <string>

#include "common/base/bytes.h"
#include "common/base/time.h"

namespace castellan::share {

struct DeadLetters {
  int64_t first_offset = 0;
  int64_t last_offset = 0;
  int16_t delivery_count = 0;
  bool rejected = false;  // else at the delivery limit
};

struct DeadLetterOrigin {
  std::string group;
  std::string topic;
  int32_t partition = 0;
};

struct DeadLetterBatch {
  Bytes bytes;
  int64_t next_offset = 0;  // the letters before it are in the batch
};

// One batch of the first of `letters`, which are in order and not empty: at least one, and as far as `max_bytes` and
// `log` reach. `log` is the origin from the first letter on, for keys, values and headers; empty: none are copied. A
// record that is gone, cannot be read or is too large has a letter without them.
DeadLetterBatch dead_letter_batch(const DeadLetterOrigin& origin, std::span<const DeadLetters> letters, BytesView log,
                                  size_t max_bytes, WallTime now);

}  // namespace castellan::share
