// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Syncs logs on their directory's threads, one flush of a log at a time; appends that come meanwhile share the next
// one. Where flush.messages, flush.ms or a deferred write (system/io/write_behind_files.h) require a flush, the records
// are neither committed nor acknowledged before it has ended.
// The records of a synced topic are not committed or reported before the journal or a flush has them on disk.
// A flush that fails for lack of space or descriptors is repeated with backoff.
//
// Owner: ReplicaManager. Reactor 0; flush_if_due, flush, require_durable and the functions for WriteGroup on any
// reactor that holds the partition's lock.

#pragma once

#include <deque>
#include <map>

#include "log/journal/journal.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::store {

struct Context;
class ReplicaManager;
class ReplicaListener;

class Flusher {
 public:
  Flusher(Context& context, ReplicaManager& partitions, ReplicaListener& listener);

  // After an append, and before the partition's state hears of the new log end.
  void flush_if_due(Partition& partition);
  // The records that the log has now count only after a flush.
  void require_flush(Partition& partition);
  // A replica that a reassignment adds has caught up. Its next fetch may end the reassignment, and the old replicas
  // then delete records that they have synced long ago. So that fetch waits for a flush.
  void flush_copy(Partition& partition);
  // All that the log has. Nobody waits for it, so such flushes of a directory take turns, and only one holds
  // descriptors.
  void flush(Partition& partition);
  // The same, but beside the other flushes.
  void flush_now(Partition& partition);
  // The same as flush, if the manifest on disk lacks what the log knows.
  void flush_manifest(Partition& partition);
  // The log was truncated.
  void on_truncated(Partition& partition);
  // Records that wait for a flush are not committed.
  void limit_high_watermark(Partition& partition);
  // No flush of the partition begins until each hold is released.
  static void hold(Partition& partition) { ++partition.flush_.holds; }
  void release(const TopicIdPartition& id);
  // No flush begins any more: closing the logs does the rest.
  void stop() { stopped_ = true; }

  // --- synced topics (flusher_journal.cc)
  // Notes that the partition has got a log. `is_clean`: it is as a clean shutdown has left it.
  void on_opened(Partition& partition, bool is_clean);
  void set_synced(Partition& partition, bool is_synced);
  // Holds the high watermark and the next Fetch back until the records that the log has now are on disk. It is called
  // before the partition's state hears of the new log end.
  void require_durable(Partition& partition);
  // Lets a replica resign while its records do not reach the disk. Returns whether it must be called again later.
  bool watch(Partition& partition);
  // Offers an append to the journal. Returns the journal that has taken it, which the caller starts, or null.
  log::Journal* add_to_journal(Partition& partition, BytesView batches, const log::AppendResult& appended);

  // --- for WriteGroup
  bool can_group_writes(const Partition& partition) const;
  // The records from that offset on wait for the grouped write with that number.
  void await_write(Partition& partition, int64_t first_offset, uint64_t number);
  // Ends that wait. If the write is late or has failed, the records wait for a sync instead.
  void finish_write(Partition& partition);

 private:
  // Each log directory has its own queues.
  struct Queues {
    std::deque<TopicIdPartition> background;
    std::deque<TopicIdPartition> required;  // beyond those that run at a time
    size_t background_in_flight = 0;
    size_t required_in_flight = 0;
  };

  // Returns whether somebody waits for a flush that has not begun.
  static bool needs_start(const Partition& partition);
  Partition* source_of(const log::JournalReceipt& receipt);
  void on_journal_written(const std::string& directory, std::span<const log::JournalReceipt> receipts);
  void on_journal_failed(std::span<const log::JournalReceipt> receipts);
  void pass_to_reactor_0(Partition& partition);
  void start_next_required(Queues& queues);
  void start_next_in_background(Queues& queues);
  bool has_deferred_writes(const Partition& partition) const;
  void start(Partition& partition, bool in_background = false);
  void finish(const LogId& log, const log::FlushTask& task, const Result<void>& result);
  void retry_later(Partition& partition);

  Context& context_;
  ReplicaManager& partitions_;
  ReplicaListener& listener_;
  std::map<std::string, Queues> queues_;
  bool stopped_ = false;
};

}  // namespace castellan::store
