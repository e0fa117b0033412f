// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where a journal has the entries that each partition still needs. The oldest of them is the journal's tail.
//
// Owner: Journal, under its lock. Pure.

#pragma once

#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "log/journal/format.h"

namespace castellan::log {

struct JournalPlace {
  uint64_t group = 0;     // its address
  uint32_t position = 0;  // of the entry in that group
  uint32_t size = 0;
  int64_t end_offset = 0;  // A cut may have lowered it.
};

class JournalIndex {
 public:
  // Notes an entry or a cut. They come in the order of the journal.
  void add(const JournalEntry& entry, uint64_t group, uint32_t position);
  // Forgets the records from `offset` on. Returns whether a start could find any, so that the journal needs a cut.
  bool cut(const TopicIdPartition& partition, int64_t offset);
  // Forgets the entries that end at or below `offset`.
  void release(const TopicIdPartition& partition, int64_t offset);
  // Notes that no start reads the groups below that address any more.
  void forget_before(uint64_t address);

  std::span<const JournalPlace> places(const TopicIdPartition& partition) const;
  // Returns the partitions that need an entry, the one with the oldest entry first.
  std::vector<TopicIdPartition> partitions() const;
  // Returns the address of the oldest group that a partition needs.
  std::optional<uint64_t> tail() const;

 private:
  struct Entries {
    std::vector<JournalPlace> places;  // Their groups and their offsets rise.
    // These two describe the released entries too.
    uint64_t last_group = 0;
    int64_t end_offset = 0;
  };

  void erase(const TopicIdPartition& partition, Entries& entries, size_t first, size_t end);

  std::unordered_map<TopicIdPartition, Entries> by_partition_;
  std::set<std::pair<uint64_t, TopicIdPartition>> oldest_;  // the group of each partition's first place
};

}  // namespace castellan::log
