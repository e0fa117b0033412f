// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/disk_writer.h"

#include "system/io/cached_reads.h"
#include "system/io/open_file_cache.h"

namespace castellan::sim::cluster {

bool DiskWriter::start(Lock& lock, const RunNext& run_next) {
  mutex_ = lock.mutex();
  run_next_ = run_next;
  return true;
}

void DiskWriter::wait(Lock& lock, MonotonicTime deadline, const std::function<bool()>& is_done) {
  if (deadline != MonotonicTime::never() && faults_.hangs_until > now()) {
    environment_.coverage.count(Feature::deferred_writes);
    return catch_up_after(faults_.hangs_until - now());
  }
  while (!is_done()) {
    if (run_one(lock) != Progress::shortage) continue;
    if (deadline != MonotonicTime::never()) return catch_up_after(shortage_backoff);
    disk_.descriptor_limit.reset();
    if (faults_.free_pages) ++*faults_.free_pages;
  }
}

// The waiting thread must not let the world run inside this change, because the next waiter would begin it again.
DiskWriter::Progress DiskWriter::run_one(Lock& lock) {
  const io::WaitingReads writer_may_wait;
  const bool was_in_writer = std::exchange(disk_.is_in_writer, true);
  const Progress progress = run_next_(lock);
  disk_.is_in_writer = was_in_writer;
  return progress;
}

void DiskWriter::catch_up_after(Duration delay) {
  ++disk_.late_writers;
  environment_.schedule.after(delay, [this, &disk = disk_, is_alive = is_alive_] {
    --disk.late_writers;
    if (!*is_alive) return;
    Lock lock(*mutex_);
    const Progress progress = run_one(lock);
    if (progress == Progress::shortage) catch_up_after(shortage_backoff);
    if (progress == Progress::made) catch_up_after(std::chrono::microseconds(environment_.random.between(1, 300)));
  });
}

io::WriteBehindFiles::Options write_behind_options(Environment& environment, DataDisk& disk,
                                                   std::vector<std::string> directories) {
  const auto size_of = [&disk](const std::string& path) -> Result<uint64_t> {
    TRY(const auto file, disk.memory().open(path, io::OpenMode::read_only));
    return file->size();
  };
  return {.directories = std::move(directories),
          .size_of = size_of,
          .is_closed = environment.plan.open_files > 0 ? io::OpenFileCache::is_closed : nullptr,
          .limits = {.group_bytes = 32 << 10},  // Some groups reach this limit.
          .make_runner = [&](const std::string& directory) {
            return std::make_unique<DiskWriter>(environment, disk, directory);
          }};
}

}  // namespace castellan::sim::cluster
