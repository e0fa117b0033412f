// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Every partition that the metadata gives this broker. It follows the image:
// what is new is opened or made, what is gone is deleted, what changed its leader or epoch is notified.
// Each replica's condition is a partition::Replica, whose actions are carried out here. LogManager has the folders.
// The classes of lifecycle/ apply an image, open and reopen logs, and let replicas resign.
//
//   partitions.logs().open();                      // reads the folders, opens nothing yet
//   partitions.on_image(before, after);            // the first one opens the existing logs
//   auto found = partitions.find("orders", 3);
//   if (!found.partition) respond(found.error);
//
// A bad partition goes offline with its reason in the node's log; a bad directory takes its partitions with it; the
// rest is served. A lack of space or descriptors takes no directory offline, and a partition only until its log can be
// opened again.
//
// Owner: Broker. Reactor 0, where each lookup locks the partition until the handler returns (partition_table.h). The
// functions marked "any reactor" need the partition's lock, and pass on to reactor 0 what concerns more than that one.

#pragma once

#include <atomic>
#include <thread>

#include "replica/manager/directories/log_manager.h"
#include "replica/manager/log_scope.h"
#include "replica/manager/maintenance/due_partitions.h"
#include "replica/manager/maintenance/flusher.h"
#include "replica/manager/maintenance/journal_pacer.h"
#include "replica/manager/maintenance/synced_topics.h"
#include "replica/manager/partitions/partition_table.h"
#include "replica/manager/remote_tier.h"
#include "replica/manager/replica_listener.h"

namespace castellan::image {
struct Image;
struct Topic;
}  // namespace castellan::image

namespace castellan::store {

struct Context;
class ImageApplier;
class LogOpener;
class LogReopener;
class ReplicaUpdates;
class Resignations;
class WriteGroup;
using ImagePtr = std::shared_ptr<const image::Image>;

class ReplicaManager {
 public:
  ReplicaManager(Context& context, ReplicaListener& listener, size_t reactors);
  ~ReplicaManager();

  LogManager& logs() { return logs_; }
  LogDirectories& directories() { return logs_.directories(); }
  const LogDirectories& directories() const { return logs_.directories(); }
  Flusher& flusher() { return flusher_; }
  JournalPacer& journal_pacer() { return journal_pacer_; }
  SyncedTopics& synced_topics() { return synced_topics_; }
  LogOpener& opener() { return *opener_; }
  LogReopener& reopener() { return *reopener_; }
  Resignations& resignations() { return *resignations_; }
  // Returns null without tiered storage. The tier is set before the first image. Any reactor.
  RemoteTier* remote_tier() const { return remote_tier_; }
  void set_remote_tier(RemoteTier* tier) { remote_tier_ = tier; }

  // Applies `after`. `before` is null for the first image. What takes long is done in pieces, with turns of the loop
  // between them; `done` is called when all is as `after` says. Not to be called again before that.
  void on_image(const ImagePtr& before, ImagePtr after, std::function<void()> done);
  // Computes every partition's rules again, after a change of the broker's or a topic's settings.
  void on_settings_changed();

  // Returns true once, when all logs are open, if the controller considers a replica complete that has lost records
  // since the clean stop. The broker must not be unfenced under its registration.
  bool take_eligible_in_error();
  bool has_pending_assignments() const;

  struct Found {
    Partition* partition = nullptr;
    ErrorCode error = ErrorCode::NONE;  // why there is none
  };
  Found find(std::string_view topic, int32_t index);
  Found find(TopicId topic, int32_t index);
  Partition* hosted(const TopicIdPartition& id) { return own_table().claim(id); }
  // Return the first partition from `id` on or null, that one, and all. They skip those whose write has stalled.
  Partition* unstalled_from(const TopicIdPartition& id) { return own_table().claim_unstalled_from(id); }
  Partition* unstalled(const TopicIdPartition& id) { return own_table().claim_unstalled(id); }
  std::vector<Partition*> unstalled() { return own_table().claim_unstalled(); }
  // Returns null when that log is no longer served. A result from another thread then means nothing.
  Partition* find_by_log_id(const LogId& log);
  // Returns a scope whose callbacks run as long as the partition has its present log, also after stop(). Any reactor.
  LogScope scope_of(const Partition& partition) { return {completions_, *this, partition}; }
  // Locks all partitions, which holds up the other reactors until the handler has returned.
  const PartitionTable::Map& all() { return own_table().claim_all(); }
  const PartitionTable& table() const { return table_; }
  // Any reactor: `work` runs later on reactor 0, unless the partition is gone or offline by then.
  void post(const Partition& partition, std::function<void(Partition&)> work);
  // Visits each unstalled partition, with turns of the loop in between when it takes long, and then calls `done`.
  void for_each_in_slices(std::function<void(Partition&)> visit, std::function<void()> done);
  // Visits like for_each_in_slices, but only those that are due for that task. `visit` returns whether the partition
  // stays due without a change.
  void for_each_due(Periodic task, std::function<bool(Partition&)> visit, std::function<void()> done);
  // Returns the partitions that are due for that task and not stalled.
  std::vector<Partition*> unstalled(Periodic task);
  log::LogConfig log_config_of(const Partition& partition) const;

  // The leader continues at the end that its loss mark records, if any. The partition may be offline after an error.
  Result<void> skip_lost_offsets(Partition& partition);
  // Appends to a partition that this broker leads. An error of the disk goes to on_append_error. Any reactor, unless
  // Partition::appends_on_reactor_0. Without that reactor's `group`, it waits for the write.
  Result<log::AppendResult> append(Partition& partition, std::span<uint8_t> batches, WallTime now,
                                   log::AppendOrigin origin, WriteGroup* group = nullptr);

  // --- what this broker writes itself to a partition that it leads, as with acks=all; after_append is the caller's
  // Returns the first offset, or NOT_ENOUGH_REPLICAS, or the log's error.
  Result<int64_t> append_own(Partition& partition, std::span<uint8_t> batches);
  // Ends a transaction. Can also fail with INVALID_PRODUCER_EPOCH or TRANSACTION_COORDINATOR_FENCED.
  Result<int64_t> append_marker(Partition& partition, int64_t producer_id, int16_t producer_epoch,
                                record::EndTransactionMarker marker, int transaction_version);
  // Returns the outcome of the records up to `end_offset` of that epoch, or nothing while they wait for replicas.
  std::optional<ErrorCode> check_replicated(const TopicIdPartition& id, int32_t leader_epoch, int64_t end_offset);

  // --- what changed a partition's log, or what is known of its replicas
  // Advances a leader's high watermark as far as the in-sync replicas allow, and wakes the waiting requests.
  // Any reactor, as the next one.
  void after_append(Partition& partition);
  // Advances a follower's high watermark towards that of its leader.
  void after_fetch(Partition& partition, int64_t leader_high_watermark);
  // Lowers the checkpoints of a follower's truncated log, flushes it, and notifies the listener.
  void after_truncation(Partition& partition);
  // Does what the partition's state says that follows from a change of it. Waiting requests and coordinators run after
  // the current handler has returned, so this and the three above leave the partition and its log in place. Any
  // reactor.
  void act(Partition& partition, partition::Effects effects);

  // Handles any failed file operation of a log. A disk that fails takes its whole directory offline. After a
  // lack of space or descriptors the log stays, or is recovered if it has failed: the partition may be offline
  // afterwards. So it is after the loss of one of its files.
  void on_storage_error(Partition& partition, const Error& error);
  // Handles a failed append like on_storage_error. On a full disk the replica also resigns, where another one is in
  // sync. Any reactor.
  void on_append_error(Partition& partition, const Error& error);
  // Handles a failed read like on_storage_error, and records any damage. Any reactor.
  void on_read_error(Partition& partition, const Error& error);
  // Notifies the controller if the replica should resign, or need not any longer (replica/state/replica.h).
  void update_resignation(Partition& partition);
  // Replica::CheckpointsStored with this ticket ends every wait that has begun so far.
  uint64_t last_checkpoint_ticket() const { return last_checkpoint_ticket_; }
  // Hands the files that have left the log to the remover, or to KeptRecords.
  void collect_removals(Partition& partition);
  // Brings the partition's offsets in its directory up to date. Returns the Checkpoints::File bits that have changed.
  unsigned note_offsets(Partition& partition);
  // Before the first append: what checkpoints say of an earlier partition of that name is gone, and the folder is on
  // its way to the disk. Later calls cost nothing. While those checkpoints are being written: NOT_LEADER_OR_FOLLOWER,
  // or the error of the last attempt.
  Result<void> seal(Partition& partition);
  // Writes the log's new start to the disk, and calls back on success or failure. The loop does not wait for it.
  void store_log_start(Partition& partition, Checkpoints::Stored stored,
                       Checkpoints::Wait wait = Checkpoints::Wait::two_attempts);
  // Takes the directory offline, with its partitions. After a lack of space or descriptors, only frees what it can.
  void fail_directory(LogDirectories::Directory& directory, const Error& error);
  // Takes the directory offline, even for a full disk.
  void give_directory_up(LogDirectories::Directory& directory, const Error& error);

  // Serves the partition from its copy in another directory, and deletes the old folder. The caller holds its
  // flushes. After an error nothing has changed.
  Result<void> replace_log(Partition& partition, std::unique_ptr<log::Log>& log, LogDirectories::Directory& directory);

  // Stops opening and flushing logs. Call this before close.
  void stop();
  // Syncs and closes every log; the clean shutdown is recorded where all went well.
  void close(int64_t broker_epoch);

  // Prints what the partition's log has found, and counts new damage.
  void note_damage(Partition& partition);
  // Has the whole log verified again, after a reader has met bad bytes that the log does not know of.
  void suspect_damage(Partition& partition);

  // --- rules. A violation stops the process.
  // Checks that this is reactor 0, and that it holds the partition's lock.
  void check_claimed(const Partition& partition) const;
  // Checks what must hold after each change of a replica's metadata or phase.
  void check_invariants(const Partition& partition);

  // --- for the classes of lifecycle/
  // Adds the epoch to the log of a leader that does not know it yet.
  void start_leader_epoch(Partition& partition);
  // Lowers the checkpoints of a log that has lost its end. The records that are appended there next are not yet synced,
  // committed or compacted.
  void lower_checkpoints(Partition& partition);
  // Writes these Checkpoints::File bits. The replica fetches nothing until then.
  void store_before_fetching(Partition& partition, unsigned files);
  // Notifies the listener that the replica is about to lose its log.
  void stop_serving(Partition& partition);
  // Takes the replica offline. It does not come back by itself.
  void take_offline(Partition& partition, std::string reason);
  void make_room_if_full();
  void start_write_behind();

 private:
  void check_reactor_0() const;
  // Checks that a reactor holds the partition's lock.
  void check_locked(const Partition& partition) const;
  PartitionTable& own_table() {
    check_reactor_0();
    return table_;
  }
  // After an append: starts the write-back and the flushes that are due.
  void write_out(Partition& partition);
  // Returns false when one was not closed cleanly.
  bool close_logs(std::span<Partition*> partitions);
  void visit_in_slices(std::function<Partition*(const TopicIdPartition& from)> next,
                       std::function<void(Partition&)> visit, std::function<void()> done, TopicIdPartition from = {});
  // Returns the entry that the next write of the checkpoint stores, or 0.
  int64_t checkpoint_log_start(const Partition& partition);
  Result<void> prepare_append(Partition& partition);

  Context& context_;
  ReplicaListener& listener_;
  io::Completions completions_;  // stop() leaves it running, because the logs stay open until close().
  const bool has_several_reactors_;
  std::atomic<std::thread::id> reactor_0_;  // It is set from the first image until close, while partitions exist.
  RemoteTier* remote_tier_ = nullptr;
  LogManager logs_;
  Flusher flusher_;
  JournalPacer journal_pacer_;
  SyncedTopics synced_topics_;
  PartitionTable table_;
  DuePartitions due_{table_};
  std::unique_ptr<Resignations> resignations_;
  std::unique_ptr<LogOpener> opener_;
  std::unique_ptr<LogReopener> reopener_;
  std::unique_ptr<ReplicaUpdates> updates_;
  std::unique_ptr<ImageApplier> applier_;
  std::vector<std::unique_ptr<log::Log>> retired_logs_;
  uint64_t last_checkpoint_ticket_ = 0;
};

}  // namespace castellan::store
