// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/replicas.h"

#include <algorithm>

#include "common/config/min_isr.h"
#include "metadata/controller/unclean_recovery.h"

namespace castellan::controller {

namespace {

// Returns null if the broker may lead nothing.
const image::BrokerRegistration* find_acceptable_broker(const Context& context, NodeId id, const BrokerGoing& going) {
  if (id == going.removed || id == going.unclean_shutdown) return nullptr;
  const image::BrokerRegistration* broker = context.image.cluster.broker(id);
  return broker != nullptr && (id == going.added || context.is_active(*broker)) ? broker : nullptr;
}

bool is_acceptable_leader(const Context& context, const PartitionState& partition, NodeId id, const BrokerGoing& going) {
  const image::BrokerRegistration* broker = find_acceptable_broker(context, id, going);
  if (broker == nullptr) return false;
  for (size_t i = 0; i < partition.directories.size(); ++i) {
    if (partition.replicas[i] == id) return context.is_online(*broker, partition.directories[i]);
  }
  return true;
}

// Without ELR nothing records that a crashed replica is complete. A synced run does not restore an earlier loss.
bool stays_eligible(const BrokerGoing& going, TopicId topic, const PartitionState& partition, const PartitionRules& rules) {
  if (!going.unsynced_topics || !rules.elr_enabled || has_no_complete_replica(partition)) return false;
  return !going.unsynced_topics->contains(topic) || planted(Fault::unsynced_topic_stays_eligible);
}

}  // namespace

DirectoryId default_directory(const Context& context, NodeId id) {
  if (!context.metadata_version().directory_assignment_supported()) return directory_migrating;
  const image::BrokerRegistration* broker = context.image.cluster.broker(id);
  if (broker == nullptr) return directory_unassigned;
  if (broker->log_dirs.empty()) return directory_migrating;
  return broker->log_dirs.size() == 1 ? broker->log_dirs.front() : directory_unassigned;
}

PartitionRules rules_for(const Context& context, const image::Topic& topic, const PartitionState& partition) {
  std::function<bool(NodeId)> needs_default_copies;
  if (!config::chosen_min_isr(context.image.configs.of_topic(topic.name), context.image.configs.of_cluster())) {
    needs_default_copies = [&context](NodeId id) {
      const image::BrokerRegistration* broker = context.image.cluster.broker(id);
      return broker != nullptr && broker->features.contains(image::default_copies_feature);
    };
  }
  return {.acceptable_leader = [&context, &partition](NodeId id) { return is_acceptable_leader(context, partition, id, {}); },
          .default_directory = [&context](NodeId id) { return default_directory(context, id); },
          .version = context.metadata_version(),
          .min_isr = static_cast<int32_t>(effective_integer(context, topic.name, "min.insync.replicas")),
          .elr_enabled = context.elr_enabled(),
          .acceptable_broker = [&context](NodeId id) { return find_acceptable_broker(context, id, {}) != nullptr; },
          .needs_default_copies = std::move(needs_default_copies)};
}

void append_leader_and_isr_changes(const Context& context, std::span<const PartitionKey> partitions, const BrokerGoing& going, MetadataRecords& records) {
  const image::Topic* topic = nullptr;
  PartitionState now;
  PartitionRules rules;
  for (const PartitionKey& key : partitions) {
    if (topic == nullptr || topic->id != key.topic) {
      topic = context.image.topics.topic(key.topic);
      rules = rules_for(context, *topic, now);
      rules.acceptable_leader = [&](NodeId id) { return is_acceptable_leader(context, now, id, going); };
      rules.acceptable_broker = [&](NodeId id) { return find_acceptable_broker(context, id, going) != nullptr; };
    }
    topic->partition(key.partition)->copy_to(now);
    PartitionTarget target(now);
    if (stays_eligible(going, key.topic, now, rules)) target.crashed_in_synced_run = going.unclean_shutdown;
    else if (going.unclean_shutdown != no_node) target.unclean_shutdown = {going.unclean_shutdown};
    std::erase_if(target.isr, [&](NodeId id) { return id == going.removed || id == going.unclean_shutdown; });
    // Without ELR the last member stays in the ISR. This records that it may have lost records.
    if (going.unclean_shutdown != no_node && target.isr.empty() && !rules.elr_enabled) target.recovery = image::LeaderRecoveryState::RECOVERING;
    // Disabling ELR leaves several fenced brokers in an ISR. The first that returns leads, and must not wait for the others.
    if (now.leader == no_node && std::ranges::any_of(target.isr, rules.acceptable_leader)) {
      std::erase_if(target.isr, [&](NodeId id) { return !rules.acceptable_leader(id); });
    }
    if (auto record = change_or_recover_partition(context, *topic, key, now, target, rules)) records.push_back(std::move(*record));
  }
}

}  // namespace castellan::controller
