// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a log directory remembers of its partitions: as they run, and when they are closed.

#include <spdlog/spdlog.h>
#include <sys/resource.h>
#include <unistd.h>

#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"
#include "system/io/write_behind_files.h"

namespace castellan::store {

namespace {

// Fewer logs than these are synced file by file.
constexpr size_t synced_together_from = 8;

// So many logs are closed with one sync. Half a dozen files of each are open meanwhile.
size_t closed_together() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return std::clamp<size_t>(limit.rlim_cur / 16, synced_together_from, 500);
}

// Of an offline partition: its folder there has changed since a shutdown was last clean.
bool needs_recovery(const Partition& partition, const LogDirectories::Directory& directory, const io::FileSystem& files) {
  if (partition.log_id().number != 0) return partition.directory() == directory.path;
  return !directory.state->clean_shutdown() && files.is_directory(directory.state->folder_path(partition.topic_partition()));
}

}  // namespace

void ReplicaManager::note_offsets(LogDirectories::Directory& directory) {
  for (Partition* partition : unstalled()) {
    auto* log = partition->log();
    if (!log || partition->directory() != directory.path) continue;
    const auto name = partition->topic_partition();
    directory.state->recovery_points[name] = log->recovery_point();
    directory.state->high_watermarks[name] = log->high_watermark();
    const auto segments = log->segments().list();
    if (!segments.empty() && log->log_start_offset() > segments.front().base_offset) {
      directory.state->log_starts[name] = log->log_start_offset();
    } else {
      directory.state->log_starts.erase(name);
    }
  }
}

bool ReplicaManager::close_logs(std::span<Partition*> partitions) {
  bool clean = true;
  const auto complain = [&](const Partition& partition, const Error& error) {
    spdlog::error("{} was not closed cleanly: {}", partition.name(), error.message);
    clean = false;
  };
  std::vector<std::pair<Partition*, log::FlushTask>> tasks;
  int handle = -1;
  for (Partition* partition : partitions) {
    auto begun = partition->log()->begin_close();
    if (!begun) {
      complain(*partition, begun.error());
      continue;
    }
    handle = std::max(handle, begun->native_handle());
    tasks.emplace_back(partition, std::move(*begun));
  }
  // Each log has half a dozen files: one sync of the file system for all of them is a matter of moments, one by one of minutes.
  const bool synced = tasks.size() >= synced_together_from && handle >= 0 && ::syncfs(handle) == 0;
  for (auto& [partition, task] : tasks) {
    if (auto done = synced && !task.failed() ? Result<void>{} : task.run(); !done) {
      complain(*partition, done.error());
      continue;
    }
    partition->log()->finish_flush(task);
    partition->log()->let_go();
  }
  return clean;
}

void ReplicaManager::close(int64_t broker_epoch) {
  if (context_.write_behind) context_.write_behind->stop();
  for (auto& directory : directories().all()) {
    if (!directory->online()) continue;
    // A stop before all logs are open leaves some that nobody has looked at since the last one, which may have been a crash.
    bool clean = all_opened_ || directory->state->clean_shutdown();
    std::vector<Partition*> open;
    for (const auto& [id, partition] : all()) {
      if (partition->directory() == directory->path && partition->log()) open.push_back(partition.get());
      if (partition->log() || !needs_recovery(*partition, *directory, context_.files)) continue;
      spdlog::warn("{} is offline, so the next start recovers the logs of {}", partition->name(), directory->path);
      clean = false;
    }
    const size_t together = closed_together();
    for (size_t first = 0; first < open.size(); first += together) {
      clean &= close_logs(std::span(open).subspan(first, std::min(together, open.size() - first)));
    }
    note_offsets(*directory);
    logs_.close(*directory, clean ? std::optional(eligible_in_error_ ? -1 : broker_epoch) : std::nullopt);
  }
  work_.clear();
  work_done_ = nullptr;
  while (table_.size() > 0) {
    const auto closed = table_.remove(all().begin()->second->id(), false);
    closed->retire(context_.now().monotonic);
    closed->set_offline(Replica::Removed{}, "the broker has stopped");
    closed->set_reopening(nullptr);
  }
}

}  // namespace castellan::store
