// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/file_remover.h"

#include "common/logging/logger.h"
#include "replica/manager/context.h"

namespace castellan::store {

namespace {

constexpr std::chrono::seconds removal_backoff{1};

}  // namespace

void FileRemover::remove_later(const std::string& directory, std::vector<std::string> paths, Duration delay) {
  if (delay <= Duration{}) return remove(directory, std::move(paths));
  const uint64_t number = ++last_removal_;
  const auto deadline = context_.deadlines.add(context_.now().monotonic + delay, [this, directory, number] {
    remove(directory, std::move(waiting_[directory].extract(number).mapped().paths));
  });
  waiting_[directory][number] = {std::move(paths), deadline};
}

void FileRemover::remove_now(const std::string& directory) {
  for (auto& [number, removal] : std::exchange(waiting_[directory], {})) {
    context_.deadlines.cancel(removal.deadline);
    remove(directory, std::move(removal.paths));
  }
}

void FileRemover::remove(const std::string& directory, std::vector<std::string> paths) {
  io::Workers& workers = context_.workers_for(directory, DiskWork::removal);
  workers.run([this, &loop = context_.loop, &files = context_.files, directory, paths = std::move(paths)] {
    std::vector<std::string> left;
    for (const std::string& path : paths) {
      auto removed = files.remove_all(path);
      // A flush on another worker may have failed meanwhile, and added log::failed_sync_mark to the folder.
      if (!removed && !io::is_shortage(removed.error())) removed = files.remove_all(path);
      if (removed) continue;
      if (io::is_shortage(removed.error())) left.push_back(path);
      else logging::server.warn("{}; it is removed at the next start", removed.error().message);
    }
    if (left.empty()) return;
    // Not through remove_later: each write that a full disk refuses would end the backoff.
    loop.post([this, directory, left] {
      context_.deadlines.add(context_.now().monotonic + removal_backoff,
                             [this, directory, left] { remove(directory, left); });
    });
  });
}

}  // namespace castellan::store
