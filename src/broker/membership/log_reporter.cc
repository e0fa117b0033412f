// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/log_reporter.h"

#include "broker/broker.h"
#include "metadata/image/image.h"
#include "replica/manager/replica_manager.h"
#include "replica/state/eligibility.h"

namespace castellan::broker {

namespace {

std::optional<partition::LogOutline> outline_of_log(const store::Partition& hosted) {
  if (hosted.offline()) return std::nullopt;
  const log::Log& log = *hosted.log();
  partition::LogOutline outline{.start = log.log_start_offset(),
                                .high_watermark = log.high_watermark(),
                                .end = log.log_end_offset(),
                                .is_damaged = !hosted.damage().empty()};
  for (const log::EpochEntry& entry : log.leader_epochs().entries())
    outline.epochs.push_back({entry.epoch, entry.start_offset});
  return outline;
}

}  // namespace

void LogReporter::on_image() {
  const image::Topics& topics = broker_.image().topics;
  const auto before = std::exchange(leaderless_, {});
  for (const image::PartitionKey& key : topics.leaderless) {
    const image::Partition& partition = *topics.partition(key);
    if (!image::contains(partition.replicas(), broker_.node_id())) continue;
    const TopicIdPartition id{key.topic, key.partition};
    leaderless_.emplace_hint(leaderless_.end(), id, partition.partition_epoch());
    const auto known = before.find(id);
    if (known == before.end() || known->second != partition.partition_epoch()) unsent_.insert(id);
  }
  std::erase_if(unsent_, [this](const TopicIdPartition& id) { return !leaderless_.contains(id); });
}

void LogReporter::repeat_all() {
  for (const auto& [id, partition_epoch] : leaderless_) unsent_.insert(unsent_.end(), id);
}

void LogReporter::repeat(const TopicIdPartition& id) {
  if (leaderless_.contains(id)) unsent_.insert(id);
}

std::vector<wire::LogReport> LogReporter::take() {
  std::vector<wire::LogReport> reports;
  if (has_unsent()) {
    for (size_t count = 0; count < reports_per_heartbeat && has_unsent(); ++count)
      add_report(unsent_.extract(unsent_.begin()).value(), reports);
    return reports;
  }
  auto next = leaderless_.upper_bound(last_repeated_);
  for (size_t left = std::min(leaderless_.size(), reports_per_heartbeat); left > 0; --left, ++next) {
    if (next == leaderless_.end()) next = leaderless_.begin();
    add_report(last_repeated_ = next->first, reports);
  }
  return reports;
}

// The partition's own state counts, because a newer image may be applied to only some partitions.
void LogReporter::add_report(const TopicIdPartition& id, std::vector<wire::LogReport>& reports) {
  const store::Partition* partition = broker_.partitions().hosted(id);
  if (!partition || partition->leader() != no_node) return;
  // A recovery can end after the start. The controller waits for a missing report, but not for an offline log.
  const bool is_in_first_recovery =
      partition->log_id().number == 0 && partition->replica().reopening_cause() == partition::Replica::Cause::planned;
  if (is_in_first_recovery) return;
  // A log that wins with unsynced records could lose them, and its broker would still claim a synced run. A full disk
  // must not hold the election up.
  if (partition->awaits_disk() && !partition->has_flush_failed()) return;
  // The resignation of a replica without its folder would end an election that this report had caused.
  const bool is_resigning = partition->replica().folder() == store::FolderState::lost &&
                            partition->replica().has_resigned() &&
                            !partition->metadata().directory_of(broker_.node_id()).value.is_reserved();
  if (is_resigning) return;
  wire::LogReport& report = reports.emplace_back(report_log(partition->replica(), outline_of_log(*partition)));
  report.partition = id;
  report.leader_epoch = partition->leader_epoch();
}

}  // namespace castellan::broker
