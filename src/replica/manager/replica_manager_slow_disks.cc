// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Log directories whose changes are deferred (system/io/write_behind_files.h). The broker's heartbeats go on while a
// disk hangs, so only a resignation lets other replicas take over.

#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"
#include "system/io/write_behind_files.h"

namespace castellan::store {

namespace {

constexpr std::chrono::seconds hang_check_interval{1};

}  // namespace

void ReplicaManager::start_write_behind() {
  const auto on_shortage = [this](const std::string& path, const Error& error) {
    context_.loop.post([this, path, error] { fail_directory(*directories().by_path(path), error); });
  };
  const auto on_behind = [this](const std::string& path) {
    context_.loop.post([this, path] {
      if (slow_directories_.insert(path).second) watch_slow_directory(path);
    });
  };
  context_.write_behind->start({on_shortage, on_behind});
}

void ReplicaManager::watch_slow_directory(const std::string& path) {
  context_.deadlines.add(context_.now().monotonic + hang_check_interval, [this, path] {
    if (!directories().by_path(path)->online()) return;
    const auto delay = std::chrono::floor<std::chrono::seconds>(context_.write_behind->delay(path));
    if (delay.count() > 0)
      context_.lines.warn(fmt::format("log directory {} is slow: a change has waited {} s", path, delay.count()));
    const bool hangs = directories().hangs(path);
    if (directories().is_behind(path)) watch_slow_directory(path);
    else slow_directories_.erase(path);
    for (Partition* partition : unstalled()) {
      if (partition->directory() == path && (hangs || partition->replica().has_resigned()))
        update_resignation(*partition);
    }
  });
}

}  // namespace castellan::store
