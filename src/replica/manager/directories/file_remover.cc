// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/file_remover.h"

#include "common/logging/logger.h"
#include "replica/manager/context.h"

namespace castellan::store {

namespace {

constexpr std::chrono::seconds removal_backoff{1};

}  // namespace

void FileRemover::remove_later(const std::string& directory, std::vector<std::string> paths, Duration delay,
                               int64_t bytes) {
  auto& pending = pending_bytes_[directory];
  if (!pending) pending = std::make_shared<std::atomic<int64_t>>();
  *pending += bytes;
  if (delay <= Duration{}) return remove(directory, std::move(paths), bytes);
  const uint64_t number = ++last_removal_;
  const auto deadline = context_.deadlines.add(context_.now().monotonic + delay, [this, directory, number] {
    Removal due = std::move(waiting_[directory].extract(number).mapped());
    remove(directory, std::move(due.paths), due.bytes);
  });
  waiting_[directory][number] = {std::move(paths), deadline, bytes};
}

int64_t FileRemover::pending_bytes(const std::string& directory) const {
  const auto found = pending_bytes_.find(directory);
  return found == pending_bytes_.end() ? 0 : found->second->load();
}

void FileRemover::remove_now(const std::string& directory) {
  for (auto& [number, removal] : std::exchange(waiting_[directory], {})) {
    context_.deadlines.cancel(removal.deadline);
    remove(directory, std::move(removal.paths), removal.bytes);
  }
}

void FileRemover::remove(const std::string& directory, std::vector<std::string> paths, int64_t bytes) {
  io::Workers& workers = context_.workers_for(directory, DiskWork::removal);
  workers.run([this, &loop = context_.loop, &files = context_.files, directory, paths = std::move(paths), bytes,
               pending = pending_bytes_.at(directory)] {
    std::vector<std::string> left;
    for (const std::string& path : paths) {
      auto removed = files.remove_all(path);
      // A flush on another worker may have failed meanwhile, and added log::failed_sync_mark to the folder.
      if (!removed && !io::is_shortage(removed.error())) removed = files.remove_all(path);
      if (removed) continue;
      if (io::is_shortage(removed.error())) left.push_back(path);
      else logging::server.warn("{}; it is removed at the next start", removed.error().message);
    }
    *pending -= bytes;
    if (left.empty()) return;
    // Not through remove_later: each write that a full disk refuses would end the backoff.
    loop.post([this, directory, left] {
      context_.deadlines.add(context_.now().monotonic + removal_backoff,
                             [this, directory, left] { remove(directory, left, 0); });
    });
  });
}

}  // namespace castellan::store
