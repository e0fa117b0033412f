// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/log_directories.h"

#include <spdlog/spdlog.h>

#include "common/config/absolute_path.h"
#include "replica/manager/context.h"
#include "system/io/file_system_sync.h"
#include "system/io/space_limited_files.h"
#include "system/io/write_behind_files.h"

namespace castellan::store {

void LogDirectories::open() {
  std::optional<int64_t> epoch;
  bool all_clean = true;
  std::set<std::string> seen;
  for (const auto& path : context_.static_server().log_dirs) {
    if (!seen.insert(path).second) continue;
    auto& directory = *directories_.emplace_back(std::make_unique<Directory>());
    directory.path = path;
    directory.absolute_path = config::absolute_path_of(path);
    auto& files = context_.files;
    if (auto made = files.make_directories(path); !made) {
      set_offline(directory, made.error().message);
      all_clean = false;
      continue;
    }
    auto opened = log::LogDirectory::open(files, path);
    if (!opened) {
      set_offline(directory, opened.error().message);
      all_clean = false;
      continue;
    }
    directory.state = std::move(*opened);
    directory.file_system = std::make_shared<io::FileSystemSync>(files, io::join(path, log::meta_properties_name));
    context_.lines.print(directory.state->take_notices());
    if (const auto& properties = directory.state->meta_properties(); properties && properties->directory_id) {
      directory.id = DirectoryId{*properties->directory_id};
    }
    if (const auto& clean = directory.state->clean_shutdown(); clean && (!epoch || *epoch == clean->broker_epoch)) {
      epoch = clean->broker_epoch;
    } else {
      all_clean = false;
    }
    if (auto begun = directory.state->begin(); !begun) set_offline(directory, begun.error().message);
  }
  if (all_clean && epoch) previous_broker_epoch_ = *epoch;
}

LogDirectories::Directory* LogDirectories::by_id(DirectoryId id) {
  for (auto& directory : directories_) {
    if (directory->id == id) return directory.get();
  }
  return nullptr;
}

LogDirectories::Directory* LogDirectories::by_path(std::string_view path) {
  for (auto& directory : directories_) {
    if (directory->path == path) return directory.get();
  }
  return nullptr;
}

LogDirectories::Directory* LogDirectories::named_by_client(std::string_view path) {
  for (auto& directory : directories_) {
    if (directory->absolute_path == path) return directory.get();
  }
  return by_path(path);
}

LogDirectories::Directory* LogDirectories::roomiest() {
  Directory* best = nullptr;
  const auto load = [this](const Directory& directory) { return std::pair(is_cordoned(directory), directory.partitions); };
  for (auto& directory : directories_) {
    if (directory->online() && (!best || load(*directory) < load(*best))) best = directory.get();
  }
  return best;
}

LogDirectories::Directory* LogDirectories::emptiest() {
  std::vector<std::pair<Directory*, uint64_t>> candidates;
  uint64_t most = 0;
  for (auto& directory : directories_) {
    if (!directory->online() || is_cordoned(*directory)) continue;
    most = std::max(most, candidates.emplace_back(directory.get(), room(*directory).value_or(UINT64_MAX)).second);
  }
  // Among those that are nearly equal, as on one file system, the number of partitions decides.
  std::erase_if(candidates, [&](const auto& one) { return one.second < most - most / 100; });
  if (candidates.empty()) return nullptr;
  return std::ranges::min(candidates, {}, [](const auto& one) { return one.first->partitions; }).first;
}

bool LogDirectories::is_cordoned(const Directory& directory) const { return context_.server().is_cordoned(directory.path); }

bool LogDirectories::is_full(const Directory& directory) const { return context_.now().monotonic < directory.full_until || !has_space(directory); }

bool LogDirectories::has_space(const Directory& directory) const {
  constexpr uint64_t almost_none = 1 << 20;
  return room(directory).value_or(almost_none) >= almost_none;
}

bool LogDirectories::is_behind(std::string_view path) const { return context_.write_behind && context_.write_behind->is_behind(path); }

bool LogDirectories::is_any_behind() const { return context_.write_behind && context_.write_behind->is_any_behind(); }

bool LogDirectories::hangs(std::string_view path) const {
  return is_behind(path) && context_.write_behind->delay(path) > context_.static_server().milliseconds("replica.lag.time.max.ms");
}

std::optional<uint64_t> LogDirectories::room(const Directory& directory) const {
  const auto space = context_.files.disk_space(directory.path);
  if (!space || space->total_bytes == 0) return std::nullopt;
  return context_.keeps_reserve ? io::bytes_above_reserve(*space) : space->usable_bytes;
}

std::vector<DirectoryId> LogDirectories::online_ids() const {
  return ids_of([](const Directory& directory) { return directory.online(); });
}

std::vector<DirectoryId> LogDirectories::offline_ids() const {
  return ids_of([](const Directory& directory) { return !directory.online() && !directory.id.value.is_zero(); });
}

std::vector<DirectoryId> LogDirectories::cordoned_ids() const {
  return ids_of([this](const Directory& directory) { return is_cordoned(directory) && !directory.id.value.is_zero(); });
}

std::vector<DirectoryId> LogDirectories::ids_of(const std::function<bool(const Directory&)>& which) const {
  std::vector<DirectoryId> ids;
  for (const auto& directory : directories_) {
    if (which(*directory)) ids.push_back(directory->id);
  }
  std::ranges::sort(ids);
  return ids;
}

void LogDirectories::set_offline(Directory& directory, const std::string& reason) {
  spdlog::error("log directory {} is offline: {}", directory.path, reason);
  directory.offline_reason = reason;
  context_.metrics.directory_failures.add();
  directory.state.reset();
  directory.file_system.reset();
}

}  // namespace castellan::store
