// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What leaves the disk: the folders of partitions that are gone or have moved, and the files that logs give up.

#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/log_manager.h"

namespace castellan::store {

void LogManager::remove_later(const Directory& directory, std::vector<std::string> paths, int64_t delay_ms,
                              int64_t bytes) {
  constexpr int64_t max_delay_ms = int64_t{1} << 40;  // in nanoseconds it must fit a time
  const bool at_once = delay_ms <= 0 || directories_.is_full(directory);
  remover_.remove_later(directory.path, std::move(paths),
                        std::chrono::milliseconds(at_once ? 0 : std::min(delay_ms, max_delay_ms)), bytes);
}

void LogManager::make_room(const Directory& directory) {
  remover_.remove_now(directory.path);
  strays_.remove_now(directory.path);
}

void LogManager::set_folders_aside(const Partition& partition, const std::string& why) {
  if (auto* own = directories_.by_path(partition.directory())) --own->partitions;
  // A partition that was never opened may lie in any directory.
  for (const auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const auto folder = directory->state->folder_path(partition.topic_partition());
    if (context_.files.is_directory(folder) && log::is_partition_folder(context_.files, folder))
      set_aside(*directory, partition.topic_partition(), why);
    directory->state->forget_made(partition.id().topic, partition.index());
  }
}

void LogManager::delete_folders(const Partition& partition, bool may_be_anywhere, int64_t bytes) {
  journals_.cut(partition.id(), 0);
  if (partition.replica().folder() == FolderState::absent) {
    --directories_.by_path(partition.directory())->partitions;
    return;
  }
  if (may_be_anywhere && planted(Fault::offline_replica_not_deleted)) return;
  for (const auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    if (directory->path != partition.directory()) {
      if (!may_be_anywhere) continue;
      const auto folder = directory->state->folder_path(partition.topic_partition());
      directory->state->forget_made(partition.id().topic, partition.index());
      const auto id = log::read_partition_metadata(context_.files, folder);
      // Without a descriptor to read the id, the name decides: any topic that had it before is gone too.
      const bool unknown =
          !id && io::is_shortage(id.error()) && context_.files.exists(io::join(folder, log::partition_metadata_name));
      if (!unknown && id.value_or(std::nullopt) != partition.id().topic) continue;
    }
    if (const auto deleted = delete_folder(partition, *directory, bytes); !deleted)
      logging::server.error("{} is deleted, but its folder stays: {}", partition.name(), deleted.error().message);
  }
}

// A new folder for the kept records would need space, and a reassignment is how an operator frees a full disk.
Result<void> LogManager::reduce_to_kept_records(const Partition& partition, Directory& directory, int64_t bytes) {
  const auto name = partition.topic_partition();
  const auto stray = io::join(directory.path, log::folder_name(name, log::FolderKind::stray, context_.prng.uuid()));
  TRY_VOID(kept_.rename_folder(directory.state->folder_path(name), stray));
  logging::server.warn("the committed records that {} has truncated are in {} now", partition.name(), stray);
  strays_.add(directory, name, stray);
  if (auto others = kept_.other_files_in(stray))
    remove_later(directory, std::move(*others), partition.config().file_delete_delay_ms, bytes);
  else logging::server.warn("{} keeps its segments too: {}", stray, others.error().message);
  return {};
}

Result<void> LogManager::remove_folder(const Partition& partition, Directory& directory, int64_t bytes) {
  const auto name = partition.topic_partition();
  const auto folder = directory.state->folder_path(name);
  const auto deleted = io::join(directory.path, log::folder_name(name, log::FolderKind::deleted, context_.prng.uuid()));
  if (auto renamed = context_.files.rename(folder, deleted); !renamed) {
    // Not even a longer name has room. The loop waits this once, since a new topic may take the name next.
    return partition.offline() && io::is_no_space(renamed.error()) ? context_.files.remove_all(folder) : renamed;
  }
  logging::server.info("{} is deleted from {}; its folder is {} until its files are removed", partition.name(),
                       directory.path, deleted);
  remove_later(directory, {deleted}, partition.config().file_delete_delay_ms, bytes);
  return {};
}

Result<void> LogManager::delete_folder(const Partition& partition, Directory& directory, int64_t bytes) {
  const auto name = partition.topic_partition();
  const bool keeps_records = context_.image().topics.topic(partition.id().topic) != nullptr &&
                             !kept_.find_in(directory.state->folder_path(name)).empty();
  TRY_VOID(keeps_records ? reduce_to_kept_records(partition, directory, bytes)
                         : remove_folder(partition, directory, bytes));
  if (directory.path == partition.directory()) --directory.partitions;
  directory.state->forget(name);
  directory.state->forget_made(partition.id().topic, partition.index());
  renamed_in_.insert(directory.path);
  return {};
}

void LogManager::sync_renamed() {
  for (const auto& path : std::exchange(renamed_in_, {})) checkpoints_.store(path, Checkpoints::folders);
}

}  // namespace castellan::store
