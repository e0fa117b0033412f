// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A Fetch's use of its claim. A waiting request holds only what it uses. Its response copies few records while the pool
// has memory to spare, and otherwise sends them from their files. It is never refused.
//
// Owner: the waiting request. Its reactor.

#pragma once

#include <algorithm>

#include "common/base/memory_pool.h"

namespace castellan::broker {

class FetchMemory {
 public:
  // `claim` is null for a request without a limit, and valid until the response.
  explicit FetchMemory(MemoryClaim* claim) : claim_(claim), base_(claim ? claim->size() : 0) {}

  // Returns whether the response may copy so many further bytes.
  bool take(size_t bytes) {
    constexpr size_t step = 256 << 10;  // It spares most copies the pool's lock.
    const size_t needed = base_ + copied_ + bytes;
    if (claim_ && needed > std::max(claim_->size(), MemoryPool::uncounted_bytes)) {
      is_short_ = is_short_ || !claim_->grow_if_spare(needed + step);
      if (is_short_) return false;
    }
    copied_ += bytes;
    return true;
  }
  // The copies are freed, and the request keeps at most `used_bytes`.
  void wait(size_t used_bytes) {
    base_ = std::min(base_, used_bytes);
    copied_ = 0;
    is_short_ = false;
    if (claim_) claim_->set(base_);
  }
  void begin_response() {
    if (claim_) claim_->insist();
  }

 private:
  MemoryClaim* claim_;
  size_t base_;
  size_t copied_ = 0;
  bool is_short_ = false;
};

}  // namespace castellan::broker
