// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What leaves a replica that serves: files that its log gives up, its folder after a move, and records before its
// start.

#include "replica/manager/context.h"
#include "replica/manager/lifecycle/resignations.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

int64_t entry_of(const log::OffsetsByPartition& entries, const Partition& partition) {
  const auto entry = entries.find(partition.topic_partition());
  return entry == entries.end() ? 0 : entry->second;
}

}  // namespace

void ReplicaManager::collect_removals(Partition& partition) {
  check_claimed(partition);
  for (auto& path : partition.log()->folder().take_kept_files()) logs_.kept_records().add(std::move(path));
  for (auto& removal : partition.log()->folder().take_removals()) {
    logs_.remove_later(*directories().by_path(partition.directory()), std::move(removal.paths),
                       removal.due.milliseconds - context_.now().wall.milliseconds);
  }
}

Result<void> ReplicaManager::replace_log(Partition& partition, std::unique_ptr<log::Log>& log,
                                         LogDirectories::Directory& directory) {
  check_claimed(partition);
  const auto bytes = static_cast<int64_t>(log->segments().bytes());
  TRY_VOID(logs_.delete_folder(partition, *directories().by_path(partition.directory()), bytes));
  logs_.sync_renamed();
  ++directory.partitions;
  partition.set_log(context_.now().monotonic, std::move(log), directory.path);
  partition.raise_stored_log_start(checkpoint_log_start(partition));  // The move has stored it.
  flusher_.on_opened(partition, false);
  flusher_.limit_high_watermark(partition);
  flusher_.require_durable(partition);
  collect_removals(partition);
  resignations_->report(partition, directory.id);
  start_leader_epoch(partition);  // the copy knows only the epochs of its batches
  if (partition.offline()) return {};
  act(partition, partition.state().on_log_end(context_.now().monotonic, partition.log()->log_end_offset()));
  listener_.on_flushed(partition);
  listener_.on_new_leader(partition);  // a fetch or a repair begins again, with the new log
  update_resignation(partition);
  partition.waiting.look();
  return {};
}

int64_t ReplicaManager::checkpoint_log_start(const Partition& partition) {
  return entry_of(directories().by_path(partition.directory())->state->log_starts, partition);
}

void ReplicaManager::store_log_start(Partition& partition, Checkpoints::Stored stored, Checkpoints::Wait wait) {
  check_claimed(partition);
  auto& directory = *directories().by_path(partition.directory());
  directory.state->log_starts[partition.topic_partition()] = partition.log()->log_start_offset();
  const auto then = [this, id = partition.log_id(), stored = std::move(stored)](const Result<void>& result) {
    if (auto* same = result ? find_by_log_id(id) : nullptr) {
      same->raise_stored_log_start(entry_of(logs_.checkpoints().written_log_starts(same->directory()), *same));
      same->limit_stored_log_start(checkpoint_log_start(*same));
      listener_.on_log_start_stored(*same);
    }
    stored(result);
  };
  logs_.checkpoints().store(directory.path, Checkpoints::log_starts, then, wait);
  if (directories().is_full(directory)) listener_.on_disk_full();
}

}  // namespace castellan::store
