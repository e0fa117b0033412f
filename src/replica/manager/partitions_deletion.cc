// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What leaves the disk: the folders of partitions that are gone or have moved, and records before a log's start.

#include <spdlog/spdlog.h>

#include "common/base/planted_fault.h"
#include "log/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions.h"

namespace castellan::store {

void Partitions::remove_later(const LogDirectories::Directory& directory, std::vector<std::string> paths,
                              int64_t delay_ms) {
  constexpr int64_t max_delay_ms = int64_t{1} << 40;  // in nanoseconds it must fit a time
  const bool at_once = delay_ms <= 0 || directories_.is_full(directory);
  remover_.remove_later(directory.path, std::move(paths),
                        std::chrono::milliseconds(at_once ? 0 : std::min(delay_ms, max_delay_ms)));
}

void Partitions::collect_removals(Partition& partition) {
  for (auto& removal : partition.log()->take_removals()) {
    remove_later(*directories_.by_path(partition.directory()), std::move(removal.paths),
                 removal.due.milliseconds - context_.now().wall.milliseconds);
  }
}

void Partitions::delete_folders(Partition& partition) {
  const bool was_offline = partition.set_offline(Replica::Removed{}, "it is deleted") == nullptr;
  partition.set_reopening(nullptr);
  if (partition.replica().folder() == Replica::Folder::deferred) {
    --directories_.by_path(partition.directory())->partitions;
    return;
  }
  if (was_offline && planted(Fault::offline_replica_not_deleted)) return;
  for (const auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    if (directory->path != partition.directory()) {
      if (!was_offline) continue;
      // It may never have been opened.
      const auto folder = directory->state->folder_path(partition.topic_partition());
      directory->state->forget_made(partition.id().topic, partition.index());
      const auto id = log::read_partition_metadata(context_.files, folder);
      // Without a descriptor to read the id, the name decides: any topic that had it before is gone too.
      const bool unknown =
          !id && io::is_shortage(id.error()) && context_.files.exists(io::join(folder, log::partition_metadata_name));
      if (!unknown && id.value_or(std::nullopt) != partition.id().topic) continue;
    }
    if (const auto deleted = delete_folder(partition, *directory); !deleted)
      spdlog::error("{} is deleted, but its folder stays: {}", partition.name(), deleted.error().message);
  }
}

Result<void> Partitions::delete_folder(Partition& partition, LogDirectories::Directory& directory) {
  const auto name = partition.topic_partition();
  const auto folder = directory.state->folder_path(name);
  const auto deleted = io::join(directory.path, log::folder_name(name, log::FolderKind::deleted, context_.prng.uuid()));
  auto renamed = context_.files.rename(folder, deleted);
  if (renamed) {
    spdlog::info("{} is deleted from {}; its folder is {} until its files are removed", partition.name(),
                 directory.path, deleted);
    remove_later(directory, {deleted}, partition.config().file_delete_delay_ms);
  } else if (partition.offline() && io::is_no_space(renamed.error())) {
    // Not even a longer name has room. The loop waits this once, since a new topic may take the name next.
    TRY_VOID(context_.files.remove_all(folder));
  } else {
    return renamed;
  }
  if (directory.path == partition.directory()) --directory.partitions;
  directory.state->forget(name);
  directory.state->forget_made(partition.id().topic, partition.index());
  renamed_in_.insert(directory.path);
  return {};
}

Result<void> Partitions::replace_log(Partition& partition, std::unique_ptr<log::Log>& log,
                                     LogDirectories::Directory& directory) {
  TRY_VOID(delete_folder(partition, *directories_.by_path(partition.directory())));
  sync_renamed();
  ++directory.partitions;
  partition.set_log(context_.now().monotonic, std::move(log), directory.path);
  flusher_.limit_high_watermark(partition);
  collect_removals(partition);
  report(partition, directory.id);
  start_leader_epoch(partition);  // the copy knows only the epochs of its batches
  if (partition.offline()) return {};
  act(partition, partition.state().on_log_end(context_.now().monotonic, partition.log()->log_end_offset()));
  listener_.on_flushed(partition);
  listener_.on_new_leader(partition);  // a fetch or a repair begins again, with the new log
  update_resignation(partition);
  partition.waiting.look();
  return {};
}

void Partitions::store_log_start(Partition& partition, Checkpoints::Stored stored, Checkpoints::Wait wait) {
  auto& directory = *directories_.by_path(partition.directory());
  const int64_t start = partition.log()->log_start_offset();
  directory.state->log_starts[partition.topic_partition()] = start;
  const auto then = [this, id = partition.log_id(), start, stored = std::move(stored)](const Result<void>& result) {
    if (auto* same = result ? still_with(id) : nullptr) same->set_stored_log_start(start);
    stored(result);
  };
  checkpoints_.store(directory.path, Checkpoints::log_starts, then, wait);
  if (directories_.is_full(directory)) listener_.on_disk_full();
}

}  // namespace castellan::store
