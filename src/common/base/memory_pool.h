// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The memory that the requests of a node may hold together, and the claim of one request on it
// (doc/internals/decisions/0010-request-memory.md). The pool only counts. It allocates nothing for its users.
//
//   MemoryClaim claim(pool, "User:alice");
//   TRY_VOID(claim.grow_to(frame_bytes));   // before the memory is allocated
//
// memory_ledger.h has the rule for shares and waiters.
//
// Errors: INVALID_REQUEST if the claim exceeds the limit of one request. The same code with Cause::busy if it would fit
// after other requests have ended.
//
// The pool outlives its claims, and any thread may use it. One thread at a time uses a claim.

#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "common/base/memory_ledger.h"
#include "common/base/result.h"

namespace castellan {

class MemoryPool {
 public:
  // A claim of this size is not counted, so most requests take no lock. The number of connections bounds their sum.
  static constexpr size_t uncounted_bytes = 64 << 10;

  // One claim holds at most `request_bytes`, and at most half of `total_bytes`. The reserve comes in addition.
  explicit MemoryPool(size_t total_bytes, size_t request_bytes = SIZE_MAX, size_t reserve_bytes = 0)
      : total_bytes_(total_bytes),
        request_bytes_(std::min(request_bytes, total_bytes / 2)),
        ledger_(total_bytes, reserve_bytes) {}

  size_t total_bytes() const { return total_bytes_; }
  size_t request_limit() const { return request_bytes_; }
  size_t used() const;
  size_t waiters() const;
  // Returns how often a claim has found no room.
  uint64_t shortages() const;

 private:
  friend class MemoryClaim;
  using Lock = std::unique_lock<std::mutex>;

  // Serves the waiters, and calls them back after it has unlocked.
  void serve_waiters(Lock lock);

  const size_t total_bytes_;
  const size_t request_bytes_;
  mutable std::mutex mutex_;
  MemoryLedger ledger_;
  std::map<MemoryLedger::Ticket, std::function<void()>> wakers_;  // of the claims that are not served yet
  uint64_t shortages_ = 0;
};

class MemoryClaim {
 public:
  // Makes a claim without a limit.
  MemoryClaim() = default;
  // `owner` outlives the claim, and does not change while the claim is counted.
  MemoryClaim(MemoryPool& pool, const std::string& owner) : pool_(&pool), owner_(&owner) {}
  MemoryClaim(MemoryClaim&& other) noexcept { swap(other); }
  MemoryClaim& operator=(MemoryClaim other) noexcept {
    swap(other);
    return *this;
  }
  ~MemoryClaim() {
    if (wait_) stop_waiting();
    set(0);
  }

  size_t size() const { return size_; }
  bool is_counted() const { return size_ > MemoryPool::uncounted_bytes; }
  // Raises the claim to at least `bytes`. It passes the waiters. A failure leaves its size unchanged.
  Result<void> grow_to(size_t bytes) { return bytes <= size_ ? Result<void>{} : grow(bytes); }
  // The same behind the waiters. After Cause::busy the claim waits if `wake` is set, and takes no other call than this
  // one and stop_waiting. Any thread calls `wake` when this one will succeed.
  Result<void> grow_in_turn(size_t bytes, std::function<void()> wake);
  void stop_waiting();
  // Raises the claim only if the pool is far from full.
  bool grow_if_spare(size_t bytes);
  // Lets the claim grow also without room. That is for a response which replaces what the claim has held before.
  void insist() { insists_ = true; }
  // Sets the size without a check, to release memory or to count memory that cannot be refused.
  void set(size_t bytes);

  // Returns the error of the last failed attempt to grow. The listener logs it when the request ends.
  const std::optional<Error>& failure() const { return failure_; }
  void forget_failure() { failure_.reset(); }

 private:
  struct Wait {
    MemoryLedger::Ticket ticket;
    size_t bytes = 0;
  };

  MemoryLedger::Change change_to(size_t bytes) const;
  Result<void> grow(size_t bytes);
  std::unexpected<Error> refuse(size_t bytes);
  bool take_served();
  void swap(MemoryClaim& other) noexcept;

  MemoryPool* pool_ = nullptr;
  const std::string* owner_ = nullptr;
  size_t size_ = 0;
  std::optional<Error> failure_;
  std::optional<Wait> wait_;
  bool insists_ = false;
};

}  // namespace castellan
