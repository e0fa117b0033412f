// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The topology of a streams group as its first member gave it, and what it comes to with the topics that exist: how
// many tasks, and which internal topics with how many partitions (KIP-1071). Immutable values; pure.

#pragma once

#include <array>

#include "coordinator/group/metadata.h"
#include "coordinator/group/modern/group.h"
#include "protocol/wire/messages/streams_group_topology_value.h"

namespace castellan::group::streams {

using Subtopology = wire::StreamsGroupTopologyValue::Subtopology;
using TopicInfo = wire::StreamsGroupTopologyValue::TopicInfo;

struct Topology {
  wire::StreamsGroupTopologyValue value;
  std::map<Uuid, size_t> places;        // in value.subtopologies, by the fingerprint of the id
  std::map<std::string, Uuid> readers;  // the subtopology of each topic that is read
  std::set<std::string> topics;         // that have to exist

  explicit Topology(wire::StreamsGroupTopologyValue given);
  // Null when there is none.
  const Subtopology* find(const Uuid& source) const;
  // Ignores the order of the subtopologies, of their copartition groups, and within those.
  bool is_same(const Topology& other) const;
};

// Source topics and repartition source topics.
std::vector<std::string> inputs_of(const Subtopology& subtopology);

// Numbers on the wire.
enum class StatusCode : int8_t {
  STALE_TOPOLOGY = 0,
  MISSING_SOURCE_TOPICS = 1,
  INCORRECTLY_PARTITIONED_TOPICS = 2,
  MISSING_INTERNAL_TOPICS = 3,
  SHUTDOWN_APPLICATION = 4,
  ASSIGNMENT_DELAYED = 5,
  MISSING_CLIENT_TAGS = 6,
};

struct ConfiguredTopology {
  std::optional<std::pair<StatusCode, std::string>> obstacle;  // none: it can run
  std::map<Uuid, int32_t> tasks;                               // the count for each subtopology, when it can run
  std::vector<TopicInfo> missing;                              // internal topics, with their numbers of partitions
};

// STREAMS_INVALID_TOPOLOGY for one that could not run whatever topics there were.
Result<ConfiguredTopology> configure(const Topology& topology, const Metadata& metadata);

// From and to the three lists of {subtopology_id, partitions} that messages have.
template <class List>
Assignment from_tasks(const List& active, const List& standby, const List& warmup, int32_t epoch = 0) {
  std::vector<Unit> units;
  for (const auto& [role, list] :
       {std::pair(Role::ACTIVE, &active), {Role::STANDBY, &standby}, {Role::WARMUP, &warmup}})
    for (const auto& entry : *list) add_units(units, entry, {fingerprint(entry.subtopology_id), 0, role, epoch});
  return sorted_set(std::move(units));
}

template <class List>
void to_tasks(const ModernGroup& group, const Assignment& tasks, List& active, List& standby, List& warmup) {
  const std::array lists{&active, &standby, &warmup};
  for (const Unit& task : tasks) {
    const Subtopology* subtopology = group.topology ? group.topology->find(task.source) : nullptr;
    if (!subtopology) continue;
    List& list = *lists[static_cast<size_t>(task.role)];
    if (list.empty() || list.back().subtopology_id != subtopology->subtopology_id)
      list.emplace_back().subtopology_id = subtopology->subtopology_id;
    add_partition(list.back(), task);
  }
  for (List* list : lists) std::ranges::sort(*list, {}, &List::value_type::subtopology_id);
}

// What requests, records and descriptions have in common of a subtopology.
template <class From, class To>
void copy_subtopology(const From& from, To& to) {
  const auto copy_topics = [](const auto& topics, auto& copies) {
    for (const auto& topic : topics) {
      copies.push_back({topic.name, topic.partitions, topic.replication_factor, {}, {}});
      for (const auto& config : topic.topic_configs)
        copies.back().topic_configs.push_back({config.key, config.value, {}});
    }
  };
  to.subtopology_id = from.subtopology_id;
  to.source_topics = from.source_topics;
  to.repartition_sink_topics = from.repartition_sink_topics;
  copy_topics(from.repartition_source_topics, to.repartition_source_topics);
  copy_topics(from.state_changelog_topics, to.state_changelog_topics);
}

// Every topic that the subtopologies of a message name, as views into them.
template <class Subtopologies>
std::vector<std::string_view> topic_names(const Subtopologies& subtopologies) {
  std::vector<std::string_view> names;
  for (const auto& subtopology : subtopologies) {
    names.insert(names.end(), subtopology.source_topics.begin(), subtopology.source_topics.end());
    names.insert(names.end(), subtopology.repartition_sink_topics.begin(), subtopology.repartition_sink_topics.end());
    for (const auto& topic : subtopology.repartition_source_topics) names.emplace_back(topic.name);
    for (const auto& topic : subtopology.state_changelog_topics) names.emplace_back(topic.name);
  }
  return names;
}

}  // namespace castellan::group::streams
