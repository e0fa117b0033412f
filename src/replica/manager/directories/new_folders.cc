// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/new_folders.h"

#include "log/directory/partition_metadata.h"
#include "replica/manager/context.h"
#include "system/io/file_system_sync.h"

namespace castellan::store {
namespace {

constexpr size_t at_once = 100;
constexpr std::chrono::seconds pause_after_shortage{1};

using Made = std::vector<std::pair<TopicId, int32_t>>;

// Those that are on disk now. Others were deleted or moved meanwhile.
Result<Made> sync_folders(io::FileSystem& files, const std::string& directory,
                          const std::map<TopicIdPartition, std::string>& folders) {
  // With all writes in flight, a journaling file system commits once, for the first sync. That reports their errors.
  for (const auto& [id, folder] : folders) {
    const auto file = files.open(io::join(folder, log::partition_metadata_name), io::OpenMode::read_only);
    if (file) (*file)->start_write_back(0, (*file)->size().value_or(0));
  }
  Made made;
  for (const auto& [id, folder] : folders) {
    const auto synced = log::sync_partition_folder(files, folder);
    if (synced) made.emplace_back(id.topic, id.index);
    // A folder of that name may exist again, for a topic that was re-created.
    else if (!io::is_not_found(synced.error()) && files.is_directory(folder)) return unexpected(synced.error());
  }
  TRY_VOID(files.sync_directory(directory));
  return made;
}

}  // namespace

void NewFolders::add(const Partition& partition) {
  auto& directory = all_[partition.directory()];
  directory.waiting.emplace(partition.id(), partition.log()->folder().directory());
  if (!directory.in_flight) sync(partition.directory());
}

void NewFolders::sync(const std::string& path) {
  auto& directory = all_[path];
  directory.in_flight = true;
  while (!directory.waiting.empty() && directory.syncing.size() < at_once) {
    directory.syncing.insert(directory.waiting.extract(directory.waiting.begin()));
  }
  io::Workers& workers = context_.workers_for(path, DiskWork::background_sync);
  workers.run([this, &loop = context_.loop, &files = context_.files, path, folders = directory.syncing] {
    loop.post([this, path, made = sync_folders(files, path, folders)] { synced(path, made); });
  });
}

void NewFolders::synced(const std::string& path, const Result<Made>& made) {
  auto& directory = all_[path];
  directory.in_flight = false;
  const Folders folders = std::exchange(directory.syncing, {});
  auto* there = directories_.by_path(path);
  if (!there || !there->online()) return directory.waiting.clear();
  if (!made) {
    directory.waiting.insert(folders.begin(), folders.end());
    on_failed(*there, made.error());
    context_.deadlines.add(context_.now().monotonic + pause_after_shortage, [this, path] {
      if (!all_[path].in_flight && !all_[path].waiting.empty()) sync(path);
    });
    return;
  }
  there->state->note_made(*made);
  checkpoints_.store(path, Checkpoints::folders);
  if (!directory.waiting.empty()) sync(path);
}

Result<void> NewFolders::finish_all(LogDirectories::Directory& directory) {
  auto& left = all_[directory.path];
  left.waiting.merge(left.syncing);
  const Folders folders = std::exchange(left.waiting, {});
  if (folders.empty()) return directory.state->sync_made();
  Made made;
  const auto is_elsewhere = [&](const auto& one) {
    return !directory.file_system->covers(one.second) && context_.files.is_directory(one.second);
  };
  if (folders.size() > at_once && std::ranges::none_of(folders, is_elsewhere) && directory.file_system->run()) {
    for (const auto& [id, folder] : folders) {
      if (context_.files.is_directory(folder)) made.emplace_back(id.topic, id.index);
    }
  } else {
    TRY(made, sync_folders(context_.files, directory.path, folders));
  }
  directory.state->note_made(made);
  return directory.state->sync_made();
}

}  // namespace castellan::store
