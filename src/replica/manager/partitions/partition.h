// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One partition that this broker keeps: its log, what the metadata says of it, how far its replicas are, and who waits
// for it. Without a log it is offline: after a failure it returns KAFKA_STORAGE_ERROR and says why in the log of the
// node.
//
// What it decides (high watermark, in-sync replicas) is replica/state/partition_state.h; code that changes the log
// notifies it so, and hands the effects on: ReplicaManager::act. Its condition is replica/state/replica.h, which only
// events change.
//
// Owner: PartitionTable. Any reactor that holds its lock (partition_table.h, partition_access.h).

#pragma once

#include <memory>
#include <string>

#include "common/base/topic_partition.h"
#include "common/config/topic_config.h"
#include "log/directory/topic_partition.h"
#include "log/log.h"
#include "metadata/image/partition.h"
#include "protocol/record/validate.h"
#include "replica/manager/partitions/partition_mutex.h"
#include "replica/manager/partitions/recent_batches.h"
#include "replica/manager/partitions/repair_progress.h"
#include "replica/manager/partitions/waiting.h"
#include "replica/manager/topic_metrics.h"
#include "replica/state/partition_state.h"
#include "replica/state/replica.h"
#include "replica/state/sync_progress.h"

namespace castellan::image {
struct Cluster;
struct Image;
}  // namespace castellan::image

namespace castellan::store {

// One of the logs that a partition has had here. It gets another when it moves to another log directory, and when it is
// reassigned away and back: then even the folder has the same name.
struct LogId {
  TopicIdPartition partition;
  uint64_t number = 0;
};

using partition::FolderEvent;
using partition::FolderState;
using partition::Replica;
struct Reopening;

// What Flusher keeps of a partition.
struct FlushState {
  int64_t required = 0;  // flush.messages or flush.ms: no record below is acknowledged before it is on disk
  partition::SyncProgress progress;
  // Flusher::watch has seen records wait behind this durable end for that many intervals.
  int64_t watched_end = -1;
  int64_t watched_intervals = 0;
  bool hangs = false;
  // After a move, a crash brings the old folder back until its new name is on disk. Meanwhile only what was flushed
  // there counts as flushed.
  int64_t flushed_in_old_folder = INT64_MAX;
  uint64_t in_flight = 0;   // the number of the log whose flush is running
  bool has_folder = false;  // The folder's own name and its topic id are on disk.
  bool queued = false;      // for a background flush
  bool queued_as_required = false;
  bool posted = false;  // another reactor has asked reactor 0 for one
  bool again = false;   // another one was asked for meanwhile
  bool failed = false;  // the last one did, and the next has not begun
  int holds = 0;        // no flush begins (Flusher::hold)
  Duration backoff{};
  MonotonicTime retry_at;
  int64_t copy_end = -1;         // The flush of Flusher::flush_copy has not reached this offset yet.
  MonotonicTime copy_flush_due;  // Flusher::flush_copy does nothing before.
  // The records from this offset on may not have reached the kernel (replica/manager/maintenance/write_group.h).
  int64_t unwritten_from = INT64_MAX;
  uint64_t last_grouped_write = 0;  // This is their last write's number in the directory's queue.
  bool has_waiter = false;          // See Partition::note_flush_waiter.
};

// What a fetcher has asked its leader for. While the log still ends there, the response may be appended on any reactor.
struct FetchPermit {
  const void* fetcher = nullptr;  // null: no permit
  uint64_t log_number = 0;
  int64_t offset = 0;
  int32_t leader_epoch = -1;
  int32_t last_fetched_epoch = -1;
};

class Partition {
 public:
  Partition(TopicIdPartition id, std::string topic_name, NodeId self, Duration lag_max,
            std::shared_ptr<TopicMetrics> topic_metrics);

  const TopicIdPartition& id() const { return id_; }
  const std::string& topic() const { return topic_; }
  int32_t index() const { return id_.index; }
  std::string name() const { return topic_ + "-" + std::to_string(id_.index); }
  log::TopicPartition topic_partition() const { return {topic_, id_.index}; }  // in the files of its log directory

  log::Log* log() { return log_.get(); }
  const log::Log* log() const { return log_.get(); }
  LogId log_id() const { return {id_, log_number_}; }
  const Replica& replica() const { return replica_; }
  // In every phase but serving.
  bool offline() const { return !log_; }
  bool leads() const { return state_.is_leader(); }
  int32_t leader_epoch() const { return state_.leader_epoch(); }
  // When this replica last became the leader. The first leader of a partition has no such time.
  std::optional<MonotonicTime> elected_at() const { return elected_at_; }
  // The log's start as it is on disk: what lies before will not come back.
  int64_t stored_log_start() const {
    const int64_t shown_by_files = log_->config().is_tiered ? 0 : log_->segments().first_offset();
    return std::min(log_->log_start_offset(), std::max(stored_log_start_, shown_by_files));
  }
  // The checkpoint file has at least this offset.
  void raise_stored_log_start(int64_t offset) { stored_log_start_ = std::max(stored_log_start_, offset); }
  // The next write of the checkpoint stores this offset.
  void limit_stored_log_start(int64_t offset) { stored_log_start_ = std::min(stored_log_start_, offset); }
  // Records below `end_offset` must be flushed before they are acknowledged, even with acks=1, and are not yet.
  bool awaits_sync(int64_t end_offset = INT64_MAX) const {
    return log_ && std::min(flush_.required, end_offset) > flushed_end();
  }
  // Records below `end_offset` are in a WriteGroup that has not finished.
  bool awaits_write(int64_t end_offset = INT64_MAX) const { return log_ && end_offset > flush_.unwritten_from; }
  // For one of these reasons, the records must not be acknowledged or reported to the leader.
  bool awaits_flush(int64_t end_offset = INT64_MAX) const {
    return awaits_write(end_offset) || awaits_sync(end_offset);
  }
  // Its records are on disk before they are committed or reported to the leader (SyncedTopics).
  bool is_synced() const { return is_synced_; }
  // The journal and the log have all records below on disk.
  int64_t durable_end() const {
    return std::min(std::max(log_->recovery_point(), flush_.progress.durable_end()), flush_.flushed_in_old_folder);
  }
  // For any reason, the log end must not be reported to the leader yet.
  bool awaits_disk() const { return awaits_flush() || awaits_durable_end(); }
  bool awaits_only_journal() const { return is_synced_ && !awaits_flush() && flush_.progress.awaits_only_journal(); }
  // Records below `end_offset` are not committed until a flush that begins or is running has ended.
  bool depends_on_flush(int64_t end_offset = INT64_MAX) const {
    return awaits_sync(end_offset) || (awaits_durable_end(end_offset) && !flush_.progress.awaits_only_journal());
  }
  // Its records have waited for the disk for longer than replica.lag.time.max.ms.
  bool is_sync_hanging() const { return flush_.hangs && awaits_durable_end(); }
  // Returns the end of the offsets that others may count on, if all were synced. It stays while the log is offline.
  std::optional<int64_t> promised_end() const;
  // The caller waits for the end of awaits_flush. Without this call, the end of a write only moves the high watermark.
  void note_flush_waiter() { flush_.has_waiter = true; }
  // Its topic has flush.messages or flush.ms.
  bool flushes_appends() const { return config_.flush_messages != INT64_MAX || config_.flush_ms != INT64_MAX; }
  int64_t flushed_end() const { return std::min(log_->recovery_point(), flush_.flushed_in_old_folder); }
  int64_t required_flush_end() const { return awaits_write() ? log_->log_end_offset() : flush_.required; }
  bool is_flushing() const { return flush_.in_flight == log_number_; }
  // The last flush has failed, and the next has not begun.
  bool has_flush_failed() const { return flush_.failed; }
  // Damage that a reader can still meet.
  std::span<const log::DamagedRange> damage() const;
  // Offsets may be missing between two segments. A compaction or a move would hide that from the repair.
  bool may_have_gap() const;
  NodeId leader() const { return state_.leader(); }
  // Returns the state in the last metadata record. The ISR as the leader knows it is state().isr().
  const image::Partition& metadata() const { return metadata_; }
  partition::PartitionState& state() { return state_; }
  const partition::PartitionState& state() const { return state_; }
  const config::TopicConfig& config() const { return config_; }
  // Immutable, for a validation that runs without the lock.
  const std::shared_ptr<const record::ProduceRules>& rules() const { return rules_; }
  const std::string& directory() const { return directory_; }  // the log directory, not the folder
  bool is_internal() const { return internal_; }

  // --- what others may ask
  // The leader's checks of an epoch that a client or follower sent; -1 is none.
  ErrorCode check_leader_epoch(int32_t claimed) const { return state_.check_epoch(claimed); }
  // For requests that any replica serves.
  ErrorCode check_online() const;
  // For requests that only the leader serves: with the epoch check.
  ErrorCode check_leader(int32_t claimed_epoch) const;
  // What became of records up to `end_offset` that were appended in that epoch; none while replicas are waited for.
  std::optional<ErrorCode> check_replicated(int32_t leader_epoch, int64_t end_offset) const;
  // The same for acks=1: none while they wait for the flush that flush.messages or flush.ms ask for.
  std::optional<ErrorCode> check_flushed(int32_t leader_epoch, int64_t end_offset) const;
  // The next append involves more than this partition: the first one, or one after a failure.
  bool appends_on_reactor_0() const {
    return !replica_.is_sealed() || replica_.cannot_write() || flush_.failed || replica_.awaits_recovery_point();
  }
  int64_t high_watermark() const { return log_->high_watermark(); }
  int64_t last_stable_offset() const { return log_->last_stable_offset(); }
  // Each possible next leader recognises the retry of any batch that was in flight.
  bool replicas_recognise_retries() const { return replicas_recognise_retries_; }
  // Too few in-sync replicas for acks=all.
  bool under_min_isr() const { return state_.check_append() != ErrorCode::NONE; }
  // A reassignment adds the replica of that broker, and it is not in the ISR yet.
  bool is_being_added(NodeId broker) const {
    return image::contains(metadata_.adding(), broker) && !image::contains(metadata_.isr(), broker);
  }
  // Fewer in-sync replicas than there are to be; those that a reassignment adds do not count yet.
  bool under_replicated() const;
  // The result of OffsetForLeaderEpoch: epoch and its end offset, (-1, -1) when unknown.
  struct EpochEnd {
    int32_t epoch = -1;
    int64_t end_offset = -1;
  };
  EpochEnd end_offset_for_epoch(int32_t epoch) const;

  // --- changes, by ReplicaManager
  // For events that leave it with a log, or without one, as it is.
  partition::ReplicaActions step(const Replica::Event& event);
  // It serves from now on. A log that replaces another one keeps the flush that is required.
  partition::ReplicaActions set_log(MonotonicTime now, std::unique_ptr<log::Log> log, std::string directory);
  void set_directory(std::string directory) { directory_ = std::move(directory); }
  // With the event that says why. Returns the log that it had.
  std::unique_ptr<log::Log> set_offline(const Replica::Event& event, std::string reason);
  const std::string& offline_reason() const { return offline_reason_; }
  // Also when only the brokers of its replicas have changed.
  partition::Effects set_metadata(MonotonicTime now, const image::Partition& metadata, const image::Cluster& cluster);
  // It is gone: nobody leads here any more.
  void retire(MonotonicTime now);
  void set_config(const config::TopicConfig& config, int64_t producer_id_expiration_ms);
  void set_synced(bool is_synced);
  void set_throttled(bool as_leader, bool as_follower) { throttled_ = {as_leader, as_follower}; }

  // --- what other parts keep here
  // The topic's settings name this replica as one whose copying may be slowed down (KIP-73).
  bool is_throttled_as_leader() const { return throttled_.first; }
  bool is_throttled_as_follower() const { return throttled_.second; }
  // The former end of an only replica that has lost records, or 0 (replica/manager/directories/folder_marks.h).
  int64_t lost_end() const { return lost_end_; }
  void set_lost_end(int64_t offset) { lost_end_ = offset; }
  const FetchPermit& fetch_permit() const { return fetch_permit_; }
  void set_fetch_permit(const FetchPermit& permit) { fetch_permit_ = permit; }
  RecentBatches& recent_batches() { return recent_batches_; }
  RepairProgress& repairs() { return repairs_; }
  const RepairProgress& repairs() const { return repairs_; }
  // Each task that uses the folder on another thread holds a lease. The log is not opened again before they have ended.
  std::shared_ptr<const void> lease_folder() const { return folder_lease_; }
  bool is_folder_leased() const { return folder_lease_.use_count() > 1; }
  // The work of bringing it back (replica/manager/recovery/log_recovery.h). Null while it serves.
  const std::shared_ptr<Reopening>& reopening() const { return reopening_; }
  void set_reopening(std::shared_ptr<Reopening> reopening) { reopening_ = std::move(reopening); }

  // --- without the lock
  const std::shared_ptr<TopicMetrics>& topic_metrics() const { return topic_metrics_; }
  bool is_in_table() const { return is_in_table_; }
  // Returns the number of records that a follower lacked after its last fetch.
  int64_t fetch_lag() const { return fetch_lag_.load(std::memory_order_relaxed); }
  void set_fetch_lag(int64_t lag) { fetch_lag_.store(lag, std::memory_order_relaxed); }
  PartitionMutex mutex;
  WaitingList waiting;

 private:
  friend class Flusher;         // flush_
  friend class PartitionTable;  // is_in_table_

  bool awaits_durable_end(int64_t end_offset = INT64_MAX) const {
    return log_ && is_synced_ && std::min(flush_.progress.required_end(), end_offset) > durable_end();
  }

  Replica replica_;  // Invariant: it is serving exactly while there is a log
  FlushState flush_;
  FetchPermit fetch_permit_;
  RecentBatches recent_batches_;
  RepairProgress repairs_;
  std::shared_ptr<Reopening> reopening_;
  std::shared_ptr<const void> folder_lease_ = std::make_shared<char>();
  std::shared_ptr<TopicMetrics> topic_metrics_;
  std::atomic<bool> is_in_table_ = true;
  std::atomic<int64_t> fetch_lag_ = 0;
  std::pair<bool, bool> throttled_;
  int64_t stored_log_start_ = 0;
  TopicIdPartition id_;
  std::string topic_;
  std::string directory_;
  std::unique_ptr<log::Log> log_;
  uint64_t log_number_ = 0;
  std::string offline_reason_;
  image::Partition metadata_;
  partition::PartitionState state_;
  std::optional<MonotonicTime> elected_at_;
  int64_t lost_end_ = 0;
  bool is_synced_ = false;
  int64_t unsynced_end_ = 0;  // the log end when is_synced_ was last set
  bool internal_ = false;
  bool replicas_recognise_retries_ = false;
  config::TopicConfig config_;
  std::shared_ptr<const record::ProduceRules> rules_;
};

// Returns whether a tiered replica that leads in this epoch may lack uploaded records. The partition has a log.
bool may_lack_archive(const Partition& partition, int32_t leader_epoch);
// Returns whether the leader serves nothing until it has checked the remote tier (recovery/archive_wait.h).
bool awaits_archive(const Partition& partition);
// For a client that asks for a partition which this broker does not keep.
ErrorCode why_not_hosted(const image::Image& image, TopicId topic, int32_t index);
log::LogConfig log_config(const config::TopicConfig& config, int64_t producer_id_expiration_ms);
record::ProduceRules produce_rules(const config::TopicConfig& config, std::string topic_partition);

}  // namespace castellan::store
