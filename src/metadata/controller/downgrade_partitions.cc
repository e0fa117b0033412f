// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a downgrade removes from partitions: eligible leader replicas (KIP-966) and log directories (KIP-858). No record
// here names a leader, so no leader epoch changes and clients notice nothing.

#include <algorithm>
#include <array>

#include "metadata/controller/downgrade.h"
#include "metadata/controller/partition_sweep.h"

namespace castellan::controller {
namespace {

wire::PartitionChangeRecord change_of(const image::Topic& topic, int32_t index) {
  wire::PartitionChangeRecord record;
  record.topic_id = topic.id.value;
  record.partition_id = index;
  return record;
}

// Who would lead a partition whose ISR is empty: a member of the ELR, or else the last known leader.
std::vector<int32_t> next_leaders(const image::Partition& partition) {
  std::vector<int32_t> ids;
  for (const NodeId id : partition.elr().empty() ? partition.last_known_elr() : partition.elr()) {
    if (image::contains(partition.replicas(), id)) ids.push_back(id.value);
  }
  return ids;
}

Result<void> check_single_directories(const image::Cluster& cluster) {
  NameList brokers;
  for (const auto& [id, broker] : cluster.brokers) {
    if (broker.log_dirs.size() > 1) brokers.add("broker {}", id);
  }
  if (brokers.empty()) return {};
  return fail(ErrorCode::INVALID_UPDATE_VERSION,
              "Several log directories on one broker need metadata.version 3.7-IV2: {}. Move the replicas into one "
              "directory and restart with only that one in log.dirs, or downgrade no lower than 3.7-IV2.",
              brokers.text());
}

bool needs_elr_removal(const image::Partition& partition) {
  return partition.isr().empty() || !partition.elr().empty() || !partition.last_known_elr().empty();
}

bool has_directory_assignment(const image::Partition& partition) {
  for (size_t i = 0; i < partition.replicas().size(); ++i) {
    if (partition.directory(i) != directory_migrating) return true;
  }
  return false;
}

// Without the feature, the last members of the ISR stay in it while they are away. So an empty ISR gets them back.
void append_elr_removal(const image::Topic& topic, int32_t index, const image::Partition& partition,
                        MetadataRecords& records) {
  constexpr int16_t version_with_elr = 2;
  wire::PartitionChangeRecord record = change_of(topic, index);
  if (partition.isr().empty()) {
    record.isr = next_leaders(partition);
    // The last known leader has crashed, so the logs must still be compared.
    if (partition.elr().empty())
      record.leader_recovery_state = static_cast<int8_t>(image::LeaderRecoveryState::RECOVERING);
    // Without the feature, RECOVERING requests a comparison only for a single member.
    else if (partition.recovery() == image::LeaderRecoveryState::RECOVERING) record.isr->resize(1);
  }
  record.eligible_leader_replicas.emplace();
  record.last_known_elr.emplace();
  add(records, std::move(record), version_with_elr);
}

void append_directory_removal(const image::Topic& topic, int32_t index, const image::Partition& partition,
                              MetadataRecords& records) {
  constexpr int16_t version_with_directories = 1;
  wire::PartitionChangeRecord record = change_of(topic, index);
  record.directories.emplace(partition.replicas().size(), directory_migrating.value);
  add(records, std::move(record), version_with_directories);
}

// Each broker has one directory here, so nearly every replica repeats the last question about its broker.
class OnlineDirectories {
 public:
  explicit OnlineDirectories(const image::Cluster& cluster) : cluster_(cluster) {}

  bool contains(NodeId id, const DirectoryId& directory) {
    auto& known = known_[static_cast<uint32_t>(id.value) % known_.size()];
    if (known == std::pair(id, &directory)) return true;
    const image::BrokerRegistration* broker = cluster_.broker(id);
    if (broker != nullptr ? !broker->has_online_directory(directory) : directory == directory_lost) return false;
    known = {id, &directory};
    return true;
  }

 private:
  const image::Cluster& cluster_;
  std::array<std::pair<NodeId, const DirectoryId*>, 1024> known_{};
};

}  // namespace

bool PartitionRemovals::append_slice(const Context& context, MetadataRecords& records) {
  if (empty()) return true;
  const size_t max_records = records.size() + context.settings.slice_size;
  size_t visits_left = context.settings.slice_size * visits_per_record;
  const auto& topics = context.image.topics.by_id;
  for (auto entry = topics.lower_bound(position.topic); entry != topics.end(); ++entry) {
    const image::Topic& topic = entry->value;
    auto at = topic.id == position.topic ? topic.partitions.lower_bound(position.partition) : topic.partitions.begin();
    for (; at != topic.partitions.end(); ++at) {
      position = {topic.id, at->key};
      if (visits_left-- == 0 || records.size() >= max_records) return false;
      if (has_elr && needs_elr_removal(at->value)) append_elr_removal(topic, at->key, at->value, records);
      if (has_directories && has_directory_assignment(at->value))
        append_directory_removal(topic, at->key, at->value, records);
    }
  }
  return true;
}

Result<void> remove_eligible_leader_replicas(Downgrade& downgrade) {
  NameList without_candidate;
  for (const auto& [id, topic] : downgrade.context.image.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      if (!needs_elr_removal(partition)) continue;
      downgrade.partitions.has_elr = true;
      if (partition.isr().empty() && next_leaders(partition).empty()) without_candidate.add("{}-{}", topic.name, index);
    }
  }
  if (without_candidate.empty()) return {};
  return fail(ErrorCode::INVALID_UPDATE_VERSION,
              "Without eligible leader replicas every partition needs an in-sync replica, and these have no replica "
              "that could become one: {}. Elect leaders with kafka-leader-election.sh --election-type unclean, or "
              "delete the topics.",
              without_candidate.text());
}

Result<void> remove_directory_assignments(Downgrade& downgrade) {
  const Image& image = downgrade.context.image;
  TRY_VOID(check_single_directories(image.cluster));
  if (planted(Fault::downgrade_keeps_directories)) return {};
  OnlineDirectories online(image.cluster);
  NameList offline, assigned;
  for (const auto& [id, topic] : image.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      if (!has_directory_assignment(partition)) continue;
      assigned.add("{}-{}", topic.name, index);
      const auto replicas = partition.replicas();
      for (size_t i = 0; i < replicas.size(); ++i) {
        // The directory is all that keeps such a replica from being elected.
        if (!online.contains(replicas[i], partition.directory(i)))
          offline.add("{}-{} on broker {}", topic.name, index, replicas[i]);
      }
    }
  }
  downgrade.partitions.has_directories = !assigned.empty();
  if (!offline.empty()) {
    return fail(ErrorCode::INVALID_UPDATE_VERSION,
                "These replicas are in a lost or offline log directory, and could be elected without their records: "
                "{}. Repair the directory and restart the broker, or reassign the replicas.",
                offline.text());
  }
  downgrade.lose("PartitionRecord", "assignments of replicas to log directories", assigned,
                 "Brokers report them again after an upgrade.");
  return {};
}

}  // namespace castellan::controller
