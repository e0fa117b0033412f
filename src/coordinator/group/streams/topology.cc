// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/streams/topology.h"

#include <fmt/ranges.h>

#include <bit>

#include "coordinator/runtime/partitioner.h"

namespace castellan::group::streams {

namespace {

constexpr ErrorCode invalid_topology = ErrorCode::STREAMS_INVALID_TOPOLOGY;
// Both far beyond any application: a small request could otherwise ask for much work.
constexpr int64_t max_tasks = 200'000;
constexpr size_t max_look_ups = 2'000'000;

std::string some_of(const std::vector<std::string>& names) {
  const size_t shown = std::min<size_t>(names.size(), 3);
  const std::string first = fmt::format("{}", fmt::join(std::span(names).first(shown), ", "));
  return shown == names.size() ? first : fmt::format("{} and {} more", first, names.size() - shown);
}

// Where several write to one repartition topic, the first decides its size. Topics that Apache Kafka has made must fit,
// so the order is the one it has: that of a Java hash table of the ids.
std::vector<const Subtopology*> in_deciding_order(const Topology& topology) {
  std::vector<const Subtopology*> order;
  order.reserve(topology.value.subtopologies.size());
  for (const Subtopology& subtopology : topology.value.subtopologies) order.push_back(&subtopology);
  const size_t buckets = std::max<size_t>(16, std::bit_ceil((order.size() * 4 + 2) / 3));
  std::ranges::stable_sort(order, {}, [&](const Subtopology* subtopology) {
    const auto hash = static_cast<uint32_t>(runtime::java_string_hash(subtopology->subtopology_id));
    return (hash ^ hash >> 16) % buckets;
  });
  return order;
}

// Clients fill copartition groups from hash sets, so their order can differ between two runs of an application.
Subtopology with_sorted_copartition_groups(Subtopology subtopology) {
  for (auto& together : subtopology.copartition_groups)
    for (auto* places : {&together.source_topics, &together.source_topic_regex, &together.repartition_source_topics})
      std::ranges::sort(*places);
  std::ranges::sort(subtopology.copartition_groups, {}, [](const auto& together) {
    return std::tie(together.source_topics, together.source_topic_regex, together.repartition_source_topics);
  });
  return subtopology;
}

// Decides the numbers of partitions. INVALID_PARTITIONS: the topics that exist do not fit.
class Sizing {
 public:
  Sizing(const Topology& topology, const Metadata& metadata)
      : metadata_(metadata), order_(in_deciding_order(topology)) {}

  Result<ConfiguredTopology> run() {
    TRY_VOID(size_repartition_topics());
    for (const Subtopology* subtopology : order_) {
      for (const auto& together : subtopology->copartition_groups) {
        TRY(const auto topics, topics_in(*subtopology, together));
        TRY_VOID(copartition(topics));
      }
    }
    ConfiguredTopology configured;
    TRY(configured.tasks, size_tasks());
    std::vector<std::string> missing;
    for (const auto& [name, topic] : internal_) {
      const int32_t found = metadata_.partition_count(name);
      if (found == decided_[name]) continue;
      if (found > 0)
        return fail(ErrorCode::INVALID_PARTITIONS,
                    "Internal topic {} has {} partitions and needs {}. Reset the application.", name, found,
                    decided_[name]);
      missing.push_back(name);
      configured.missing.emplace_back(*topic).partitions = decided_[name];
    }
    if (missing.empty()) return configured;
    configured.obstacle.emplace(StatusCode::MISSING_INTERNAL_TOPICS,
                                "Internal topics are missing: " + some_of(missing));
    configured.tasks.clear();
    return configured;
  }

 private:
  int32_t size_of(const std::string& topic) {
    const int32_t found = metadata_.partition_count(topic);
    return found > 0 ? found : decided_[topic];
  }

  // Unless the application has fixed it, a repartition topic is as large as the largest input of its writer.
  Result<void> size_repartition_topics() {
    for (const Subtopology* subtopology : order_) {
      for (const TopicInfo& topic : subtopology->repartition_source_topics) {
        if (topic.partitions < 0)
          return fail(invalid_topology, "Topic {} cannot have {} partitions.", topic.name, topic.partitions);
        internal_[topic.name] = &topic;
        if (topic.partitions > 0) decided_[topic.name] = fixed_[topic.name] = topic.partitions;
      }
    }
    for (auto open = order_; !open.empty();) {
      if (look_ups_ > max_look_ups ||
          std::erase_if(open, [&](const Subtopology* writer) { return size_sinks(*writer); }) == 0)
        return fail(invalid_topology, "No way leads from a source topic to subtopology {}, or too long a one.",
                    open.front()->subtopology_id);
    }
    for (const auto& [name, topic] : internal_)
      if (decided_[name] == 0) return fail(invalid_topology, "No subtopology writes to repartition topic {}.", name);
    return {};
  }

  // False while no input has a size.
  bool size_sinks(const Subtopology& writer) {
    int32_t largest = 0;
    for (const std::string& topic : writer.source_topics) largest = std::max(largest, size_of(topic));
    for (const TopicInfo& topic : writer.repartition_source_topics) largest = std::max(largest, decided_[topic.name]);
    look_ups_ += 1 + writer.repartition_source_topics.size();
    if (largest == 0) return false;
    for (const std::string& sink : writer.repartition_sink_topics)
      if (decided_[sink] == 0) decided_[sink] = largest;
    return true;
  }

  static Result<std::set<std::string>> topics_in(const Subtopology& subtopology,
                                                 const wire::StreamsGroupTopologyValue::CopartitionGroup& together) {
    const auto fit = [](const std::vector<int16_t>& places, size_t size) {
      return std::ranges::all_of(places, [&](int16_t place) { return place >= 0 && std::cmp_less(place, size); });
    };
    if (!fit(together.source_topics, subtopology.source_topics.size()) ||
        !fit(together.repartition_source_topics, subtopology.repartition_source_topics.size()))
      return fail(invalid_topology, "A copartition group of subtopology {} points beyond its topics.",
                  subtopology.subtopology_id);
    std::set<std::string> topics;
    for (const int16_t place : together.source_topics)
      topics.insert(subtopology.source_topics[static_cast<size_t>(place)]);
    for (const int16_t place : together.repartition_source_topics)
      topics.insert(subtopology.repartition_source_topics[static_cast<size_t>(place)].name);
    return topics;
  }

  // Topics that are joined have one size: that of the source topics and fixed repartition topics among them,
  // else that of the largest.
  Result<void> copartition(const std::set<std::string>& topics) {
    if (topics.empty()) return {};
    std::set<int32_t> sizes;
    std::vector<std::string> told;
    int32_t largest = 0;
    for (const std::string& topic : topics) {
      largest = std::max(largest, size_of(topic));
      if (internal_.contains(topic) && !fixed_.contains(topic)) continue;
      sizes.insert(size_of(topic));
      told.push_back(fmt::format("{} has {}", topic, size_of(topic)));
    }
    if (sizes.size() > 1)
      return fail(ErrorCode::INVALID_PARTITIONS, "Topics that are joined need the same number of partitions: {}.",
                  some_of(told));
    if (sizes.empty()) sizes.insert(largest);
    for (const std::string& topic : topics)
      if (internal_.contains(topic) && !fixed_.contains(topic)) decided_[topic] = *sizes.begin();
    return {};
  }

  // A task for each partition of the largest input, and a partition of each changelog for each task.
  Result<std::map<Uuid, int32_t>> size_tasks() {
    std::map<Uuid, int32_t> tasks;
    int64_t all = 0;
    for (const Subtopology* subtopology : order_) {
      int32_t& count = tasks[fingerprint(subtopology->subtopology_id)];
      for (const std::string& topic : inputs_of(*subtopology)) count = std::max(count, size_of(topic));
      all += count;
      for (const TopicInfo& changelog : subtopology->state_changelog_topics) {
        internal_[changelog.name] = &changelog;
        decided_[changelog.name] = count;
      }
    }
    if (all > max_tasks)
      return fail(invalid_topology, "The topology has {} tasks; a group can have {}.", all, max_tasks);
    return tasks;
  }

  const Metadata& metadata_;
  std::vector<const Subtopology*> order_;
  std::map<std::string, const TopicInfo*> internal_;
  std::map<std::string, int32_t> decided_;  // 0: not yet
  std::map<std::string, int32_t> fixed_;    // by the application
  size_t look_ups_ = 0;
};

}  // namespace

Topology::Topology(wire::StreamsGroupTopologyValue given) : value(std::move(given)) {
  for (size_t place = 0; place < value.subtopologies.size(); ++place) {
    const Subtopology& subtopology = value.subtopologies[place];
    const Uuid source = fingerprint(subtopology.subtopology_id);
    places[source] = place;
    for (const std::string& topic : inputs_of(subtopology)) {
      readers[topic] = source;
      topics.insert(topic);
    }
    for (const TopicInfo& changelog : subtopology.state_changelog_topics) topics.insert(changelog.name);
  }
}

const Subtopology* Topology::find(const Uuid& source) const {
  const auto found = places.find(source);
  return found == places.end() ? nullptr : &value.subtopologies[found->second];
}

bool Topology::is_same(const Topology& other) const {
  return value.epoch == other.value.epoch &&
         std::ranges::equal(places, other.places, [&](const auto& own, const auto& theirs) {
           return with_sorted_copartition_groups(value.subtopologies[own.second]) ==
                  with_sorted_copartition_groups(other.value.subtopologies[theirs.second]);
         });
}

std::vector<std::string> inputs_of(const Subtopology& subtopology) {
  std::vector<std::string> inputs = subtopology.source_topics;
  for (const TopicInfo& topic : subtopology.repartition_source_topics) inputs.push_back(topic.name);
  return sorted_set(std::move(inputs));
}

Result<ConfiguredTopology> configure(const Topology& topology, const Metadata& metadata) {
  if (topology.places.size() != topology.value.subtopologies.size())
    return fail(invalid_topology, "Two subtopologies have the same id.");
  std::vector<std::string> missing;
  for (const Subtopology& subtopology : topology.value.subtopologies)
    for (const std::string& topic : subtopology.source_topics)
      if (metadata.partition_count(topic) == 0) missing.push_back(topic);
  const auto held_up = [](StatusCode code, const std::string& why) {
    return ConfiguredTopology{std::pair(code, why), {}, {}};
  };
  if (!missing.empty())
    return held_up(StatusCode::MISSING_SOURCE_TOPICS,
                   fmt::format("Source topics {} are missing.", some_of(sorted_set(missing))));
  auto configured = Sizing(topology, metadata).run();
  if (configured || configured.error().code == invalid_topology) return configured;
  return held_up(StatusCode::INCORRECTLY_PARTITIONED_TOPICS, configured.error().message);
}

}  // namespace castellan::group::streams
