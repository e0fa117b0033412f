// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a log directory remembers of its partitions: as they run, and when they are closed.

#include <spdlog/spdlog.h>

#include "replica/manager/context.h"
#include "replica/manager/lifecycle/image_applier.h"
#include "replica/manager/lifecycle/log_opener.h"
#include "replica/manager/replica_manager.h"
#include "system/io/file_system_sync.h"
#include "system/io/write_behind_files.h"
#include "system/io/in_parallel.h"

namespace castellan::store {

namespace {

// Fewer logs than these are synced file by file.
constexpr size_t synced_together_from = 8;

// So many logs are closed with one sync. Their tasks take memory meanwhile.
constexpr size_t closed_together = 2000;

// Of an offline partition: its folder there has changed since a shutdown was last clean, or the journal there has not been replayed.
bool needs_recovery(const Partition& partition, const LogDirectories::Directory& directory, const io::FileSystem& files, const Journals& journals) {
  if (partition.log_id().number != 0) return partition.directory() == directory.path;
  return journals.has_entries_of_crash(partition.id(), directory) ||
         (!directory.state->clean_shutdown() && files.is_directory(directory.state->folder_path(partition.topic_partition())));
}

}  // namespace

unsigned ReplicaManager::note_offsets(Partition& partition) {
  const log::Log* log = partition.log();
  if (!log) return 0;
  log::LogDirectory& state = *directories().by_path(partition.directory())->state;
  const auto name = partition.topic_partition();
  const auto set = [&name](auto& offsets, int64_t offset) {
    const auto [entry, is_new] = offsets.try_emplace(name, offset);
    return is_new || std::exchange(entry->second, offset) != offset;
  };
  unsigned changed = 0;
  if (set(state.recovery_points, log->recovery_point())) changed |= Checkpoints::recovery_points;
  if (set(state.high_watermarks, log->high_watermark())) changed |= Checkpoints::high_watermarks;
  const bool starts_in_segment = log->segments().count() > 0 && log->log_start_offset() > log->segments().first_offset();
  const bool needs_entry = starts_in_segment || log->config().is_tiered;
  if (needs_entry ? set(state.log_starts, log->log_start_offset()) : state.log_starts.erase(name) > 0)
    changed |= Checkpoints::log_starts;
  partition.limit_stored_log_start(checkpoint_log_start(partition));
  return changed;
}

bool ReplicaManager::close_logs(std::span<Partition*> partitions) {
  bool clean = true;
  const auto complain = [&](const Partition& partition, const Error& error) {
    spdlog::error("{} was not closed cleanly: {}", partition.name(), error.message);
    clean = false;
  };
  std::vector<log::Log*> logs;
  for (Partition* partition : partitions) logs.push_back(partition->log());
  std::vector<Result<log::FlushTask>> begun(logs.size());
  const auto threads = context_.may_start_threads ? context_.server().values.integer("num.recovery.threads.per.data.dir") : 1;
  io::for_each_in_parallel(logs.size(), static_cast<size_t>(threads), "closer", [&](size_t i) { begun[i] = logs[i]->begin_close(); });
  std::vector<std::pair<Partition*, log::FlushTask>> tasks;
  for (size_t i = 0; i < partitions.size(); ++i) {
    if (begun[i]) tasks.emplace_back(partitions[i], std::move(*begun[i]));
    else complain(*partitions[i], begun[i].error());
  }
  // Each log has half a dozen files: one sync of the file system for all of them is a matter of moments, one by one of minutes.
  io::FileSystemSync& file_system = *directories().by_path(partitions.front()->directory())->file_system;
  const bool synced = tasks.size() >= synced_together_from && file_system.run();
  for (auto& [partition, task] : tasks) {
    const bool is_on_disk = synced && file_system.covers(partition->log()->folder().directory());
    if (auto done = is_on_disk && !task.failed() ? Result<void>{} : task.run(); !done) {
      complain(*partition, done.error());
      continue;
    }
    partition->log()->finish_flush(task);
    logs_.journals().release(partition->id(), partition->log()->recovery_point());
    partition->log()->let_go();
  }
  return clean;
}

void ReplicaManager::close(int64_t broker_epoch) {
  if (context_.write_behind) context_.write_behind->stop();
  bool eligible_in_error = take_eligible_in_error();
  // The next process cannot see that a replica has lost records, because its checkpoints were lowered.
  for (const auto& [id, partition] : all()) eligible_in_error |= partition->replica().is_incomplete();
  for (auto& directory : directories().all()) {
    if (!directory->online()) continue;
    // A stop before all logs are open leaves some that nobody has looked at since the last one, which may have been a crash.
    bool clean = opener_->has_started() || directory->state->clean_shutdown();
    std::vector<Partition*> open;
    for (const auto& [id, partition] : all()) {
      if (partition->directory() == directory->path && partition->log()) open.push_back(partition.get());
      if (partition->log() || !needs_recovery(*partition, *directory, context_.files, logs_.journals())) continue;
      spdlog::warn("{} is offline, so the next start recovers the logs of {}", partition->name(), directory->path);
      clean = false;
    }
    for (size_t first = 0; first < open.size(); first += closed_together) {
      clean &= close_logs(std::span(open).subspan(first, std::min(closed_together, open.size() - first)));
    }
    for (Partition* partition : open) note_offsets(*partition);
    logs_.close(*directory, clean ? std::optional(eligible_in_error ? -1 : broker_epoch) : std::nullopt);
  }
  applier_->cancel();
  while (table_.size() > 0) {
    const auto closed = table_.remove(all().begin()->second->id(), false);
    due_.remove(closed->id());
    closed->retire(context_.now().monotonic);
    closed->set_offline(Replica::Removed{}, "the broker has stopped");
    closed->set_reopening(nullptr);
  }
  reactor_0_ = std::thread::id();
}

}  // namespace castellan::store
