// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the coordinator hands to members: partitions of topics, or tasks of subtopologies. One type for both, so that
// who may have what, and when, is decided in one place (coordinator/group/modern/reconcile.h). Plain data.

#pragma once

#include <algorithm>
#include <span>
#include <tuple>
#include <vector>

#include "common/base/uuid.h"

namespace castellan::group {

// A partition of a topic is always ACTIVE.
enum class Role : uint8_t { ACTIVE, STANDBY, WARMUP };

struct Unit {
  Uuid source;  // the topic's id, or the fingerprint of the subtopology's
  int32_t partition = 0;
  Role role = Role::ACTIVE;
  int32_t epoch = 0;  // in which its member got it (KIP-1251); not part of what it is

  Unit as(Role other) const { return {source, partition, other, epoch}; }
  friend std::strong_ordering operator<=>(const Unit& a, const Unit& b) {
    return std::tie(a.role, a.source, a.partition) <=> std::tie(b.role, b.source, b.partition);
  }
  friend bool operator==(const Unit& a, const Unit& b) { return (a <=> b) == 0; }
};

// Sorted, each unit once.
using Assignment = std::vector<Unit>;

template <class T>
std::vector<T> sorted_set(std::vector<T> values) {
  std::sort(values.begin(), values.end());
  values.erase(std::unique(values.begin(), values.end()), values.end());
  return values;
}

inline const Unit* find_unit(const Assignment& assignment, const Unit& unit) {
  const auto found = std::ranges::lower_bound(assignment, unit);
  return found != assignment.end() && *found == unit ? &*found : nullptr;
}

inline Assignment united(const Assignment& a, const Assignment& b) {
  Assignment both;
  std::ranges::set_union(a, b, std::back_inserter(both));
  return both;
}

// Adds the partitions of an entry of a message. Records before Apache Kafka 4.3 have no epochs: they get that of
// `like`.
template <class Entry>
void add_units(std::vector<Unit>& units, const Entry& entry, Unit like) {
  for (size_t i = 0; i < entry.partitions.size(); ++i) {
    like.partition = entry.partitions[i];
    if constexpr (requires { entry.assignment_epochs; })
      if (entry.assignment_epochs && entry.assignment_epochs->size() == entry.partitions.size())
        like.epoch = (*entry.assignment_epochs)[i];
    units.push_back(like);
  }
}

template <class Entry>
void add_partition(Entry& entry, const Unit& unit) {
  entry.partitions.push_back(unit.partition);
  if constexpr (requires { entry.assignment_epochs; })
    if (unit.role == Role::ACTIVE) entry.assignment_epochs->push_back(unit.epoch);
}

// From and to the lists of {topic_id, partitions} that messages have.
template <class Entry>
Assignment from_topics(const std::vector<Entry>& topics, int32_t epoch = 0) {
  std::vector<Unit> units;
  for (const Entry& topic : topics) add_units(units, topic, {topic.topic_id, 0, Role::ACTIVE, epoch});
  return sorted_set(std::move(units));
}

template <class Entry>
void to_topics(const Assignment& assignment, std::vector<Entry>& topics) {
  for (const Unit& unit : assignment) {
    if (topics.empty() || topics.back().topic_id != unit.source) topics.emplace_back().topic_id = unit.source;
    add_partition(topics.back(), unit);
  }
}

}  // namespace castellan::group
