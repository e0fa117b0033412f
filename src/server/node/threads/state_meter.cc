// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/threads/state_meter.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace castellan::node {

namespace {

// Returns 0 if the process has no descriptor left.
size_t anonymous_resident_bytes() {
  size_t total = 0, resident = 0, shared = 0;
  std::ifstream("/proc/self/statm") >> total >> resident >> shared;
  return (resident - shared) * static_cast<size_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

size_t StateMeter::bytes() {
  constexpr std::chrono::milliseconds least_pause{100};
  constexpr int pause_per_cost = 50;
  const MonotonicTime now = clock_.monotonic();
  MonotonicTime due = due_.load(std::memory_order_relaxed);
  if (now >= due && due_.compare_exchange_strong(due, now + least_pause)) {
    bytes_ = measure();
    due_ = now + std::max<Duration>(least_pause, (clock_.monotonic() - now) * pause_per_cost);
  }
  return bytes_.load(std::memory_order_relaxed);
}

// The resident size does not fall when state is deleted. The allocator knows what is in use, but it stops all
// allocations while it counts. So it is asked only near the limit.
size_t StateMeter::measure() const {
  const size_t claimed = requests_->used();
  size_t used = anonymous_resident_bytes();
  if (used >= claimed + limit_bytes_ / 4 * 3) {
    const struct mallinfo2 heap = ::mallinfo2();
    used = std::min(used, heap.uordblks + heap.hblkhd);
  }
  const size_t state = used - std::min(used, claimed);
  // A claim may be for bytes that have not arrived. So claims alone do not lift the limit.
  const size_t previous = bytes_.load(std::memory_order_relaxed);
  return previous >= limit_bytes_ ? std::max(state, std::min(previous, used)) : state;
}

}  // namespace castellan::node
