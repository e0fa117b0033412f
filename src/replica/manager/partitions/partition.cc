// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/partition.h"

#include <atomic>

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "metadata/image/image.h"
#include "replica/manager/topic_names.h"

namespace castellan::store {

Partition::Partition(TopicIdPartition id, std::string topic_name, NodeId self, Duration lag_max, std::shared_ptr<TopicMetrics> topic_metrics)
    : topic_metrics_(std::move(topic_metrics)), id_(id), topic_(std::move(topic_name)), state_(self, lag_max), internal_(is_internal_topic(topic_)) {}

ErrorCode Partition::check_online() const {
  if (!offline()) return ErrorCode::NONE;
  // A former leader truncates its log after an ordinary election, and its clients must only find the new leader.
  const bool has_failed = is_in_table_ && replica_.reopening_cause() != Replica::Cause::planned;
  return has_failed ? ErrorCode::KAFKA_STORAGE_ERROR : ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

ErrorCode Partition::check_leader(int32_t claimed_epoch) const {
  if (offline()) return check_online();
  if (const auto error = check_leader_epoch(claimed_epoch); error != ErrorCode::NONE) return error;
  return leads() && !awaits_archive(*this) ? ErrorCode::NONE : ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

std::optional<ErrorCode> Partition::check_replicated(int32_t leader_epoch, int64_t end_offset) const {
  // Who led, lost it and leads again may have lost the records too. A new epoch of the same leader changes nothing.
  if (check_leader(-1) != ErrorCode::NONE || leader_epoch < state_.leads_since())
    return planted(Fault::acks_all_without_leadership) ? ErrorCode::NONE : ErrorCode::NOT_LEADER_OR_FOLLOWER;
  if (flush_.failed && depends_on_flush(end_offset)) return ErrorCode::KAFKA_STORAGE_ERROR;
  return state_.check_replicated(end_offset);
}

std::optional<ErrorCode> Partition::check_flushed(int32_t leader_epoch, int64_t end_offset) const {
  if (!leads() || leader_epoch < state_.leads_since()) return ErrorCode::NOT_LEADER_OR_FOLLOWER;
  if (offline()) return check_online();
  if (!awaits_flush(end_offset)) return ErrorCode::NONE;
  return flush_.failed && awaits_sync(end_offset) ? std::optional(ErrorCode::KAFKA_STORAGE_ERROR) : std::nullopt;
}

bool Partition::under_replicated() const {
  return state_.isr().size() < metadata_.replicas().size() - metadata_.adding().size();
}

Partition::EpochEnd Partition::end_offset_for_epoch(int32_t epoch) const {
  const auto [found, end] = log_->leader_epochs().end_offset_for(epoch, log_->log_end_offset());
  return {found, end};
}

std::span<const log::DamagedRange> Partition::damage() const {
  if (!log_) return {};
  std::span ranges(log_->integrity().damaged_ranges());
  while (!ranges.empty() && ranges.front().end_offset <= log_->log_start_offset()) ranges = ranges.subspan(1);
  return ranges;
}

partition::ReplicaActions Partition::step(const Replica::Event& event) {
  const auto actions = replica_.step(event);
  CHECK((replica_.phase() == Replica::Phase::serving) == (log_ != nullptr), "event {} of {}", event.index(), name());
  if (log_) log_->trust_stored_high_watermark(replica_.folder() != FolderState::records_lost);
  return actions;
}

partition::ReplicaActions Partition::set_log(MonotonicTime now, std::unique_ptr<log::Log> log, std::string directory) {
  const int64_t required = log_ ? required_flush_end() : 0;
  const int64_t flushed_in_old_folder = log_ ? durable_end() : flush_.flushed_in_old_folder;
  static std::atomic<uint64_t> logs_opened;
  log_number_ = ++logs_opened;
  log_ = std::move(log);
  directory_ = std::move(directory);
  offline_reason_.clear();
  flush_ = {.required = required, .flushed_in_old_folder = flushed_in_old_folder, .in_flight = flush_.in_flight, .queued = flush_.queued, .holds = flush_.holds};
  reopening_.reset();
  state_.open(log_->log_end_offset(), log_->high_watermark());
  return step(Replica::Opened{now});
}

void Partition::set_synced(bool is_synced) {
  if (is_synced && !is_synced_) unsynced_end_ = state_.log_end();
  is_synced_ = is_synced;
}

std::optional<int64_t> Partition::promised_end() const {
  return is_synced_ ? std::optional(std::max(flush_.progress.durable_end(), unsynced_end_)) : std::nullopt;
}

bool Partition::may_have_gap() const {
  return std::ranges::any_of(damage(), &log::DamagedRange::is_gap);
}

std::unique_ptr<log::Log> Partition::set_offline(const Replica::Event& event, std::string reason) {
  auto log = std::move(log_);
  offline_reason_ = std::move(reason);
  step(event);
  if (replica_.phase() != Replica::Phase::removed) waiting.look();
  return log;
}

partition::Effects Partition::set_metadata(MonotonicTime now, const image::Partition& metadata, const image::Cluster& cluster) {
  partition::PartitionMetadata to;
  to.leader = metadata.leader();
  to.leader_epoch = metadata.leader_epoch().value;
  to.partition_epoch = metadata.partition_epoch();
  to.isr.assign(metadata.isr().begin(), metadata.isr().end());
  to.is_recovering = metadata.recovery() == image::LeaderRecoveryState::RECOVERING;
  to.min_insync_replicas = config_.min_insync_replicas;
  to.replicas.reserve(metadata.replicas().size());
  replicas_recognise_retries_ = true;
  for (const NodeId id : metadata.replicas()) {
    const auto* broker = cluster.broker(id);
    replicas_recognise_retries_ &= broker && broker->features.contains(image::castellan_broker_feature);
    // A replica that has resigned goes on fetching, and says itself when it may be in the ISR again.
    const bool active = broker && broker->active() && metadata.directory_of(id) != directory_lost;
    to.replicas.push_back({id, broker ? broker->epoch.value : -1, active, image::contains(metadata.adding(), id), image::contains(metadata.elr(), id)});
  }
  if (metadata.partition_epoch() >= metadata_.partition_epoch()) metadata_ = metadata;
  const bool was_leader = leads();
  auto effects = state_.apply(now, to);
  if (leads() && !was_leader && leader_epoch() > 0) elected_at_ = now;
  return effects;
}

void Partition::retire(MonotonicTime now) {
  partition::PartitionMetadata nobody;
  nobody.leader_epoch = state_.leader_epoch();
  nobody.partition_epoch = INT32_MAX;
  (void)state_.apply(now, nobody);
}

void Partition::set_config(const config::TopicConfig& config, int64_t producer_id_expiration_ms) {
  config_ = config;
  rules_ = std::make_shared<const record::ProduceRules>(produce_rules(config, name()));
  if (log_) log_->set_config(log_config(config, producer_id_expiration_ms));
}

// Nothing was uploaded before the first leader epoch. An incomplete replica resigns, and does not wait.
bool may_lack_archive(const Partition& partition, int32_t leader_epoch) {
  const bool has_no_local_records = partition.log()->segments().start_offset() == partition.log()->log_end_offset();
  return partition.config().remote.is_enabled && leader_epoch > 0 && (has_no_local_records || !partition.replica().is_incomplete());
}

bool awaits_archive(const Partition& partition) {
  return partition.replica().folder() != FolderState::whole && !partition.offline() && partition.leads() && may_lack_archive(partition, partition.leader_epoch());
}

ErrorCode why_not_hosted(const image::Image& image, TopicId topic, int32_t index) {
  const auto* known = image.topics.topic(topic);
  if (!known) return ErrorCode::UNKNOWN_TOPIC_ID;
  return known->partition(index) ? ErrorCode::NOT_LEADER_OR_FOLLOWER : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
}

log::LogConfig log_config(const config::TopicConfig& config, int64_t producer_id_expiration_ms) {
  log::LogConfig to;
  to.segment_bytes = config.segment_bytes;
  to.segment_ms = config.segment_ms;
  to.segment_jitter_ms = config.segment_jitter_ms;
  to.segment_index_bytes = config.segment_index_bytes;
  to.index_interval_bytes = config.index_interval_bytes;
  to.flush_messages = config.flush_messages;
  to.flush_ms = config.flush_ms;
  to.cleanup_delete = config.delete_;
  to.cleanup_compact = config.compact;
  to.is_tiered = config.remote.is_enabled;
  to.retention_bytes = config.retention_bytes;
  to.retention_ms = config.retention_ms;
  to.file_delete_delay_ms = config.file_delete_delay_ms;
  to.delete_retention_ms = config.delete_retention_ms;
  to.min_compaction_lag_ms = config.min_compaction_lag_ms;
  to.max_compaction_lag_ms = config.max_compaction_lag_ms;
  to.min_cleanable_dirty_ratio = config.min_cleanable_dirty_ratio;
  to.max_message_bytes = config.max_message_bytes;
  to.producer_id_expiration_ms = producer_id_expiration_ms;
  to.is_partition = true;
  return to;
}

record::ProduceRules produce_rules(const config::TopicConfig& config, std::string topic_partition) {
  record::ProduceRules rules;
  rules.topic_partition = std::move(topic_partition);
  if (config.compression != config::CompressionType::producer) rules.compression = static_cast<record::Compression>(config.compression);
  rules.gzip_level = config.compression_gzip_level;
  rules.lz4_level = config.compression_lz4_level;
  rules.zstd_level = config.compression_zstd_level;
  rules.max_message_bytes = config.max_message_bytes;
  rules.max_decompressed_bytes = config.max_decompressed_message_bytes;
  rules.segment_bytes = config.segment_bytes;
  rules.compacted = config.compact;
  rules.timestamp_type = config.log_append_time ? record::TimestampType::log_append_time : record::TimestampType::create_time;
  rules.timestamp_before_max_ms = config.message_timestamp_before_max_ms;
  rules.timestamp_after_max_ms = config.message_timestamp_after_max_ms;
  return rules;
}

}  // namespace castellan::store
