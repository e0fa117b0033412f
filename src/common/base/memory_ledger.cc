// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/memory_ledger.h"

#include <algorithm>
#include <set>

namespace castellan {
namespace {

enum Rank : uint8_t { cluster_rank, holder_rank, newcomer_rank };

}  // namespace

size_t MemoryLedger::held_by(std::string_view owner) const {
  const auto found = by_owner_.find(owner);
  return found == by_owner_.end() ? 0 : found->second;
}

size_t MemoryLedger::used_beyond_reserve() const { return used_ - std::min(held_by(cluster_owner), reserve_bytes_); }

bool MemoryLedger::fits_share(const Change& change, size_t used) const {
  // A holder may have more than a newcomer, so that one of many complete frames can always be handled.
  const size_t share = change.before > 0 ? 8 : 4;
  const size_t growth = change.after - change.before;
  const size_t remaining = total_bytes_ - std::min(used + growth, total_bytes_);
  return (held_by(change.owner) + growth) / share <= remaining && change.after <= remaining;
}

bool MemoryLedger::fits(const Change& change, size_t promised) const {
  if (change.owner != cluster_owner) return fits_share(change, used_beyond_reserve() + promised);
  const size_t growth = change.after - change.before;
  const bool fits_reserve = held_by(cluster_owner) + growth <= reserve_bytes_;
  return fits_reserve || used_ + growth - reserve_bytes_ <= total_bytes_;
}

bool MemoryLedger::is_spare(const Change& change) const {
  const size_t growth = change.after - change.before;
  if (change.owner == cluster_owner && held_by(cluster_owner) + growth <= reserve_bytes_ / 2) return true;
  return waiters_.empty() && used_beyond_reserve() + growth <= total_bytes_ / 4;
}

void MemoryLedger::apply(const Change& change) {
  const auto entry = by_owner_.lower_bound(change.owner);
  const bool is_known = entry != by_owner_.end() && entry->first == change.owner;
  const size_t held = (is_known ? entry->second : 0) - change.before + change.after;
  if (is_known && held == 0) by_owner_.erase(entry);
  else if (is_known) entry->second = held;
  else if (held > 0) by_owner_.emplace_hint(entry, change.owner, held);
  used_ = used_ - change.before + change.after;
}

MemoryLedger::Ticket MemoryLedger::enqueue(const Change& change) {
  const Rank rank = change.owner == cluster_owner ? cluster_rank : change.before > 0 ? holder_rank : newcomer_rank;
  return waiters_.emplace(Ticket{rank, ++arrivals_}, change).first->first;
}

// A holder passes every other waiter, because these may wait for its memory.
std::vector<MemoryLedger::Ticket> MemoryLedger::serve() {
  std::vector<Ticket> served;
  std::set<std::string_view> kept_back;
  size_t promised = 0;
  for (auto waiter = waiters_.begin(); waiter != waiters_.end();) {
    const auto& [ticket, change] = *waiter;
    const bool is_holder = change.before > 0;
    if (is_holder ? fits(change, 0) : !kept_back.contains(change.owner) && fits(change, promised)) {
      apply(change);
      served.push_back(ticket);
      waiter = waiters_.erase(waiter);
      continue;
    }
    // An owner that is beyond its share by itself keeps nobody else back.
    const bool is_first = kept_back.insert(change.owner).second;
    if (is_first && (change.owner == cluster_owner || fits_share(change, held_by(change.owner))))
      promised += change.after - change.before;
    ++waiter;
  }
  return served;
}

}  // namespace castellan
