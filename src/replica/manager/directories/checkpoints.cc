// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/checkpoints.h"

#include <climits>

#include "common/base/backoff.h"
#include "replica/manager/context.h"

namespace castellan::store {

namespace {

constexpr std::chrono::milliseconds first_write_backoff{100};
constexpr std::chrono::milliseconds max_write_backoff{1000};

using CheckpointWrite = std::function<Result<void>()>;

std::vector<CheckpointWrite> writes_of(log::LogDirectory& state, io::FileSystem& disk, unsigned files) {
  std::vector<CheckpointWrite> writes;
  if (files & Checkpoints::log_starts) writes.push_back(state.writer(log::log_start_name, state.log_starts));
  if (files & Checkpoints::recovery_points)
    writes.push_back(state.writer(log::recovery_point_name, state.recovery_points));
  if (files & Checkpoints::high_watermarks)
    writes.push_back(state.writer(log::high_watermark_name, state.high_watermarks));
  if (files & Checkpoints::cleaned) writes.push_back(state.writer(log::cleaner_name, state.cleaned));
  if (files & Checkpoints::folders) {
    writes.push_back(state.made_writer());
    writes.emplace_back([&disk, path = state.path()] { return disk.sync_directory(path); });
  }
  return writes;
}

}  // namespace

void Checkpoints::store(const std::string& directory, unsigned files, Stored stored, Wait wait) {
  auto& writes = writes_[directory];
  writes.files |= files;
  const int attempts = wait == Wait::one_attempt ? 1 : 2;
  if (stored) writes.waiters.push_back({std::move(stored), wait == Wait::until_stored ? INT_MAX : attempts});
  if (!writes.busy) write(directory);
}

void Checkpoints::write(const std::string& path) {
  auto& writes = writes_[path];
  writes.busy = true;
  const unsigned files = std::exchange(writes.files, 0);
  auto* directory = directories_.by_path(path);
  // The waiters may hold requests, which must end on the loop.
  auto waiters = std::make_shared<std::vector<Waiter>>(std::exchange(writes.waiters, {}));
  if (!directory || !directory->online()) {
    return context_.loop.post([this, path, files, waiters] {
      finish(path, files, std::move(*waiters),
             fail(ErrorCode::KAFKA_STORAGE_ERROR, "log directory {} is offline", path));
    });
  }
  if (files & log_starts) writes.log_starts = directory->state->log_starts;
  auto all = writes_of(*directory->state, context_.files, files);
  const auto purged = files & purge ? directory->state->begin_purge() : std::nullopt;
  if (purged) all.insert(all.end(), purged->writes.begin(), purged->writes.end());
  io::Workers& workers = context_.workers_for(path, DiskWork::checkpoint);
  workers.run([this, &loop = context_.loop, path, files, waiters, purged, all = std::move(all)] {
    Result<void> result;
    for (auto one = all.begin(); result && one != all.end(); ++one) result = (*one)();
    loop.post([this, path, files, waiters, purged, result] {
      auto* written = directories_.by_path(path);
      if (result && purged && written->online()) written->state->finish_purge(*purged);
      finish(path, files, std::move(*waiters), result);
    });
  });
}

void Checkpoints::finish(const std::string& path, unsigned files, std::vector<Waiter> waiters,
                         const Result<void>& result) {
  auto* directory = directories_.by_path(path);
  if (!result && directory) on_failed(*directory, result.error());
  auto& writes = writes_[path];
  const bool repeats = !result && directory && directory->online();
  writes.failure = repeats ? std::optional(result.error()) : std::nullopt;
  for (Waiter& waiter : waiters) {
    if (repeats && --waiter.attempts_left > 0) writes.waiters.push_back(std::move(waiter));
    else waiter.stored(result);
  }
  if (repeats) {
    writes.files |= files;
    writes.backoff = next_backoff(writes.backoff, first_write_backoff, max_write_backoff);
    context_.deadlines.add(context_.now().monotonic + writes.backoff, [this, path] { write(path); });
    return;
  }
  writes.backoff = {};
  writes.busy = false;
  if (writes.files != 0) write(path);
}

}  // namespace castellan::store
