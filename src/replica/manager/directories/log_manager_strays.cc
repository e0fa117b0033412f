// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A stray whose replica returns. A start with the wrong metadata log sets every folder aside. When the right log is
// back, an empty replica in the place of such a folder would hide its records, and give out their offsets again.

#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "log/segment.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/log_manager.h"
#include "replica/manager/partitions/eligibility_of.h"
#include "replica/manager/recovery/loss_mark.h"

namespace castellan::store {

namespace {

// Returns nothing for a folder without segments, such as one that has only truncated records.
Result<std::optional<int64_t>> last_segment_in(const io::FileSystem& files, const std::string& folder) {
  TRY(const auto entries, files.list(folder));
  std::optional<int64_t> last;
  for (const auto& entry : entries) {
    const auto base = log::parse_segment_file_name(entry.name);
    if (base && entry.name == log::segment_file_name(*base, log::log_suffix)) last = base;
  }
  return last;
}

// Returns true if the folder cannot be read.
bool may_have_had_records(io::FileSystem& files, const std::string& folder) {
  const auto last = last_segment_in(files, folder);
  return !last || (*last && !log::has_never_had_records(files, folder).value_or(false));
}

bool may_have_only_copy(io::FileSystem& files, const Strays::Found& stray) {
  return !stray.is_superseded && may_have_had_records(files, stray.path);
}

// Returns the strays that may be the replica's latest log. A superseded one is better than nothing, unless it has a
// lost history.
std::vector<std::string> latest_strays(io::FileSystem& files, const std::vector<Strays::Found>& strays) {
  const bool has_later =
      std::ranges::any_of(strays, [&](const auto& stray) { return may_have_only_copy(files, stray); });
  std::vector<std::string> paths;
  for (const Strays::Found& stray : strays) {
    if (!stray.is_superseded || (!has_later && !stray.has_lost_history)) paths.push_back(stray.path);
  }
  return paths;
}

// Returns whether the replica is in the ISR, or was among its last members.
bool was_in_sync_last(NodeId self, const image::Partition& metadata) {
  return image::contains(metadata.isr(), self) || image::contains(metadata.last_known_elr(), self);
}

// Returns whether a reassignment may have added the replica, and no election relies on it yet. A reassignment that
// replaces another one does not list the replicas that the first one has added.
bool may_be_new_replica(NodeId self, const image::Partition& metadata) {
  const bool is_reassigned = !metadata.adding().empty() || !metadata.removing().empty();
  return is_reassigned && !was_in_sync_last(self, metadata) && !image::contains(metadata.elr(), self);
}

}  // namespace

void LogManager::set_folder_aside(const Partition& partition) {
  if (partition.replica().folder() == Replica::Folder::deferred) return delete_folders(partition, false);
  if (auto* own = directories_.by_path(partition.directory())) --own->partitions;
  const char* why = partition.has_lost_history() ? "is from before a loss of metadata, and another broker leads"
                                                 : "was reassigned, and may have missed an election";
  // A partition that was never opened may lie in any directory.
  for (const auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const auto folder = directory->state->folder_path(partition.topic_partition());
    if (context_.files.is_directory(folder) && log::is_partition_folder(context_.files, folder))
      set_aside(*directory, partition.topic_partition(), why);
    directory->state->forget_made(partition.id().topic, partition.index());
  }
}

// A running broker does not register again, so the controller would elect a member of the ELR with any stray.
bool LogManager::may_stray_return(const Partition& partition, const image::Partition& metadata) const {
  return !eligibility_of(context_.node_id, metadata).counts_as_complete() && has_stray_to_compare(partition, metadata);
}

bool LogManager::has_stray_to_compare(const Partition& partition, const image::Partition& metadata) const {
  if (metadata.leader() != no_node) return false;
  // The folder of an earlier assignment would be truncated, and deleted if the reassignment is cancelled. A lost
  // history becomes a stray again instead.
  return std::ranges::any_of(strays_with_records(partition), [&](const Strays::Found& stray) {
    return stray.has_lost_history || !stray.was_reassigned || !may_be_new_replica(context_.node_id, metadata);
  });
}

bool LogManager::has_unreplaced_stray(const Partition& partition) const {
  // The log of the last leader has been in the ISR, although an earlier release has not recorded that in the strays.
  if (was_in_sync_last(context_.node_id, partition.metadata()) && !partition.offline()) return false;
  return !strays_with_records(partition).empty();
}

std::vector<Strays::Found> LogManager::strays_with_records(const Partition& partition) const {
  auto strays = strays_.find(partition.topic_partition(), partition.id().topic);
  std::erase_if(strays, [this](const auto& stray) { return !may_have_only_copy(context_.files, stray); });
  return strays;
}

LogManager::Placement LogManager::take_back_stray(const Partition& partition, const image::Partition& metadata,
                                                  Placement found) {
  const auto name = partition.topic_partition();
  std::vector<std::string> strays = latest_strays(context_.files, strays_.find(name, partition.id().topic));
  if (strays.empty() || !found.refusal.empty()) return found;
  auto& files = context_.files;
  const bool may_return = has_stray_to_compare(partition, metadata);
  // A follower would truncate what an unclean election has lost, and that is why such a stray is kept.
  const bool will_follow = eligibility_of(context_.node_id, metadata).others_have_records() ||
                           may_be_new_replica(context_.node_id, metadata);
  if (will_follow && !may_return) return found;
  if (found.directory && may_have_had_records(files, found.directory->state->folder_path(name))) return found;
  // The folder may be in a directory that is offline.
  if (!found.directory && !choose_directory(partition, metadata.directory_of(context_.node_id), true).directory)
    return found;
  const bool needs_records = found.directory != nullptr || strays.size() > 1;
  std::erase_if(strays, [&](const std::string& path) {
    return needs_records ? !may_have_had_records(files, path) : !last_segment_in(files, path).value_or(0);
  });
  if (strays.empty()) return found;

  if (strays.size() > 1) {
    return {.refusal = fmt::format("it has no records, but the strays {} have its topic id. Move all but one of them "
                                   "out of the log directories, and restart this broker",
                                   fmt::join(strays, " and ")),
            .is_ambiguous = true};
  }
  // The journal shows a later folder, so the stray may have records that were deleted since.
  const auto had_later_folder = [&](const auto& one) {
    return one->online() && one->state->made(partition.id().topic, partition.index());
  };
  // After a restart, that folder can be the empty one that was made for a copy from the other leader.
  const bool replaces_empty_copy = may_return && found.directory != nullptr && metadata.replicas().size() > 1;
  if (!replaces_empty_copy && std::ranges::any_of(directories_.all(), had_later_folder)) {
    if (metadata.replicas().size() > 1) return found;
    return {.refusal = fmt::format(
                "its records are lost. The stray {0} has its topic id, but may be an older copy. To continue with it, "
                "stop this broker and run: mv -T {0} {1}",
                strays.front(), io::join(io::parent(strays.front()), log::folder_name(name)))};
  }
  const auto directory = restore_stray(partition, strays.front(), found.directory);
  if (directory) return {.directory = *directory, .was_stray = true};
  return {.refusal = fmt::format("the stray {} has its records, but cannot be taken back: {}. Correct that, and "
                                 "restart this broker",
                                 strays.front(), directory.error().message)};
}

Result<LogManager::Directory*> LogManager::restore_stray(const Partition& partition, const std::string& stray,
                                                         Directory* unused) {
  auto& files = context_.files;
  const auto name = partition.topic_partition();
  const auto has_stray = [&](const auto& one) { return io::join(one->path, io::base_name(stray)) == stray; };
  Directory& directory = **std::ranges::find_if(directories_.all(), has_stray);
  // The directory's clean shutdown says nothing about this folder, and its checkpoint entries are gone.
  TRY(const auto last_segment, last_segment_in(files, stray));
  const std::string rescan = log::segment_file_name(last_segment.value_or(0), log::rescan_suffix);
  TRY_VOID(files.open(io::join(stray, rescan), io::OpenMode::create));
  TRY_VOID(create_loss_mark(files, stray));
  TRY_VOID(files.sync_directory(stray));
  if (unused != nullptr) {
    set_aside(*unused, name, fmt::format("has no records, and {} takes its place", stray));
    if (const auto path = unused->state->folder_path(name); files.exists(path))
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} is in its way", path);
  }
  const std::string live = directory.state->folder_path(name);
  TRY_VOID(strays_.take_back(stray, live));
  renamed_in_.insert(directory.path);
  logging::server.warn("{} has the topic id of a replica of this broker, and is {} again", stray, live);
  return &directory;
}

}  // namespace castellan::store
