// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The rule of the pool of request memory: who holds how much, and who gets memory next
// (doc/internals/decisions/0010-request-memory.md).
//
//  - One claim holds at most as much as remains free, and those of one owner four times that. A claim that grows may
//    bring its owner to eight times that.
//  - The cluster's own requests have a reserve that no client gets, and may use all else.
//  - Waiters are served in this order: the cluster's, those that hold memory already, the rest by arrival. A waiter
//    keeps the later ones of its owner back, and counts as served for those of other owners.
//
// Pure. memory_pool.h adds the lock.

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace castellan {

class MemoryLedger {
 public:
  static constexpr std::string_view cluster_owner = "The cluster";

  // One claim of `owner` goes from `before` to `after` bytes.
  struct Change {
    std::string_view owner;
    size_t before = 0;
    size_t after = 0;
  };
  // Waiters are served in the order of their tickets.
  using Ticket = std::pair<uint8_t, uint64_t>;

  MemoryLedger(size_t total_bytes, size_t reserve_bytes) : total_bytes_(total_bytes), reserve_bytes_(reserve_bytes) {}

  size_t used() const { return used_; }
  size_t waiters() const { return waiters_.size(); }
  // Returns whether the shares allow the change, whoever waits.
  bool fits(const Change& change) const { return fits(change, 0); }
  // Returns whether it takes only memory that nobody is about to need.
  bool is_spare(const Change& change) const;
  void apply(const Change& change);

  // The owner's name must last until the waiter is served or cancelled.
  Ticket enqueue(const Change& change);
  void cancel(const Ticket& ticket) { waiters_.erase(ticket); }
  // Applies the change of each waiter whose turn has come, and returns their tickets.
  std::vector<Ticket> serve();

 private:
  size_t held_by(std::string_view owner) const;
  size_t used_beyond_reserve() const;
  bool fits(const Change& change, size_t promised) const;
  bool fits_share(const Change& change, size_t used) const;

  size_t total_bytes_;
  size_t reserve_bytes_;
  size_t used_ = 0;
  std::map<std::string, size_t, std::less<>> by_owner_;
  std::map<Ticket, Change> waiters_;
  uint64_t arrivals_ = 0;
};

}  // namespace castellan
