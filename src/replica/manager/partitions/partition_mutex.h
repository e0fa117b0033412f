// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The lock of one partition (doc/internals/decisions/0002-reactors.md).
//
// Reactor 0 may hold many, and may lock one again that it holds. Every other reactor holds one at most, and waits for
// no other meanwhile. So there is no cycle.
//
// Owner: Partition. Used by PartitionTable and PartitionAccess only.
#pragma once

#include <pthread.h>

#include <chrono>

namespace castellan::store {

class PartitionMutex {
 public:
  PartitionMutex() = default;
  PartitionMutex(const PartitionMutex&) = delete;
  ~PartitionMutex() { ::pthread_mutex_destroy(&mutex_); }

  void lock(bool on_reactor_0) {
    if (!on_reactor_0 || depth_ == 0) ::pthread_mutex_lock(&mutex_);
    if (on_reactor_0) ++depth_;
    else held_elsewhere_ = true;
  }

  // For reactor 0. False if another reactor holds it for longer than `timeout`.
  bool try_lock_for(std::chrono::nanoseconds timeout) {
    if (depth_ == 0 && ::pthread_mutex_trylock(&mutex_) != 0) {
      // By the wall clock, because ThreadSanitizer does not know pthread_mutex_clocklock.
      const int64_t until = (std::chrono::system_clock::now().time_since_epoch() + timeout).count();
      const timespec deadline{.tv_sec = until / std::nano::den, .tv_nsec = until % std::nano::den};
      if (::pthread_mutex_timedlock(&mutex_, &deadline) != 0) return false;
    }
    ++depth_;
    return true;
  }

  void unlock() {
    if (held_elsewhere_) held_elsewhere_ = false;
    else if (--depth_ > 0) return;
    ::pthread_mutex_unlock(&mutex_);
  }

  // For the holder: it is not reactor 0.
  bool held_elsewhere() const { return held_elsewhere_; }
  // Only the holder gets a reliable result, so this serves CHECKs alone.
  bool is_held() const { return held_elsewhere_ || depth_ > 0; }

  bool claimed = false;  // by reactor 0 until the end of its handler
  bool skipped = false;  // by reactor 0's periodic work, and not claimed since

 private:
  // It spins briefly before it sleeps, because a small append is shorter than a sleep and a wake-up.
  pthread_mutex_t mutex_ = PTHREAD_ADAPTIVE_MUTEX_INITIALIZER_NP;
  int depth_ = 0;  // only reactor 0 uses it
  bool held_elsewhere_ = false;
};

}  // namespace castellan::store
