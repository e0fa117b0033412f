// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/strays.h"

#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/deleted_replicas.h"

namespace castellan::store {

namespace {

// A stray with this file is never examined again. The broker may get the partition back and lose it again, and those
// records say nothing about the older folder.
constexpr std::string_view kept_stray_file = "castellan.kept";
// The content of that file once this broker has seen the partition without its replica. Until then it is empty.
constexpr std::string_view reassigned_reason = "reassigned\n";
// A later log has replaced a stray with this file. No election waits for it, and a lost history never returns.
constexpr std::string_view superseded_stray_file = "castellan.superseded";

void create_file_in_stray(io::FileSystem& files, const std::string& stray, std::string_view name,
                          std::string_view content = {}) {
  const auto create = [&]() -> Result<void> {
    TRY(const auto file, files.open(io::join(stray, name), io::OpenMode::create));
    return content.empty() ? Result<void>{} : file->write_at(0, as_bytes(content));
  };
  if (const auto created = create(); !created) logging::server.warn("{}", created.error().message);
}

bool is_kept_as_reassigned(io::FileSystem& files, const std::string& stray) {
  return !files.read_file(io::join(stray, kept_stray_file)).value_or(Bytes{}).empty();
}

}  // namespace

void Strays::set_aside(LogDirectories::Directory& directory, const log::TopicPartition& name, const std::string& why) {
  const auto path = directory.state->folder_path(name);
  const auto stray = io::join(directory.path, log::folder_name(name, log::FolderKind::stray, context_.prng.uuid()));
  logging::server.warn("{} {}; it is set aside as {}", path, why, stray);
  // The folder may have been a stray before.
  if (const auto superseded = io::join(path, superseded_stray_file); context_.files.exists(superseded)) {
    if (const auto removed = context_.files.remove(superseded); !removed)
      logging::server.warn("{}", removed.error().message);
  }
  if (const auto renamed = context_.files.rename(path, stray); renamed) add(directory, name, stray);
  else logging::server.error("{}", renamed.error().message);
  directory.state->forget(name);
}

void Strays::add(const LogDirectories::Directory& directory, const log::TopicPartition& name, const std::string& path) {
  strays_[path] = {.directory = directory.path, .name = name};
  unexamined_.push_back(path);
}

std::vector<Strays::Found> Strays::find(const log::TopicPartition& name, TopicId topic) const {
  std::vector<Found> found;
  if (strays_.empty()) return found;
  io::FileSystem& files = context_.files;
  const std::string folder = log::folder_name(name, log::FolderKind::stray);
  for (const auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const std::string prefix = io::join(directory->path, folder.substr(0, folder.rfind('.') + 1));
    for (auto at = strays_.lower_bound(prefix); at != strays_.end() && at->first.starts_with(prefix); ++at) {
      const auto& [path, stray] = *at;
      if (stray.name.partition != name.partition) continue;
      if (log::read_partition_metadata(files, path).value_or(std::nullopt) != topic) continue;
      found.push_back({.path = path,
                       .has_lost_history = files.exists(io::join(path, log::lost_history_mark)),
                       .is_superseded = files.exists(io::join(path, superseded_stray_file)),
                       .was_reassigned = stray.was_reassigned || is_kept_as_reassigned(files, path)});
    }
  }
  return found;
}

void Strays::supersede(const log::TopicPartition& name, TopicId topic) {
  io::FileSystem& files = context_.files;
  for (const Found& stray : find(name, topic)) {
    if (stray.is_superseded) continue;
    const std::string& path = stray.path;
    create_file_in_stray(files, path, superseded_stray_file);
    context_.workers_for(path, DiskWork::background_sync).run([&files, path] {
      if (const auto synced = files.sync_directory(path); !synced) logging::server.warn("{}", synced.error().message);
    });
  }
}

Result<void> Strays::take_back(const std::string& path, const std::string& live_path) {
  TRY_VOID(context_.files.remove(io::join(path, kept_stray_file)));
  TRY_VOID(kept_.rename_folder(path, live_path));
  strays_.erase(path);
  return {};
}

// While a partition has no leader, this folder may be what is left of it.
bool Strays::may_be_deleted(const TopicIdPartition& id) const {
  const auto* metadata = context_.image().topics.partition({id.topic, id.index});
  return !metadata || (!image::contains(metadata->replicas(), context_.node_id) && metadata->leader() != no_node);
}

void Strays::examine() {
  std::map<std::string, TopicIdPartition> ids;
  std::set<TopicIdPartition> candidates;
  for (const std::string& path : std::exchange(unexamined_, {})) {
    if (!strays_.contains(path)) continue;  // It was taken back.
    const auto topic = log::read_partition_metadata(context_.files, path).value_or(std::nullopt);
    const TopicIdPartition id{topic.value_or(TopicId{}), strays_.at(path).name.partition};
    const auto* metadata = context_.image().topics.partition({id.topic, id.index});
    strays_.at(path).topic = id.topic;
    strays_.at(path).was_reassigned = metadata && !image::contains(metadata->replicas(), context_.node_id);
    const bool has_kept_records = !kept_.find_in(path).empty() && context_.image().topics.topic(id.topic) != nullptr;
    if (topic && may_be_deleted(id) && !has_kept_records && !context_.files.exists(io::join(path, kept_stray_file)))
      candidates.insert(ids[path] = id);
    else on_examined(path, false);
  }
  if (candidates.empty()) return;
  context_.workers.run([this, &loop = context_.loop, &files = context_.files, self = context_.node_id,
                        folder = io::join(context_.static_server().metadata_log_dir, "__cluster_metadata-0"),
                        end = context_.image().last_offset + 1, ids = std::move(ids), candidates] {
    loop.post([this, ids, deleted = find_deleted_replicas(files, folder, end, self, candidates)] {
      for (const auto& [path, id] : ids) on_examined(path, deleted.contains(id));
    });
  });
}

void Strays::on_examined(const std::string& path, bool is_deleted) {
  Stray& stray = strays_.at(path);
  if (!is_deleted) {
    const bool adds_reason = stray.was_reassigned && !is_kept_as_reassigned(context_.files, path);
    create_file_in_stray(context_.files, path, kept_stray_file, adds_reason ? reassigned_reason : "");
    return logging::server.warn(
        "{} is kept, because no metadata record shows that it was deleted, or because it may have records that an "
        "unclean election has lost. It may be their only copy: see doc/operations/runbooks/stray-replicas.md",
        path);
  }
  stray.is_deleted = true;
  // The replica may return before the removal. The replicas that replaced this one had all of its records.
  if (context_.image().topics.topic(stray.topic) != nullptr)
    create_file_in_stray(context_.files, path, superseded_stray_file);
  const bool is_full = directories_.is_full(*directories_.by_path(stray.directory));
  const auto delay =
      is_full ? std::chrono::milliseconds(0) : context_.server().milliseconds("log.segment.delete.delay.ms");
  logging::server.info("{} belongs to a replica that was deleted, and is removed in {} ms", path, delay.count());
  context_.deadlines.add(context_.now().monotonic + delay, [this, path] { remove(path); });
}

void Strays::remove_now(const std::string& directory) {
  for (const auto& [path, stray] : std::map(strays_)) {
    if (stray.is_deleted && stray.directory == directory) remove(path);
  }
}

void Strays::remove(const std::string& path) {
  const auto found = strays_.find(path);
  if (found == strays_.end()) return;
  // A dead leader may have been fenced since.
  if (!may_be_deleted({found->second.topic, found->second.name.partition})) {
    found->second.is_deleted = false;
    return logging::server.warn(
        "{} is kept, because its partition has no leader, or has this broker as a replica again", path);
  }
  const Stray stray = strays_.extract(found).mapped();
  const std::string& directory = stray.directory;
  if (!directories_.by_path(directory)->online()) return;
  // Under this name the next start finishes a removal that was interrupted, also without the folder's topic id.
  const auto deleted =
      io::join(directory, log::folder_name(stray.name, log::FolderKind::deleted, context_.prng.uuid()));
  remover_.remove_later(directory, {context_.files.rename(path, deleted) ? deleted : path}, {});
}

size_t Strays::count() const {
  return std::ranges::count_if(strays_, [this](const auto& stray) {
    return directories_.by_path(stray.second.directory)->online() && context_.files.exists(stray.first);
  });
}

}  // namespace castellan::store
