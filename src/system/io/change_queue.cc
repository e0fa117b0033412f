// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/change_queue.h"

#include <cerrno>
#include <ranges>

namespace castellan::io {

Error delayed_error(std::string_view action, std::string_view path) {
  return storage_error(action, fmt::format("{} while earlier changes wait for its disk", path), EAGAIN);
}

bool is_delayed(const Error& error) { return error.cause == Cause::busy; }

ChangeQueue::~ChangeQueue() {
  std::unique_lock lock(mutex_);
  is_stopping_ = true;
  runner_->stop(lock);
}

Result<void> ChangeQueue::submit(Change change) {
  // A change that may find no space waits without a deadline, so it must not stand behind a write that is repeated.
  finish_group();
  std::unique_lock lock(mutex_);
  if (failure_) return unexpected(*failure_);
  // The other kinds undo or delete, and the refusal of these bounds their number.
  const bool adds = change.kind == Change::Kind::write || change.kind == Change::Kind::open ||
                    change.kind == Change::Kind::create || change.kind == Change::Kind::make_directory;
  if (adds && is_behind_ && (queued_bytes_ >= limits_.bytes || entries_.size() >= limits_.changes))
    return unexpected(delayed_error("change", change.file ? change.file->path : change.path));
  if (is_behind_ && may_lack_space(change))
    return unexpected(storage_error("change", change.file ? change.file->path : change.path, ENOSPC));
  // Without a thread, nothing has been queued.
  if (!start_thread(lock)) return change.run(change);
  const auto entry = push(std::move(change));
  if (!is_behind_) {
    wait_briefly(lock, entry->number);
    if (!entry->result && may_lack_space(*entry->change)) wait_until(lock, entry->number, MonotonicTime::never());
  }
  if (entry->result) return *entry->result;
  if (failure_) return unexpected(*failure_);
  entry->is_deferred = true;
  defer_and_unlock(lock, entry->number);
  return {};
}

bool ChangeQueue::start_thread(Lock& lock) {
  return runner_->start(lock, [this](Lock& held) { return run_next(held); });
}

std::shared_ptr<ChangeQueue::Entry> ChangeQueue::push(Change change) {
  queued_bytes_ += change.bytes.size();
  if (change.file) ++change.file->queued_changes;
  return entries_.emplace_back(std::make_shared<Entry>(Entry{.change = std::make_shared<Change>(std::move(change)),
                                                             .number = ++last_queued_,
                                                             .queued_at = runner_->now(),
                                                             .result = {}}));
}

void ChangeQueue::wait_until(Lock& lock, uint64_t number, MonotonicTime deadline) {
  const auto has_ended = [this, number] { return last_done_ >= number || failure_; };
  if (has_ended()) return;
  entries_[number - entries_.front()->number]->is_awaited = true;
  if (!is_behind_) runner_->wake(lock);
  runner_->wait(lock, deadline, has_ended);
}

// Each change that gets done has the usual wait, so a large group on a healthy disk is not late. Their sum is limited,
// because a disk can become slow after its group was formed.
void ChangeQueue::wait_briefly(Lock& lock, uint64_t number) {
  const MonotonicTime begun = runner_->now();
  const uint64_t done_before = last_done_;
  const auto usual_end = [&] {
    const auto begun_changes = static_cast<int64_t>(std::min(last_done_ + 1, number) - done_before);
    return begun + std::max(limits_.usual_wait, std::min(limits_.usual_wait * begun_changes, limits_.wait_budget));
  };
  wait_budget_ =
      std::min(limits_.wait_budget, wait_budget_ + (begun - std::exchange(wait_budget_counted_at_, begun)) / 10);
  uint64_t done = 0;
  do {
    done = last_done_;
    wait_until(lock, number, std::min(usual_end(), runner_->now() + limits_.usual_wait) + wait_budget_);
  } while (last_done_ > done && runner_->now() < usual_end() + wait_budget_);
  wait_budget_ -= std::clamp<Duration>(runner_->now() - usual_end(), {}, wait_budget_);
}

void ChangeQueue::defer_and_unlock(Lock& lock, uint64_t number) {
  last_deferred_ = std::max(last_deferred_, number);
  const bool was_behind = is_behind_.exchange(true);
  lock.unlock();
  if (!was_behind) disk_.on_behind();
}

uint64_t ChangeQueue::space_needed_with(const Change& change) const {
  constexpr uint64_t block = 4 << 10;
  return queued_bytes_ + change.bytes.size() + (entries_.size() + 1) * block;
}

// Its caller can handle a full disk. In the queue it would hold up the deletions that free space.
bool ChangeQueue::may_lack_space(const Change& change) const {
  constexpr uint64_t margin = 64 << 10;
  const bool takes_space = change.kind == Change::Kind::write || change.kind == Change::Kind::create ||
                           change.kind == Change::Kind::make_directory;
  return takes_space && disk_.free_bytes() < margin + space_needed_with(change);
}

ChangeRunner::Progress ChangeQueue::run_next(Lock& lock) {
  using enum ChangeRunner::Progress;
  if (entries_.empty() || failure_) return none;
  auto entry = entries_.front();
  const Change& change = *entry->change;
  lock.unlock();
  const MonotonicTime begun = runner_->now();
  auto result = change.run(change);
  const Duration took = std::min(runner_->now() - begun, limits_.usual_wait);
  lock.lock();
  if (change.kind == Change::Kind::write) time_per_write_ += (took - time_per_write_) / 8;
  if (!result && entry->is_deferred) {
    if (is_no_space(result.error()) && release_spare(lock)) return made;
    const MonotonicTime now = runner_->now();
    entry->first_failed_at = std::min(entry->first_failed_at, now);
    const bool may_wait = entry->is_grouped && is_no_space(result.error())
                              ? waits_for_space_.load()
                              : now < entry->first_failed_at + limits_.shortage_timeout;
    if (is_shortage(result.error()) && may_wait && !is_stopping_) {
      lock.unlock();
      disk_.on_shortage(result.error());
      lock.lock();
      return shortage;
    }
    // The cause is dropped, because callers would wait out a shortage.
    failure_ = {ErrorCode::KAFKA_STORAGE_ERROR, result.error().message + ", after the change had been delayed"};
    runner_->notify();
    return none;
  }
  entries_.pop_front();
  queued_bytes_ -= change.bytes.size();
  if (change.file) --change.file->queued_changes;
  entry->result = std::move(result);
  last_done_ = entry->number;
  is_behind_ = last_done_ < last_deferred_;
  lock.unlock();
  if (entry->is_awaited) runner_->notify();
  entry.reset();  // this may close a file, which can take long too
  lock.lock();
  return made;
}

Result<void> ChangeQueue::wait_for_deferred() {
  if (!is_behind() && !has_group()) return {};
  std::unique_lock lock(mutex_);
  wait_until(lock, std::max(last_deferred_, last_grouped_.load()), MonotonicTime::never());
  if (failure_) return unexpected(*failure_);
  return {};
}

Duration ChangeQueue::delay() const {
  const std::scoped_lock lock(mutex_);
  return is_behind_ ? runner_->now() - entries_.front()->queued_at : Duration{};
}

void ChangeQueue::visit_backwards(const std::function<bool(const ChangePtr&)>& visit) const {
  const std::scoped_lock lock(mutex_);
  for (const auto& entry : entries_ | std::views::reverse) {
    if (!visit(entry->change)) return;
  }
}

}  // namespace castellan::io
