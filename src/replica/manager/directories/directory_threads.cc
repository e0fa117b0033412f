// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/directory_threads.h"

#include <fmt/format.h>

#include <array>

#include "system/io/paths.h"

namespace castellan::store {

namespace {

struct DiskPool {
  DiskWork work;
  std::string_view name;
  size_t threads;
};

// In the order of DiskWork. Each user of the background threads has one task at a time, so none queues behind another.
constexpr std::array disk_pools = {
    DiskPool{DiskWork::required_sync, "flush", max_required_syncs},
    DiskPool{DiskWork::journal, "journal", 1},
    DiskPool{DiskWork::checkpoint, "checkpoint", 1},
    DiskPool{DiskWork::background_sync, "background", 5},
    DiskPool{DiskWork::removal, "remover", 4},  // The discard of each freed block may wait for the disk.
    DiskPool{DiskWork::cold_read, "reader", max_cold_reads},
};

}  // namespace

DirectoryThreads::DirectoryThreads(std::vector<std::string> directories, const ThreadsOf& threads_of)
    : directories_(std::move(directories)) {
  for (size_t directory = 0; directory < directories_.size(); ++directory) {
    for (const DiskPool& pool : disk_pools)
      pools_.emplace_back(threads_of(fmt::format("{}{}", pool.name, directory), pool.work)).set_threads(pool.threads);
  }
}

io::Workers& DirectoryThreads::of(std::string_view path, DiskWork work) {
  return pools_.at(io::find_directory(directories_, path).value_or(0) * disk_pools.size() + static_cast<size_t>(work));
}

void DirectoryThreads::when_idle(std::function<void()> then, size_t first_pool) {
  if (first_pool == pools_.size()) return then();
  pools_[first_pool].when_idle([this, then = std::move(then), first_pool] { when_idle(then, first_pool + 1); });
}

}  // namespace castellan::store
