// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/strays.h"

#include <ranges>

#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"
#include "replica/manager/directories/removed_topics.h"

namespace castellan::store {

namespace {

void log_kept_stray(const std::string& path) {
  logging::server.warn(
      "{} is kept, because no metadata record shows that its topic was deleted. It may be the only copy of its "
      "records: see doc/operations/runbooks/stray-replicas.md",
      path);
}

}  // namespace

std::optional<std::string> Strays::set_aside(LogDirectories::Directory& directory, const log::TopicPartition& name,
                                             const std::string& why) {
  const auto path = directory.state->folder_path(name);
  const auto stray = io::join(directory.path, log::folder_name(name, log::FolderKind::stray, context_.prng.uuid()));
  logging::server.warn("{} {}; it is set aside as {}", path, why, stray);
  const auto renamed = context_.files.rename(path, stray);
  if (renamed) add(directory, name, stray);
  else logging::server.error("{}", renamed.error().message);
  directory.state->forget(name);
  return renamed ? std::optional(stray) : std::nullopt;
}

void Strays::add(const LogDirectories::Directory& directory, const log::TopicPartition& name, const std::string& path) {
  strays_[path] = {.directory = directory.path, .name = name};
  unexamined_.push_back(path);
  kept_.find_in(path);  // Its truncated records still count for the alert.
}

std::vector<std::string> Strays::find_with_records(const log::TopicPartition& name, TopicId topic) const {
  std::vector<std::string> found;
  if (strays_.empty()) return found;
  const std::string folder = log::folder_name(name, log::FolderKind::stray);
  for (const auto& directory : directories_.all()) {
    if (!directory->online()) continue;
    const std::string prefix = io::join(directory->path, folder.substr(0, folder.rfind('.') + 1));
    for (auto at = strays_.lower_bound(prefix); at != strays_.end() && at->first.starts_with(prefix); ++at) {
      const auto& [path, stray] = *at;
      if (stray.name.partition != name.partition) continue;
      const auto id = log::read_partition_metadata(context_.files, path);
      // Without a descriptor to read the id, the stray may be this replica's.
      const bool may_match = id ? *id == topic : io::is_shortage(id.error());
      if (may_match && log::may_have_had_records(context_.files, path)) found.push_back(path);
    }
  }
  return found;
}

void Strays::examine() {
  const image::Topics& topics = context_.image().topics;
  PathsByTopic of_missing_topics;
  for (const std::string& path : std::exchange(unexamined_, {})) {
    const auto topic = log::read_partition_metadata(context_.files, path).value_or(std::nullopt);
    if (planted(Fault::reassigned_stray_deleted) && topic) {
      const auto* partition = topics.partition({*topic, strays_.at(path).name.partition});
      if (partition && !image::contains(partition->replicas(), context_.node_id)) on_topic_deleted(path);
    }
    if (topic) of_existing_topics_[*topic].push_back(path);
    if (!topic || topics.topic(*topic)) log_kept_stray(path);
  }
  for (auto at = of_existing_topics_.begin(); at != of_existing_topics_.end();) {
    if (topics.topic(at->first)) ++at;
    else of_missing_topics.insert(of_existing_topics_.extract(at++));
  }
  if (of_missing_topics.empty()) return;
  context_.workers.run([this, &loop = context_.loop, &files = context_.files,
                        folder = io::join(context_.static_server().metadata_log_dir, "__cluster_metadata-0"),
                        end = context_.image().last_offset + 1, candidates = std::move(of_missing_topics)] {
    const auto ids = candidates | std::views::keys | std::ranges::to<std::set>();
    loop.post([this, candidates, removed = find_removed_topics(files, folder, end, ids)] {
      for (const auto& [topic, paths] : candidates) {
        for (const std::string& path : paths) {
          if (removed.contains(topic)) on_topic_deleted(path);
          else log_kept_stray(path);
        }
      }
    });
  });
}

void Strays::on_topic_deleted(const std::string& path) {
  Stray& stray = strays_.at(path);
  stray.is_deleted = true;
  const bool is_full = directories_.is_full(*directories_.by_path(stray.directory));
  const auto delay =
      is_full ? std::chrono::milliseconds(0) : context_.server().milliseconds("log.segment.delete.delay.ms");
  logging::server.info("{} belongs to a topic that was deleted, and is removed in {} ms", path, delay.count());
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
