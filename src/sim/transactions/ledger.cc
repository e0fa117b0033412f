// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/transactions/ledger.h"

#include <algorithm>

namespace castellan::sim {

size_t Ledger::begin(int owner, bool has_offset) {
  entries_.push_back({owner, has_offset});
  return entries_.size() - 1;
}

void Ledger::commit_acknowledged(size_t transaction) {
  entries_.at(transaction).acknowledged = true;
  ++commits_[entries_[transaction].owner];
}

size_t Ledger::commits() const { return std::ranges::count_if(entries_, &Entry::acknowledged); }

void Ledger::seen(int reader, int32_t partition, Written written) {
  Entry& entry = entries_.at(written.transaction);
  if (!entry.asked)
    report_.violate("only committed records", "transaction {} is read, and nobody has committed it",
                    written.transaction);
  const auto [last, is_first] = last_seen_.try_emplace({reader, partition, entry.owner}, written);
  if (!is_first && written <= last->second) {
    report_.violate("once and in order", "in partition {}, record {} of transaction {} follows record {} of {}",
                    partition, written.record, written.transaction, last->second.record, last->second.transaction);
  }
  last->second = written;
  ++entry.seen[reader];
}

void Ledger::compare(int reader) {
  for (size_t number = 0; number < entries_.size(); ++number) {
    const Entry& entry = entries_[number];
    const size_t seen = entry.seen.contains(reader) ? entry.seen.at(reader) : 0;
    if (seen == entry.records || (!entry.acknowledged && entry.seen.empty())) continue;
    report_.violate(entry.acknowledged ? "committed records" : "all or nothing",
                    "reader {} has {} of the {} records of transaction {}", reader, seen, entry.records, number);
  }
}

void Ledger::compare_offset(int owner, int64_t offset) {
  const auto last = std::find_if(entries_.rbegin(), entries_.rend(), [&](const Entry& entry) {
    return entry.owner == owner && entry.has_offset && !entry.seen.empty();
  });
  if (const int64_t expected = entries_.rend() - last - 1; offset != expected)
    report_.violate("offsets with their records", "the group of producer {} is at {}, its records say {}", owner,
                    offset, expected);
}

}  // namespace castellan::sim
