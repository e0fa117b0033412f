// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Folders that belong to no partition of this broker: deleted ones, unfinished moves, and strays.

#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "metadata/image/image.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/folder_marks.h"
#include "replica/manager/directories/log_manager.h"

namespace castellan::store {

void LogManager::look_at_folder(const std::string& directory_path, const log::PartitionFolder& folder) {
  auto& files = context_.files;
  auto* directory = directories_.by_path(directory_path);
  if (!directory || !directory->online()) return;
  const auto& topics = context_.image().topics;
  // Another topic's id in a folder whose name the metadata knows: that is looked at when the partition is opened.
  const auto* named = topics.partition(folder.partition.topic, folder.partition.partition);
  if (folder.kind == log::FolderKind::live && named && image::contains(named->replicas(), context_.node_id)) return;
  const auto path = io::join(directory->path, folder.name);
  // An empty one with our suffix is what a crash has left of a move or of a removal.
  const bool is_ours = folder.kind == log::FolderKind::deleted || folder.kind == log::FolderKind::future;
  if (is_ours && log::is_empty_folder(files, path)) return remove_later(*directory, {path}, 0);
  // A name alone makes no partition: other programs have folders that are called postgres-15.
  if (!log::is_partition_folder(files, path))
    return logging::server.log(logging::Level::debug, "{} holds no partition and is left alone", path);
  if (folder.kind == log::FolderKind::deleted)
    return remove_later(*directory, {path}, context_.server().values.integer("log.segment.delete.delay.ms"));
  if (folder.kind == log::FolderKind::future) {
    if (promote(*directory, folder)) return;
    unfinished_moves_[folder.partition] = directory_path;
    return remove_later(*directory, {path}, 0);
  }
  if (folder.kind == log::FolderKind::stray) {
    journals_.copy_to_stray(path, folder.partition.partition);
    return strays_.add(*directory, folder.partition, path);
  }
  auto id = log::read_partition_metadata(files, path);
  const auto* topic = id && *id ? topics.topic(**id) : topics.by_name(folder.partition.topic);
  const auto* metadata = topic ? topic->partition(folder.partition.partition) : nullptr;
  if (metadata && image::contains(metadata->replicas(), context_.node_id)) return;
  set_aside(*directory, folder.partition, "belongs to no partition of this broker");
}

Result<void> LogManager::drop_incomplete_copies(const Partition& partition, DirectoryId assigned,
                                                std::vector<Directory*>& found) {
  const auto name = partition.topic_partition();
  const auto is_copy = [&](const auto* directory) {
    return context_.files.exists(io::join(directory->state->folder_path(name), log::incomplete_copy_mark));
  };
  if (std::ranges::none_of(found, is_copy)) return {};
  const bool has_original = !std::ranges::all_of(found, is_copy);
  if (!has_original) {
    // The original was renamed, so the copy had taken over. Or the original is in a directory that is offline.
    const bool some_away = std::ranges::any_of(directories_.all(), [](const auto& one) { return !one->online(); });
    if (some_away) std::erase_if(found, [&](const auto* directory) { return directory->id != assigned; });
  }
  const FolderState after =
      *next(FolderState::incomplete_copy, has_original ? FolderEvent::original_found : FolderEvent::original_missing);
  for (auto* directory : std::vector(found)) {
    if (!is_copy(directory)) continue;
    if (after == FolderState::absent) {
      TRY_VOID(delete_folder(partition, *directory));
      unfinished_moves_[name] = directory->path;
      std::erase(found, directory);
    } else if (found.size() == 1 || directory->id == assigned) {
      const std::string folder = directory->state->folder_path(name);
      logging::server.warn(
          "{} is the copy of a move, and its original is gone. If that was removed from log.dirs, the last records may "
          "be missing",
          folder);
      TRY_VOID(store_folder_state(context_.files, folder, FolderState::incomplete_copy, after));
    }
  }
  return {};
}

// Apache Kafka reports the new directory to the controller before it renames the copy (KAFKA-16082).
bool LogManager::promote(Directory& directory, const log::PartitionFolder& future) {
  auto& files = context_.files;
  const auto path = io::join(directory.path, future.name), live = directory.state->folder_path(future.partition);
  const auto id = log::read_partition_metadata(files, path);
  const auto* metadata = id && *id ? context_.image().topics.partition({**id, future.partition.partition}) : nullptr;
  if (!metadata || directory.id.value.is_zero() || metadata->directory_of(context_.node_id) != directory.id)
    return false;
  const bool has_original = std::ranges::any_of(directories_.all(), [&](const auto& one) {
    return one->online() && files.is_directory(one->state->folder_path(future.partition));
  });
  if (has_original) return false;
  logging::server.warn("{} is all that is left of a move; it is {} now", path, live);
  if (auto renamed = files.rename(path, live); !renamed) on_failed_(directory, renamed.error());
  renamed_in_.insert(directory.path);
  return true;
}

void LogManager::set_aside(Directory& directory, const log::TopicPartition& name, const std::string& why) {
  const std::string folder = directory.state->folder_path(name);
  journals_.copy_to_stray(strays_.set_aside(directory, name, why).value_or(folder), name.partition);
  renamed_in_.insert(directory.path);
}

// The checkpoints have only names. The journal of folders shows that an entry belongs to this topic id.
void LogManager::carry_entries_over(const Partition& partition, Directory& directory) {
  using State = log::LogDirectory;
  const auto name = partition.topic_partition();
  const TopicIdPartition id = partition.id();
  State& to = *directory.state;
  for (const auto& other : directories_.all()) {
    if (other.get() == &directory || !other->online() || !other->state->made(id.topic, id.index)) continue;
    const State& from = *other->state;
    // A second copy that was set aside has no entries any more.
    if (!to.made(id.topic, id.index) && !from.needs_purge(name)) {
      // After a crash this may be the broker's own move, which has stored only the log start and the high watermark.
      // Apache Kafka moves the entries with the folder, and does not update the journal.
      const bool was_closed_there = from.clean_shutdown() && from.recovery_points.contains(name);
      for (const auto file : {&State::log_starts, &State::recovery_points, &State::high_watermarks, &State::cleaned}) {
        if (was_closed_there) (to.*file).erase(name);
        if (const auto entry = (from.*file).find(name); entry != (from.*file).end()) (to.*file).insert(*entry);
        if (!was_closed_there) break;
      }
    }
    const auto forget = [this, name, id, source = other.get()](const Result<void>& stored) {
      if (!stored || !source->online() || context_.files.is_directory(source->state->folder_path(name))) return;
      source->state->forget_made(id.topic, id.index);
      source->state->forget(name);
      checkpoints_.store(source->path, Checkpoints::purge | Checkpoints::folders);
    };
    to.note_made({{id.topic, id.index}});
    checkpoints_.store(directory.path,
                       Checkpoints::log_starts | Checkpoints::recovery_points | Checkpoints::high_watermarks |
                           Checkpoints::cleaned | Checkpoints::folders,
                       forget, Checkpoints::Wait::until_stored);
  }
}

void LogManager::forget_departed(const std::function<const Partition*(const TopicIdPartition&)>& hosted) {
  journals_.finish_start();
  for (auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    log::LogDirectory& state = *directory->state;
    for (const auto& [topic, index] : std::set(state.made_partitions())) {
      if (hosted({topic, index})) continue;
      state.forget_made(topic, index);
      renamed_in_.insert(directory->path);
    }
    // An operator may bring back the folder of an offline partition.
    const auto belongs_here = [&](const log::TopicPartition& name) {
      const auto* topic = context_.image().topics.by_name(name.topic);
      const Partition* partition = topic ? hosted({topic->id, name.partition}) : nullptr;
      return partition && (partition->directory() == directory->path || partition->offline() ||
                           state.made(topic->id, name.partition));
    };
    std::set<log::TopicPartition> departed;
    for (const auto* entries : {&state.log_starts, &state.recovery_points, &state.high_watermarks, &state.cleaned}) {
      for (const auto& [name, offset] : *entries) {
        if (!belongs_here(name)) departed.insert(name);
      }
    }
    for (const auto& name : departed) state.forget(name);
    if (!departed.empty()) checkpoints_.store(directory->path, Checkpoints::purge);
  }
}

}  // namespace castellan::store
