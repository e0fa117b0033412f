// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The name of a partition, and how sets of them go into requests, which list partitions topic by topic.

#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "common/base/topic_partition.h"

namespace castellan::client::records {

using Partitions = std::set<TopicPartition>;
using TopicNames = std::set<std::string>;

inline Partitions without(Partitions all, const Partitions& some) {
  for (const TopicPartition& partition : some) all.erase(partition);
  return all;
}

// The last of `entries` if it is that of `topic`, else a new one.
template <class Entry, class Name>
Entry& entry_of(std::vector<Entry>& entries, Name Entry::* name, const Name& topic) {
  if (entries.empty() || entries.back().*name != topic) entries.emplace_back().*name = topic;
  return entries.back();
}

}  // namespace castellan::client::records
