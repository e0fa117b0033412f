// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The grouped writes of a ChangeQueue. Their callers cannot handle a full disk, so a write is grouped only while it is
// sure to find space. The volume's free space shows that another program is filling it. fallocate(2) gives no such
// warning, so the queue also keeps a spare file, and removes it when a write needs its space.

#include "common/base/check.h"
#include "system/io/change_queue.h"

namespace castellan::io {

namespace {

// No program writes Limits::free_bytes_for_groups in this time.
constexpr std::chrono::milliseconds space_check_interval{10};
constexpr std::chrono::minutes spare_backoff{1};

}  // namespace

std::optional<uint64_t> ChangeQueue::add_to_group(Change& write) {
  CHECK(write.kind == Change::Kind::write, "only a write can be grouped");
  if (limits_.group_bytes == 0 || is_behind()) return std::nullopt;
  std::unique_lock lock(mutex_);
  check_space_for_groups(lock);
  const bool has_space = has_space_for_groups_ && has_spare_ && space_needed_with(write) <= limits_.group_bytes;
  // The loop serves no other directory while it waits for the group.
  const bool has_time = time_per_write_ * (std::ssize(entries_) + 1) <= limits_.usual_wait;
  if (!has_space || !has_time || is_behind_ || failure_ || !start_thread(lock)) return std::nullopt;
  const auto entry = push(std::move(write));
  entry->is_deferred = entry->is_grouped = true;
  last_grouped_ = entry->number;
  return entry->number;
}

void ChangeQueue::start_group() {
  if (!has_group() || is_behind()) return;
  std::unique_lock lock(mutex_);
  runner_->wake(lock);
}

bool ChangeQueue::finish_group(uint64_t number) {
  number = std::min(number, last_grouped_.load());
  if (last_done_ >= number) return true;
  std::unique_lock lock(mutex_);
  if (!is_behind_) wait_briefly(lock, number);
  if (last_done_ >= number) return true;
  defer_and_unlock(lock, number);
  return false;
}

void ChangeQueue::check_space_for_groups(Lock& lock) {
  const MonotonicTime now = runner_->now();
  if (now < space_check_due_) return;
  space_check_due_ = now + space_check_interval;
  has_space_for_groups_ = disk_.free_bytes() >= limits_.free_bytes_for_groups;
  if (!has_space_for_groups_ || has_spare_ || now < spare_due_) return;
  spare_due_ = now + spare_backoff;
  // A failure only prevents groups. The caller's own write reports what is wrong with the disk.
  const auto write_spare = [this](const Change& /*change*/) {
    has_spare_ = disk_.write_spare().has_value();
    if (!has_spare_) std::ignore = disk_.remove_spare();
    return Result<void>{};
  };
  lock.unlock();
  std::ignore = submit({.kind = Change::Kind::attribute, .run = write_spare});
  lock.lock();
}

// Returns whether that has freed space.
bool ChangeQueue::release_spare(Lock& lock) {
  if (!has_spare_.exchange(false)) return false;
  spare_due_ = runner_->now() + spare_backoff;
  lock.unlock();
  const auto removed = disk_.remove_spare();
  lock.lock();
  return removed.has_value();
}

}  // namespace castellan::io
