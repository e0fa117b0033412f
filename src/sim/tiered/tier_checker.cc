// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/tiered/tier_checker.h"

#include "sim/tiered/tiered_plan.h"

namespace castellan::sim::cluster {

namespace {

std::pair<int64_t, int32_t> record_at(const log::Log& log, int64_t offset) {
  return {offset, log.leader_epochs().epoch_for_offset(offset).value_or(record::no_leader_epoch)};
}

}  // namespace

void TierChecker::start() {
  if (!environment_.plan.tiered) return;
  std::vector<TopicPartition> partitions;
  for (const TopicPartition& name : cluster_.partitions()) {
    if (name.topic != events_topic && name.topic != unclean_topic && name.topic != ClientSide::topic) continue;
    const Uuid id = workloads_.clients.id_of(name.topic);
    remote_.try_emplace(name, environment_, fmt::format("{}{}-{}/{}/", Bucket::key_prefix, name.topic, id, name.index),
                        name.topic == events_topic ? &workloads_.ledger(name.topic, name.index) : nullptr);
    partitions.push_back(name);
  }
  unresumed_ = {std::string(events_topic), std::string(unclean_topic)};
  reader.start(std::move(partitions));
  check();
}

void TierChecker::check() {
  for (auto& [name, remote] : remote_) {
    remote.update();
    if (name.topic == unclean_topic && environment_.plan.has(Disturbance::lost_object)) {
      note_discarded_records(name);
      note_inherited_holes(name);
    }
    for (const auto& broker : cluster_.brokers) {
      const log::Log* log = cluster_.log_of(broker->id(), name);
      if (!log) continue;
      if (name.topic == events_topic)
        workloads_.ledger(name.topic, name.index).check_log_start(broker->id(), log->log_start_offset());
      check_copies(broker->id(), name, *log, false);
    }
  }
  environment_.at_top_level(std::chrono::milliseconds(250), [this] { check(); });
}

// After an unclean election, a leader continues behind the archive, of which the store may have lost a part. That
// leader has deleted nothing. The final read still requires those offsets, so another replica must upload them again.
void TierChecker::note_inherited_holes(const TopicPartition& name) {
  for (const auto& broker : cluster_.brokers) {
    const log::Log* log = cluster_.log_of(broker->id(), name);
    const int64_t former_end = std::exchange(unclean_ends_[broker->id()], log ? log->log_end_offset() : 0);
    if (!log || cluster_.metadata(name).leader().value != broker->id()) continue;
    const int64_t start = log->segments().start_offset();
    const int32_t epoch = cluster_.metadata(name).leader_epoch().value;
    if (start < log->log_end_offset() && log->leader_epochs().epoch_for_offset(start) != epoch) continue;
    for (int64_t offset = former_end; offset < start; ++offset) {
      const RemoteRecords::Uploaded* uploaded = remote_.at(name).find(offset, log->leader_epochs());
      if (!uploaded || uploaded->copies == 0) inherited_holes_.insert(record_at(*log, offset));
    }
  }
  // The excuse ends when no replica has the offset. It lasts if no broker has caused that, and the bucket can still
  // serve the record.
  const auto replicas = cluster_.metadata(name).state().replicas;
  std::erase_if(inherited_holes_, [&](const std::pair<int64_t, int32_t>& hole) {
    const int64_t offset = hole.first;
    const int32_t epoch = hole.second;
    const bool is_faultless =
        epoch < cluster_.metadata(name).leader_epoch().value && !discarded_.may_contain(offset, epoch);
    if (is_faultless && remote_.at(name).has_copy_without_indexes(offset, epoch)) return false;
    return std::ranges::none_of(replicas, [&](NodeId id) {
      const log::Log* log = cluster_.log_of(id.value, name);
      return !log || (log->segments().start_offset() <= offset && offset < log->log_end_offset());
    });
  });
}

void TierChecker::note_discarded_records(const TopicPartition& name) {
  DiscardedRecords::Replicas replicas;
  for (const NodeId id : cluster_.metadata(name).state().replicas) {
    auto& replica = replicas[id.value];
    if (const log::Log* log = cluster_.log_of(id.value, name))
      replica = {log->segments().start_offset(), log->log_end_offset(), log->leader_epochs(),
                 cluster_.broker(id.value).disk_replacements};
  }
  discarded_.update(replicas, cluster_.metadata(name).leader().value);
}

// It holds for each replica by itself, because any of them may be the last one.
void TierChecker::check_copies(int broker, const TopicPartition& name, const log::Log& log, bool is_current) {
  RemoteRecords& remote = remote_.at(name);
  for (int64_t offset = log.log_start_offset(); offset < log.segments().start_offset(); ++offset) {
    const RemoteRecords::Uploaded* uploaded = remote.find(offset, log.leader_epochs());
    if ((uploaded && uploaded->copies > 0) || is_due_for_deletion(name, offset, uploaded)) continue;
    if (reader.lost_in_both_tiers.contains({name, offset})) continue;
    if (name.topic == unclean_topic && inherited_holes_.contains(record_at(log, offset))) continue;
    if (!is_current) {  // The world may have run while this checker waited for the partition's lock.
      remote.update();
      return check_copies(broker, name, log, true);
    }
    return environment_.report.violate("a copy in one tier",
                                       "{} of broker {} starts at {} and locally at {}, and the bucket {} offset {}",
                                       name.text(), broker, log.log_start_offset(), log.segments().start_offset(),
                                       uploaded ? "no longer has" : "never had", offset);
  }
}

// A replica verifies a copy when it deletes its own. So an offset that one of them has deleted is never excused.
void TierChecker::lose_local_copies(const TopicPartition& name) {
  const auto remote = remote_.find(name);
  if (remote == remote_.end() || !environment_.plan.has(Disturbance::lost_object)) return;
  int64_t start = 0;
  for (const NodeId id : cluster_.metadata(name).state().replicas)
    start = std::max(start, cluster_.log_of(id.value, name)->segments().start_offset());
  const log::Log& log = *cluster_.log_of(cluster_.metadata(name).leader().value, name);
  remote->second.update();
  bool has_later_copy = false;
  for (int64_t offset = log.log_end_offset() - 1; offset >= start; --offset) {
    const RemoteRecords::Uploaded* uploaded = remote->second.find(offset, log.leader_epochs());
    if (uploaded && uploaded->copies > 0) has_later_copy = true;
    else if (has_later_copy) reader.lost_in_both_tiers.emplace(name, offset);
  }
}

// A replica learns of a higher log start some time after the leader has deleted the objects.
bool TierChecker::is_due_for_deletion(const TopicPartition& name, int64_t offset,
                                      const RemoteRecords::Uploaded* uploaded) {
  const Plan& plan = environment_.plan;
  if (name.topic != events_topic) return name.topic == unclean_topic && plan.tiered->deletes_unclean_topic;
  if (offset < workloads_.ledger(name.topic, name.index).deletable_up_to() || plan.retention_bytes >= 0) return true;
  return plan.retention_ms >= 0 &&
         (!uploaded || !uploaded->record || uploaded->record->timestamp + plan.retention_ms < environment_.wall_ms());
}

std::string TierChecker::resume_uploads() {
  if (unresumed_.empty()) return {};
  const std::string topic = *unresumed_.begin();
  if (workloads_.admin.idle()) {
    workloads_.admin.configure(topic, tiering_configs(*environment_.plan.tiered, Tiering::copies),
                               [this, topic] { unresumed_.erase(topic); });
  }
  return fmt::format("the settings of {} cannot be changed", topic);
}

void TierChecker::add_remote_records(const TopicPartition& name, const log::Log& log, ReplicaFiles& files) {
  const auto remote = remote_.find(name);
  if (remote == remote_.end()) return;
  remote->second.update();
  for (int64_t offset = files.start_offset; offset < log.segments().start_offset(); ++offset) {
    const auto* uploaded = remote->second.find(offset, log.leader_epochs());
    if (uploaded && uploaded->record) files.records[offset] = *uploaded->record;
  }
}

// A replica that lacks a producer's last batch would append a retry of it again.
std::string TierChecker::different_producers() {
  for (const auto& [name, remote] : remote_) {
    const std::vector<NodeId> replicas = cluster_.metadata(name).state().replicas;
    int64_t start = 0;
    for (const NodeId id : replicas) start = std::max(start, cluster_.log_of(id.value, name)->log_start_offset());
    for (size_t index = 0; index < replicas.size(); ++index) {
      const NodeId one = replicas[index], other = replicas[(index + 1) % replicas.size()];
      const log::ProducerStates& others = cluster_.log_of(other.value, name)->producers();
      for (const auto& [id, producer] : cluster_.log_of(one.value, name)->producers().all()) {
        const log::ProducerState* same = others.find(id);
        if (producer.last_offset() < start || (same && same->last_offset() == producer.last_offset())) continue;
        return fmt::format("broker {} knows that producer {} wrote offset {} of {} last, and broker {} does not", one,
                           id, producer.last_offset(), name.text(), other);
      }
    }
  }
  return {};
}

}  // namespace castellan::sim::cluster
