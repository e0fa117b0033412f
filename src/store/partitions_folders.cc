// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which folder is whose: partitions are opened where they lie, made where they are new, and what belongs to nobody is
// put aside.

#include <spdlog/spdlog.h>

#include "image/image.h"
#include "log/partition_folder.h"
#include "log/partition_metadata.h"
#include "store/context.h"
#include "store/partitions.h"

namespace castellan::store {

namespace {

// A folder for a partition that has no records yet; not synced.
Result<void> prepare_folder(io::FileSystem& files, const std::string& folder, TopicId topic_id) {
  TRY_VOID(files.make_directories(folder));
  TRY(const auto file, files.open(io::join(folder, log::partition_metadata_name), io::OpenMode::create));
  return file->write_at(0, as_bytes(fmt::format("version: 0\ntopic_id: {}", topic_id)));
}

}  // namespace

log::OpenOptions Partitions::open_options(const LogDirectories::Directory& directory, const Partition& partition,
                                          const image::Partition& metadata) const {
  auto options = directory.state->open_options(partition.topic_partition(), context_.now().wall);
  // Only with no other replica: what a follower lacks at its end it fetches, and a gap there would part it from its
  // leader.
  if (metadata.replicas().size() <= 1) options.known_end = std::max(options.recovery_point, options.high_watermark);
  return options;
}

void Partitions::open(Partition& partition, LogDirectories::Directory& directory, const image::Partition& metadata,
                      const log::OpenOptions& options) {
  ++directory.partitions;
  auto opened = log::Log::open(
      context_.files, directory.state->folder_path(partition.topic_partition()),
      log_config(partition.config(), context_.server().values.integer("producer.id.expiration.ms")), options);
  if (!opened) return refuse(partition, opened.error().message);
  partition.set_log(std::move(*opened), directory.path);
  note_damage(partition);
  lower_cleaner_checkpoint(partition);
  if (options.clean_shutdown) note_loss(partition, metadata, partition.log()->log_end_offset(), options.recovery_point);
  if (metadata.directory_of(context_.node_id) != directory.id) report(partition, directory.id);
}

LogDirectories::Directory* Partitions::find_folder(Partition& partition, const image::Partition& metadata,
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
    const bool other = topic_id && *topic_id && **topic_id != partition.id().topic;
    if (other && directory->state->made(partition.id().topic, partition.index())) {
      refusal = fmt::format(
          "{} says that it belongs to topic id {}, the metadata says {}; move the folder away or correct its {}",
          folder, **topic_id, partition.id().topic, log::partition_metadata_name);
    } else if (other) {  // of a topic that had this name before
      set_aside(*directory, {.partition = name, .kind = log::FolderKind::live, .name = log::folder_name(name)},
                fmt::format("belongs to topic id {}, which is gone", **topic_id));
    } else {
      found.push_back(directory.get());
    }
  }
  if (found.empty()) return nullptr;
  refusal.clear();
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
    set_aside(*directory, {.partition = name, .kind = log::FolderKind::live, .name = log::folder_name(name)},
              fmt::format("is a second copy; the metadata says that it lies in {}", (*right)->path));
  }
  return *right;
}

void Partitions::open_or_create(Partition& partition, const image::Partition& metadata, bool old) {
  auto& files = context_.files;
  const auto name = partition.topic_partition();
  if (auto reason = why_not_served(partition)) return refuse(partition, std::move(*reason));
  std::string refusal;
  if (auto* directory = find_folder(partition, metadata, refusal)) {
    const auto folder = directory->state->folder_path(name);
    const auto topic_id = log::read_partition_metadata(files, folder);
    if (!topic_id || !*topic_id) {
      // Lost or unreadable: the metadata tells the id, since the name fits and there is no other claim to it.
      spdlog::warn("{}/{} is {}; written anew with topic id {} of the metadata", folder, log::partition_metadata_name,
                   topic_id ? "missing" : "not readable", partition.id().topic);
      if (auto written = log::write_partition_metadata(files, folder, partition.id().topic); !written)
        return refuse(partition, written.error().message);
    }
    // Made, but a crash came before its first record: what checkpoints say is of an earlier one of that name.
    if (!directory->state->made(partition.id().topic, partition.index()) && log::has_never_had_records(files, folder))
      directory->state->forget(name);
    return open(partition, *directory, metadata, open_options(*directory, partition, metadata));
  }
  if (!refusal.empty()) return refuse(partition, std::move(refusal));
  for (auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const bool made = directory->state->made(partition.id().topic, partition.index());
    // Of a folder that Apache Kafka made only the checkpoints know, by its name.
    if (!all_opened_ && (made || image::contains(metadata.elr(), context_.node_id)))
      note_loss(partition, metadata, 0, open_options(*directory, partition, metadata).recovery_point);
    partition.folder_lost = made && !others_have_it(metadata);
    if (!partition.folder_lost) continue;
    // Whatever the checkpoints say: as long as it is eligible it cannot come back.
    eligible_in_error_ |= metadata.replicas().size() > 1 && image::contains(metadata.elr(), context_.node_id);
    const auto* way_out = metadata.replicas().size() > 1
                              ? "It is copied anew when another replica leads, which may take an unclean election"
                              : "To go on without its records make the folder by hand and restart, or delete the topic";
    return refuse(partition, fmt::format("its folder {} is lost. {}", directory->state->folder_path(name), way_out));
  }
  const auto assigned = metadata.directory_of(context_.node_id);
  auto* directory = directories_.by_id(assigned);
  const bool anywhere =
      assigned == directory_unassigned || assigned == directory_migrating || assigned == directory_lost;
  // While a directory is away, a partition without a folder may have it there: an empty one elsewhere would hide its
  // records. The assignment alone does not tell, since it is reported a while after the folder was made.
  const bool some_away = std::ranges::any_of(directories_.all(), [](const auto& one) { return !one->online(); });
  if (!directory && some_away && (old || !anywhere)) {
    return refuse(partition, "no online log directory has it, and a log directory is offline");
  }
  if (directory && !directory->online())
    return refuse(partition, fmt::format("log directory {} is offline", directory->path));
  if (const auto preferred = preferred_directories_.extract(name); preferred && !directory) {
    auto* wanted = directories_.by_path(preferred.mapped());
    if (wanted->online() && !directories_.is_cordoned(*wanted)) directory = wanted;
  }
  if (!directory) directory = directories_.roomiest();
  if (!directory) return refuse(partition, "no log directory is left");
  directory->state->forget(name);  // what a checkpoint still says is of an earlier one of that name
  auto made = prepare_folder(files, directory->state->folder_path(name), partition.id().topic);
  if (!made && io::is_too_many_open_files(made.error())) {
    release_files();
    made = prepare_folder(files, directory->state->folder_path(name), partition.id().topic);
  }
  if (!made) {
    refuse(partition, made.error().message);
    if (made.error().code == ErrorCode::KAFKA_STORAGE_ERROR) fail_directory(*directory, made.error());
    return;
  }
  open(partition, *directory, metadata,
       {.clean_shutdown = true,
        .recovery_point = 0,
        .log_start_offset = 0,
        .high_watermark = -1,
        .now = context_.now().wall});
}

void Partitions::prefer_directory(log::TopicPartition name, std::string path) {
  constexpr size_t remembered = 100'000;  // of wishes that may never come true
  if (preferred_directories_.size() >= remembered) preferred_directories_.clear();
  preferred_directories_[std::move(name)] = std::move(path);
}

void Partitions::remove_folder_later(std::string path, int64_t delay_ms) {
  context_.deadlines.add(context_.now().monotonic + std::chrono::milliseconds(std::max<int64_t>(delay_ms, 0)),
                         [this, path = std::move(path)] {
                           auto& files = context_.files;
                           context_.workers.run([&files, path] {
                             if (auto removed = files.remove_all(path); !removed)
                               spdlog::warn("{}", removed.error().message);
                           });
                         });
}

void Partitions::look_at_folder(const std::string& directory_path, const log::PartitionFolder& folder) {
  auto& files = context_.files;
  auto* directory = directories_.by_path(directory_path);
  if (!directory || !directory->online()) return;
  const auto path = io::join(directory->path, folder.name);
  // A name alone makes no partition: other programs have folders that are called postgres-15.
  if (!log::is_partition_folder(files, path)) return spdlog::debug("{} holds no partition and is left alone", path);
  if (folder.kind == log::FolderKind::deleted)
    return remove_folder_later(path, context_.server().values.integer("log.segment.delete.delay.ms"));
  if (folder.kind == log::FolderKind::future) {
    if (promote(*directory, folder)) return;
    unfinished_moves_[folder.partition] = directory_path;
    return remove_folder_later(path, 0);
  }
  if (folder.kind != log::FolderKind::live) return;
  const auto& topics = context_.image().topics;
  auto id = log::read_partition_metadata(files, path);
  const auto* topic = id && *id ? topics.topic(**id) : topics.by_name(folder.partition.topic);
  const auto* metadata = topic ? topic->partition(folder.partition.partition) : nullptr;
  // Another topic's id in a folder whose name the metadata knows: that is looked at when the partition is opened.
  const auto* named = topics.partition(folder.partition.topic, folder.partition.partition);
  if ((metadata && image::contains(metadata->replicas(), context_.node_id)) ||
      (named && id && *id && image::contains(named->replicas(), context_.node_id)))
    return;
  set_aside(*directory, folder, "belongs to no partition of this broker");
}

// Apache Kafka tells the controller of the new directory before it renames the copy (KAFKA-16082).
bool Partitions::promote(LogDirectories::Directory& directory, const log::PartitionFolder& future) {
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
  spdlog::warn("{} is all that is left of a move; it is {} now", path, live);
  if (auto renamed = files.rename(path, live); !renamed) fail_directory(directory, renamed.error());
  renamed_in_.insert(directory.path);
  return true;
}

void Partitions::set_aside(LogDirectories::Directory& directory, const log::PartitionFolder& folder,
                           const std::string& why) {
  const auto path = io::join(directory.path, folder.name);
  const auto stray =
      io::join(directory.path, log::folder_name(folder.partition, log::FolderKind::stray, context_.prng.uuid()));
  spdlog::warn("{} {}; it is kept as {}", path, why, stray);
  if (auto renamed = context_.files.rename(path, stray); !renamed) spdlog::error("{}", renamed.error().message);
  renamed_in_.insert(directory.path);
  directory.state->forget(folder.partition);
}

void Partitions::forget_departed() {
  // Entries of partitions that went while this node was down: nothing is missing there.
  for (auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const auto made = directory->state->made_partitions();
    for (const auto& [topic, index] : made) {
      if (hosted({topic, index})) continue;
      if (auto forgotten = directory->state->forget_made(topic, index); !forgotten)
        spdlog::warn("{}", forgotten.error().message);
    }
  }
}

Result<void> Partitions::seal(Partition& partition) {
  if (partition.sealed) return {};
  auto* directory = directories_.by_path(partition.directory());
  if (!directory || !directory->online())
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "log directory {} is offline", partition.directory());
  if (!directory->state->made(partition.id().topic, partition.index())) {
    TRY_VOID(directory->state->purge_for(partition.topic_partition()));
    new_folders_.add(partition);
  }
  partition.sealed = true;
  return {};
}

}  // namespace castellan::store
