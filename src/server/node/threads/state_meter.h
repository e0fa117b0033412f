// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Measures the memory that counts towards the limit on stored state: all that is in use, less the claims of requests.
//
// The server owns it. Any thread.

#pragma once

#include <atomic>
#include <memory>

#include "common/base/memory_pool.h"
#include "system/io/clock.h"

namespace castellan::node {

class StateMeter {
 public:
  // `clock` outlives the meter.
  StateMeter(const io::Clock& clock, std::shared_ptr<const MemoryPool> requests, size_t limit_bytes)
      : clock_(clock), requests_(std::move(requests)), limit_bytes_(limit_bytes) {}

  // Returns the last measurement, and makes a new one first if that is due.
  size_t bytes();

 private:
  size_t measure() const;

  const io::Clock& clock_;
  const std::shared_ptr<const MemoryPool> requests_;
  const size_t limit_bytes_;
  std::atomic<size_t> bytes_ = 0;
  std::atomic<MonotonicTime> due_;
};

}  // namespace castellan::node
