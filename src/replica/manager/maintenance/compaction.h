// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides which compacted log is cleaned next, and has it cleaned on a worker: the dirtiest first, and
// log.cleaner.threads at a time, which share log.cleaner.dedupe.buffer.size and the rate. When nothing is due it looks
// again after log.cleaner.backoff.ms. A log whose compaction failed on its disk is left alone for a while, longer after
// each failure. Retention of compacted logs (cleanup.policy=compact,delete) goes with each look, as in Apache Kafka:
// never under a running task, and not at all with log.cleaner.enable=false.
//
// Owner: broker/. One loop; only CleanTask::run is elsewhere.

#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <memory>

#include "replica/manager/partitions/partition.h"
#include "system/io/completions.h"

namespace castellan::log {
class CleanTask;
struct CleanCandidate;
struct CleanStats;
}  // namespace castellan::log

namespace castellan::store {

struct Context;
class Maintenance;
class ReplicaManager;

class Compaction {
 public:
  Compaction(Context& context, ReplicaManager& partitions, Maintenance& maintenance);

  void start();
  // Cancels the running tasks, and drops their results.
  void stop();
  // Starts more tasks if log.cleaner.threads has grown.
  void on_settings_changed();
  // Forgets the failures of a log that was truncated or is gone, and cancels its task. Its damage may be gone too.
  void try_again(const TopicIdPartition& id);

  // Returns the time since the last choice of a log, or zero before start().
  Duration time_since_last_run() const;
  bool has_failed(const TopicIdPartition& id) const { return uncleanable_.contains(id) || failures_.contains(id); }

 private:
  // A task, until its new segments are swapped in or removed.
  struct Job {
    log::TopicPartition name;
    LogId log;
    std::shared_ptr<const void> lease;  // of the folder. It ends after the task.
    std::shared_ptr<log::CleanTask> task;
  };

  void look();
  void look_at_compacted_logs();
  void look_later();
  // Returns nothing if the partition must not be compacted now.
  std::optional<Result<log::CleanCandidate>> candidate(Partition& partition);
  void choose();
  size_t threads() const;
  void clean_next();
  void end(const log::TopicPartition& name);
  void clean(Partition& partition, const log::CleanCandidate& candidate);
  void swap_next(const Job& job);
  void discard(const Job& job);
  void sync_folder(Partition& partition, const Job& job, std::function<void(Partition&, const Result<void>&)> then);
  void finish_swap(Partition& partition, const Job& job, const Result<void>& synced);
  void on_swap_durable(Partition& partition, const log::CleanStats& stats);
  void on_failed(Partition& partition, const Error& error);
  bool backs_off(const Partition& partition) const;
  std::optional<uint64_t> room_for(const Partition& partition) const;

  struct Failure {
    Duration backoff{};
    MonotonicTime retry_at;
    std::optional<uint64_t> usable_bytes;  // that were not enough
  };

  Context& context_;
  ReplicaManager& partitions_;
  Maintenance& maintenance_;
  io::Completions completions_;
  std::optional<MonotonicTime> last_run_;
  std::deque<TopicIdPartition> due_;  // the dirtiest first
  bool cleaned_any_ = false;          // since the last look
  bool looking_ = false;
  std::optional<Deadlines::Id> next_look_;
  struct Running {
    TopicIdPartition id;
    MonotonicTime begun;
    std::shared_ptr<std::atomic<bool>> cancelled = std::make_shared<std::atomic<bool>>(false);
  };
  // By name: the task of a topic that was deleted and made again has files of the same names.
  std::map<log::TopicPartition, Running> running_;
  std::map<TopicIdPartition, Failure> failures_;
  std::set<TopicIdPartition> uncleanable_;  // damaged: said once, left alone until try_again
};

}  // namespace castellan::store
