// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a downgrade removes from partitions: eligible leader replicas (KIP-966) and log directories (KIP-858). No record
// here names a leader, so no leader epoch changes and clients notice nothing.

#include <algorithm>

#include "metadata/controller/downgrade.h"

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

}  // namespace

// Without the feature, the last members of the ISR stay in it while they are away. So an empty ISR gets them back.
Result<void> remove_eligible_leader_replicas(Downgrade& downgrade) {
  constexpr int16_t version_with_elr = 2;
  NameList without_candidate;
  for (const auto& [id, topic] : downgrade.context.image.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      if (!partition.isr().empty() && partition.elr().empty() && partition.last_known_elr().empty()) continue;
      wire::PartitionChangeRecord record = change_of(topic, index);
      if (partition.isr().empty()) {
        record.isr = next_leaders(partition);
        // The last known leader has crashed, so the logs must still be compared.
        if (partition.elr().empty())
          record.leader_recovery_state = static_cast<int8_t>(image::LeaderRecoveryState::RECOVERING);
        if (record.isr->empty()) without_candidate.add("{}-{}", topic.name, index);
      }
      record.eligible_leader_replicas.emplace();
      record.last_known_elr.emplace();
      downgrade.write(std::move(record), version_with_elr);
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
  constexpr int16_t version_with_directories = 1;
  const Image& image = downgrade.context.image;
  TRY_VOID(check_single_directories(image.cluster));
  if (planted(Fault::downgrade_keeps_directories)) return {};
  if (downgrade.writes_records) {
    const size_t others = image.cluster.brokers.size() + image.cluster.controllers.size() + records_per_request_max;
    downgrade.records.reserve(downgrade.records.size() + static_cast<size_t>(image.topics.partition_count) + others);
  }
  NameList offline, assigned;
  for (const auto& [id, topic] : image.topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      const auto replicas = partition.replicas();
      bool is_assigned = false;
      for (size_t i = 0; i < replicas.size(); ++i) {
        const DirectoryId& directory = partition.directory(i);
        const image::BrokerRegistration* broker = image.cluster.broker(replicas[i]);
        is_assigned |= directory != directory_migrating;
        // The directory is all that keeps such a replica from being elected.
        if (broker != nullptr ? !broker->has_online_directory(directory) : directory == directory_lost)
          offline.add("{}-{} on broker {}", topic.name, index, replicas[i]);
      }
      if (!is_assigned) continue;
      assigned.add("{}-{}", topic.name, index);
      wire::PartitionChangeRecord record = change_of(topic, index);
      record.directories.emplace(replicas.size(), directory_migrating.value);
      downgrade.write(std::move(record), version_with_directories);
    }
  }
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
