// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where the folder of a partition lies, and where a new one is made.

#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "log/segment.h"
#include "metadata/balance/throttle_marks.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/folder_marks.h"
#include "replica/manager/directories/log_manager.h"
#include "replica/manager/directories/mount_check.h"

namespace castellan::store {

namespace {

// The balancer adds a few replicas at a time. An operator may add thousands at once, which must not share one disk.
bool is_added_by_balancer(const Context& context, const Partition& partition) {
  const image::Image& image = context.image();
  const image::Partition* metadata = image.topics.partition({partition.id().topic, partition.index()});
  if (metadata == nullptr || !image::contains(metadata->adding(), context.node_id)) return false;
  const config::ConfigMap& settings = image.configs.of_topic(partition.topic());
  const auto list = settings.find(balance::follower_list);
  if (list != settings.end() && balance::is_marked(list->second))
    return balance::marks_partition(list->second, partition.index());
  return image.configs.of_broker(context.node_id).contains(balance::replication_rates().mark);
}

// FileSystem::is_directory takes every error for "absent". A folder that this directory knows of is absent only if the
// file system says so, or an empty replica would take its place.
Result<bool> has_folder(const io::FileSystem& files, const log::LogDirectory& state, const Partition& partition) {
  const auto name = partition.topic_partition();
  const auto folder = state.folder_path(name);
  if (files.is_directory(folder)) return true;
  if (!state.made(partition.id().topic, partition.index()) && !state.recovery_points.contains(name) &&
      !std::ranges::binary_search(state.folders(), log::folder_name(name), {}, &log::PartitionFolder::name))
    return false;
  const auto found = files.modified_ms(folder);
  if (!found && !io::is_not_found(found.error())) return unexpected(found.error());
  return found && files.is_directory(folder);
}

}  // namespace

Result<LogManager::Placement> LogManager::find_folder(const Partition& partition, DirectoryId assigned) {
  std::string refusal;
  const auto name = partition.topic_partition();
  std::vector<Directory*> found;
  std::vector<io::DirectoryEntry> listing;
  for (auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const auto folder = directory->state->folder_path(name);
    TRY(const bool is_present, has_folder(context_.files, *directory->state, partition));
    if (!is_present) continue;
    // The open meets an error of the listing again, and reports it.
    auto entries = context_.files.list(folder).value_or(std::vector<io::DirectoryEntry>{});
    if (!log::has_entry(entries, log::partition_metadata_name) && !log::is_partition_folder(context_.files, folder)) {
      if (log::is_empty_folder(context_.files, folder)) {
        found.push_back(directory.get());
      } else {
        refusal = fmt::format(
            "{} is in its way, which is no partition's folder; move it elsewhere, and restart this broker", folder);
      }
      continue;
    }
    const auto topic_id = log::read_partition_metadata(context_.files, folder);
    if (!topic_id && io::is_shortage(topic_id.error())) return unexpected(topic_id.error());
    const bool other = topic_id && *topic_id && **topic_id != partition.id().topic;
    if (other && directory->state->made(partition.id().topic, partition.index())) {
      refusal = fmt::format(
          "{} says that it belongs to topic id {}, the metadata says {}; move the folder away or correct its {}, and "
          "restart this broker",
          folder, **topic_id, partition.id().topic, log::partition_metadata_name);
    } else if (other) {  // it belongs to an earlier topic with this name
      set_aside(*directory, name, fmt::format("belongs to topic id {}, which is gone", **topic_id));
    } else {
      found.push_back(directory.get());
      if (topic_id && *topic_id) listing = std::move(entries);
    }
  }
  if (found.empty()) return Placement{.refusal = refusal};
  if (found.size() == 1 && !listing.empty() && !log::has_entry(listing, log::incomplete_copy_mark))
    return Placement{.directory = found.front(), .listing = std::move(listing)};
  TRY_VOID(drop_incomplete_copies(partition, assigned, found));
  if (found.empty()) {
    return Placement{.refusal =
                         "a log directory is offline, and the online ones have only the incomplete copy of a move. "
                         "Restore that directory, and restart this broker"};
  }
  if (found.size() == 1) return Placement{found.front()};
  // An interrupted move, or a copy that somebody made. Only the metadata knows which one is up to date.
  const auto right = std::ranges::find_if(
      found, [&](const auto* directory) { return directory->id == assigned && !assigned.value.is_zero(); });
  if (right == found.end()) {
    return Placement{
        .refusal = fmt::format(
            "it lies in {} and in {}, and the metadata names neither; move one of them away, and restart this broker",
            found[0]->path, found[1]->path)};
  }
  for (auto* directory : found) {
    if (directory == *right) continue;
    set_aside(*directory, name, fmt::format("is a second copy; the metadata says that it lies in {}", (*right)->path));
  }
  return Placement{*right};
}

LogManager::Placement LogManager::choose_directory(const Partition& partition, DirectoryId assigned, bool old) {
  auto* directory = directories_.by_id(assigned);
  const bool anywhere =
      assigned == directory_unassigned || assigned == directory_migrating || assigned == directory_lost;
  // While a directory is away, a partition without a folder may have it there: an empty one elsewhere would hide its
  // records. The assignment alone is not enough, since it is reported a while after the folder was made.
  const bool some_away = std::ranges::any_of(directories_.all(), [](const auto& one) { return !one->online(); });
  if (!directory && some_away && (old || !anywhere)) {
    return {.refusal =
                "no online log directory has it, and a log directory is offline. Restore or replace that disk, and "
                "restart this broker"};
  }
  if (directory && !directory->online())
    return {.refusal = fmt::format("log directory {} is offline", directory->path)};
  if (const auto preferred = preferred_directories_.extract(partition.topic_partition()); preferred && !directory) {
    auto* wanted = directories_.by_path(preferred.mapped());
    if (wanted->online() && !directories_.is_cordoned(*wanted)) directory = wanted;
  }
  if (!directory && is_added_by_balancer(context_, partition)) directory = directories_.emptiest();
  if (!directory) directory = directories_.roomiest();
  if (!directory) return {.refusal = "no log directory is left"};
  return {directory};
}

void LogManager::prefer_directory(log::TopicPartition name, std::string path) {
  constexpr size_t remembered = 100'000;  // limits the entries, since some are never used
  if (preferred_directories_.size() >= remembered) preferred_directories_.clear();
  preferred_directories_[std::move(name)] = std::move(path);
}

Result<void> LogManager::restore_topic_id(const Partition& partition, const Directory& directory) {
  auto& files = context_.files;
  const auto folder = directory.state->folder_path(partition.topic_partition());
  if (const auto topic_id = log::read_partition_metadata(files, folder); !topic_id || !*topic_id) {
    if (!topic_id && io::is_shortage(topic_id.error())) return unexpected(topic_id.error());
    // Lost or unreadable: the metadata supplies the id, since the name fits and there is no other claim to it.
    TRY_VOID(files.remove(io::join(folder, log::partition_metadata_name)));
    TRY_VOID(log::prepare_partition_folder(files, folder, partition.id().topic));
    // Nothing waits for the sync: without the file, the next start comes here again.
    context_.workers_for(folder, DiskWork::background_sync).run([&files, folder, lease = partition.lease_folder()] {
      if (const auto synced = log::sync_partition_folder(files, folder); !synced)
        logging::server.warn("{}", synced.error().message);
    });
    logging::server.warn("{}/{} is {}; rewritten with topic id {} of the metadata", folder,
                         log::partition_metadata_name, topic_id ? "missing" : "not readable", partition.id().topic);
  }
  return {};
}

Result<void> LogManager::prepare_to_open(const Partition& partition, Directory& directory) {
  const auto name = partition.topic_partition();
  // Made, but a crash came before its first record: what checkpoints say is of an earlier one of that name.
  if (!directory.state->made(partition.id().topic, partition.index())) {
    TRY(const bool never_used, log::has_never_had_records(context_.files, directory.state->folder_path(name)));
    const auto known = directory.state->open_options(name, {});
    if (never_used &&
        std::max({known.recovery_point, known.log_start_offset, known.high_watermark, known.compacted_end}) > 0)
      directory.state->forget(name);
    if (never_used) return {};
  }
  carry_entries_over(partition, directory);
  return {};
}

Result<std::unique_ptr<log::Log>> LogManager::create_log(const Partition& partition, Directory& directory,
                                                         FolderState state, const log::LogConfig& config) {
  TRY_VOID(check_still_mounted(context_.files, directory));
  const auto name = partition.topic_partition();
  directory.state->forget(name);  // what a checkpoint still says is of an earlier one of that name
  const auto folder = directory.state->folder_path(name);
  if (state != FolderState::whole) {
    // The mark comes first, so that no crash leaves an empty log that looks whole.
    TRY_VOID(context_.files.make_directories(folder));
    TRY_VOID(store_folder_state(context_.files, folder, FolderState::absent, state));
  }
  TRY_VOID(log::prepare_partition_folder(context_.files, folder, partition.id().topic));
  return log::Log::open(context_.files, folder, config, {.clean_shutdown = true, .now = context_.now().wall});
}

// Without its topic id, a folder that stays would be taken for that of the next topic with this name.
bool LogManager::remove_new_folder(const Partition& partition, Directory& directory) {
  const auto folder = directory.state->folder_path(partition.topic_partition());
  for (const std::string& file : {log::segment_file_name(0, log::log_suffix), std::string(log::partition_metadata_name),
                                  std::string(log::records_lost_mark)}) {
    if (!context_.files.remove(io::join(folder, file))) break;
  }
  return context_.files.remove(folder).has_value();
}

Result<void> LogManager::seal_folder(const Partition& partition) {
  auto* directory = directories_.by_path(partition.directory());
  if (!directory || !directory->online())
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "log directory {} is offline", partition.directory());
  if (!directory->state->made(partition.id().topic, partition.index())) {
    if (directory->state->needs_purge(partition.topic_partition())) {
      if (const auto& failure = checkpoints_.failure(directory->path)) return unexpected(*failure);
      checkpoints_.store(directory->path, Checkpoints::purge);
      return fail(ErrorCode::NOT_LEADER_OR_FOLLOWER, "the checkpoints of {} still describe an earlier {}",
                  directory->path, partition.name());
    }
    new_folders_.add(partition);
  }
  return {};
}

}  // namespace castellan::store
