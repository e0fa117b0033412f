// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which folder is whose: partitions are opened where they lie, and made where they are new.

#include <spdlog/spdlog.h>

#include "log/partition_folder.h"
#include "log/partition_metadata.h"
#include "log/segment.h"
#include "metadata/image/image.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions.h"

namespace castellan::store {

log::OpenOptions Partitions::open_options(const LogDirectories::Directory& directory, const Partition& partition,
                                          const image::Partition& metadata) const {
  auto options = directory.state->open_options(partition.topic_partition(), context_.now().wall);
  // Only with no other replica: what a follower lacks at its end it fetches, and a gap there would part it from its
  // leader.
  if (metadata.replicas().size() <= 1) options.known_end = std::max(options.recovery_point, options.high_watermark);
  options.only_replica = metadata.replicas().size() <= 1;
  options.repairs_gaps = !options.only_replica && !directory.state->cleaned.contains(partition.topic_partition());
  options.had_records = directory.state->made(partition.id().topic, partition.index());
  return options;
}

void Partitions::place(Partition& partition, LogDirectories::Directory& directory) {
  if (partition.directory() == directory.path) return;
  if (auto* before = directories_.by_path(partition.directory())) --before->partitions;
  ++directory.partitions;
  partition.set_directory(directory.path);
}

void Partitions::serve(Partition& partition, std::unique_ptr<log::Log> log, LogDirectories::Directory& directory) {
  place(partition, directory);
  if (partition.set_log(context_.now().monotonic, std::move(log), directory.path).has_recovered) {
    spdlog::info("{} is online again", partition.name());
    context_.metrics.log_recoveries.add();
  }
  collect_removals(partition);
  note_damage(partition);
  lower_checkpoints(partition);
  if (directory.state->needs_purge(partition.topic_partition())) checkpoints_.store(directory.path, Checkpoints::purge);
  const auto* metadata = context_.image().topics.partition({partition.id().topic, partition.index()});
  if (metadata && metadata->directory_of(context_.node_id) != directory.id && !partition.replica().has_resigned())
    report(partition, directory.id);
}

Result<void> Partitions::open(Partition& partition, LogDirectories::Directory& directory,
                              const image::Partition& metadata) {
  auto& files = context_.files;
  const auto name = partition.topic_partition();
  const auto folder = directory.state->folder_path(name);
  place(partition, directory);
  if (const auto topic_id = log::read_partition_metadata(files, folder); !topic_id || !*topic_id) {
    if (!topic_id && io::is_shortage(topic_id.error())) return unexpected(topic_id.error());
    // Lost or unreadable: the metadata tells the id, since the name fits and there is no other claim to it.
    TRY_VOID(files.remove(io::join(folder, log::partition_metadata_name)));
    TRY_VOID(log::prepare_partition_folder(files, folder, partition.id().topic));
    // Nothing waits for the sync: without the file, the next start comes here again.
    context_.workers_for(folder, DiskWork::background_sync).run([&files, folder, lease = partition.lease_folder()] {
      if (const auto synced = log::sync_partition_folder(files, folder); !synced)
        spdlog::warn("{}", synced.error().message);
    });
    spdlog::warn("{}/{} is {}; written anew with topic id {} of the metadata", folder, log::partition_metadata_name,
                 topic_id ? "missing" : "not readable", partition.id().topic);
  }
  // Made, but a crash came before its first record: what checkpoints say is of an earlier one of that name.
  if (!directory.state->made(partition.id().topic, partition.index())) {
    TRY(const bool never_used, log::has_never_had_records(files, folder));
    const auto known = directory.state->open_options(name, {});
    if (never_used &&
        std::max({known.recovery_point, known.log_start_offset, known.high_watermark, known.compacted_end}) > 0)
      directory.state->forget(name);
  }
  const auto options = open_options(directory, partition, metadata);
  std::unique_ptr<log::Log> opened;
  if (options.clean_shutdown) {
    TRY(opened, log::Log::open(files, folder, log_config_of(partition), options));
    note_loss(partition, metadata, opened->log_end_offset(), options.recovery_point);
    if (!opened->lacks_indexes()) {
      serve(partition, std::move(opened), directory);
      return {};
    }
  }
  if (!partition.reopening()) partition.set_reopening(std::make_shared<Reopening>());
  partition.reopening()->options = options;
  if (opened) {
    partition.reopening()->log = std::move(opened);
    partition.reopening()->step = [](Reopening& /*reopening*/) { return true; };  // every recovery rebuilds indexes
  }
  partition.set_offline(Replica::OpenPostponed{}, "its log is being recovered");
  recovery_.start(partition);
  return {};
}

Result<void> Partitions::create(Partition& partition, LogDirectories::Directory& first) {
  const auto name = partition.topic_partition();
  std::vector<LogDirectories::Directory*> candidates = {&first};
  for (const auto& other : directories_.all()) {
    if (other.get() != &first && !directories_.is_cordoned(*other)) candidates.push_back(other.get());
  }
  Error last;
  for (auto* directory : candidates) {
    if (!directory->online()) continue;
    directory->state->forget(name);  // what a checkpoint still says is of an earlier one of that name
    const auto folder = directory->state->folder_path(name);
    const auto make = [&]() -> Result<std::unique_ptr<log::Log>> {
      TRY_VOID(log::prepare_partition_folder(context_.files, folder, partition.id().topic));
      return log::Log::open(context_.files, folder, log_config_of(partition),
                            {.clean_shutdown = true, .now = context_.now().wall});
    };
    auto made = make();
    if (!made && io::is_too_many_open_files(made.error())) {
      release_files();
      made = make();
    }
    if (made) {
      serve(partition, std::move(*made), *directory);
      return {};
    }
    last = made.error();
    // Without its topic id, a folder that stays would be taken for that of the next topic with this name.
    for (const std::string& file :
         {log::segment_file_name(0, log::log_suffix), std::string(log::partition_metadata_name)}) {
      if (!context_.files.remove(io::join(folder, file))) break;
    }
    const bool removed = context_.files.remove(folder).has_value();
    fail_directory(*directory, last);
    if (!removed && directory->online()) break;  // the next attempt opens it
  }
  return unexpected(std::move(last));
}

Result<LogDirectories::Directory*> Partitions::find_folder(Partition& partition, const image::Partition& metadata,
                                                           std::string& refusal) {
  const auto name = partition.topic_partition();
  const auto assigned = metadata.directory_of(context_.node_id);
  std::vector<LogDirectories::Directory*> found;
  for (auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const auto folder = directory->state->folder_path(name);
    if (!context_.files.is_directory(folder)) continue;
    if (!log::is_partition_folder(context_.files, folder)) {
      if (log::is_empty_folder(context_.files, folder)) {
        found.push_back(directory.get());
      } else {
        refusal = fmt::format("{} is in its way, which is no partition's folder; move it elsewhere", folder);
      }
      continue;
    }
    const auto topic_id = log::read_partition_metadata(context_.files, folder);
    if (!topic_id && io::is_shortage(topic_id.error())) return unexpected(topic_id.error());
    const bool other = topic_id && *topic_id && **topic_id != partition.id().topic;
    if (other && directory->state->made(partition.id().topic, partition.index())) {
      refusal = fmt::format(
          "{} says that it belongs to topic id {}, the metadata says {}; move the folder away or correct its {}",
          folder, **topic_id, partition.id().topic, log::partition_metadata_name);
    } else if (other) {  // of a topic that had this name before
      set_aside(*directory, name, fmt::format("belongs to topic id {}, which is gone", **topic_id));
    } else {
      found.push_back(directory.get());
    }
  }
  if (found.empty()) return nullptr;
  refusal.clear();
  TRY_VOID(drop_incomplete_copies(partition, assigned, found));
  if (found.empty()) {
    refusal = "a log directory is offline, and the online ones have only the incomplete copy of a move";
    return nullptr;
  }
  if (found.size() == 1) return found.front();
  // An interrupted move, or a copy that somebody made. Only the metadata knows which one is up to date.
  const auto right = std::ranges::find_if(
      found, [&](const auto* directory) { return directory->id == assigned && !assigned.value.is_zero(); });
  if (right == found.end()) {
    refusal = fmt::format("it lies in {} and in {}, and the metadata names neither; move one of them away",
                          found[0]->path, found[1]->path);
    return nullptr;
  }
  for (auto* directory : found) {
    if (directory == *right) continue;
    set_aside(*directory, name, fmt::format("is a second copy; the metadata says that it lies in {}", (*right)->path));
  }
  return *right;
}

void Partitions::open_or_create(Partition& partition, const image::Partition& metadata, bool old) {
  auto opened = try_open_or_create(partition, metadata, old);
  if (!opened && io::is_too_many_open_files(opened.error())) {
    release_files();
    opened = try_open_or_create(partition, metadata, old);
  }
  if (opened) return;
  if (!partition.reopening()) partition.set_reopening(std::make_shared<Reopening>());
  partition.reopening()->old = old;
  on_open_failed(partition, opened.error());
}

// An error is worth another attempt. What is refused stays offline.
Result<void> Partitions::try_open_or_create(Partition& partition, const image::Partition& metadata, bool old) {
  const auto name = partition.topic_partition();
  const auto refused = [&](std::string reason) {
    refuse(partition, std::move(reason));
    return Result<void>{};
  };
  if (auto reason = why_not_served(partition)) return refused(std::move(*reason));
  std::string refusal;
  TRY(auto* found, find_folder(partition, metadata, refusal));
  if (found) return open(partition, *found, metadata);
  if (!refusal.empty()) return refused(std::move(refusal));
  for (auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const bool made = directory->state->made(partition.id().topic, partition.index());
    // Of a folder that Apache Kafka made only the checkpoints know, by its name.
    if (!all_opened_ && (made || is_eligible(metadata)))
      note_loss(partition, metadata, 0, open_options(*directory, partition, metadata).recovery_point);
    if (!made || others_have_it(metadata)) continue;
    partition.step(Replica::FolderMissing{Replica::Folder::lost});
    // Whatever the checkpoints say: as long as it is eligible it cannot come back.
    eligible_in_error_ |= metadata.replicas().size() > 1 && is_eligible(metadata);
    const auto* way_out = metadata.replicas().size() > 1
                              ? "It is copied again when another replica leads, which may take an unclean election"
                              : "To go on without its records make the folder by hand and restart, or delete the topic";
    return refused(fmt::format("its folder {} is lost. {}", directory->state->folder_path(name), way_out));
  }
  const auto assigned = metadata.directory_of(context_.node_id);
  auto* directory = directories_.by_id(assigned);
  const bool anywhere =
      assigned == directory_unassigned || assigned == directory_migrating || assigned == directory_lost;
  // While a directory is away, a partition without a folder may have it there: an empty one elsewhere would hide its
  // records. The assignment alone does not tell, since it is reported a while after the folder was made.
  const bool some_away = std::ranges::any_of(directories_.all(), [](const auto& one) { return !one->online(); });
  if (!directory && some_away && (old || !anywhere)) {
    return refused("no online log directory has it, and a log directory is offline");
  }
  if (directory && !directory->online()) return refused(fmt::format("log directory {} is offline", directory->path));
  if (const auto preferred = preferred_directories_.extract(name); preferred && !directory) {
    auto* wanted = directories_.by_path(preferred.mapped());
    if (wanted->online() && !directories_.is_cordoned(*wanted)) directory = wanted;
  }
  if (!directory) directory = directories_.roomiest();
  if (!directory) return refused("no log directory is left");
  if (old)
    partition.step(
        Replica::FolderMissing{metadata.leader() == no_node ? Replica::Folder::deferred : Replica::Folder::recreated});
  if (partition.replica().folder() != Replica::Folder::deferred) return create(partition, *directory);
  place(partition, *directory);
  partition.set_reopening(nullptr);
  partition.set_offline(Replica::Refused{}, "it has no folder, and gets one when the partition has a leader");
  if (assigned != directory->id) report(partition, directory->id);
  return {};
}

void Partitions::prefer_directory(log::TopicPartition name, std::string path) {
  constexpr size_t remembered = 100'000;  // of wishes that may never come true
  if (preferred_directories_.size() >= remembered) preferred_directories_.clear();
  preferred_directories_[std::move(name)] = std::move(path);
}

Result<void> Partitions::seal(Partition& partition) {
  if (partition.replica().is_sealed()) return {};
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
  partition.step(Replica::Sealed{});
  return {};
}

}  // namespace castellan::store
