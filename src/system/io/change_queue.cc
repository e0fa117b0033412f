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
  const auto entry = std::make_shared<Entry>(
      Entry{.change = std::make_shared<Change>(std::move(change)), .queued_at = runner_->now(), .result = {}});
  const Change& queued = *entry->change;
  std::unique_lock lock(mutex_);
  if (failure_) return unexpected(*failure_);
  // The other kinds undo or delete, and the refusal of these bounds their number.
  const bool adds = queued.kind == Change::Kind::write || queued.kind == Change::Kind::open ||
                    queued.kind == Change::Kind::create || queued.kind == Change::Kind::make_directory;
  if (adds && is_behind_ && (queued_bytes_ >= limits_.bytes || entries_.size() >= limits_.changes))
    return unexpected(delayed_error("change", queued.file ? queued.file->path : queued.path));
  if (is_behind_ && may_lack_space(queued))
    return unexpected(storage_error("change", queued.file ? queued.file->path : queued.path, ENOSPC));
  // Without a thread, nothing has been queued.
  if (!runner_->start(lock, [this](auto& held) { return run_next(held); })) return queued.run(queued);
  entry->number = ++last_queued_;
  queued_bytes_ += queued.bytes.size();
  if (queued.file) ++queued.file->queued_changes;
  entries_.push_back(entry);
  if (!is_behind_) {
    wait_briefly(lock, *entry);
    if (!entry->result && may_lack_space(queued))
      runner_->wait(lock, MonotonicTime::never(), [&] { return entry->result || failure_; });
  }
  if (entry->result) return *entry->result;
  if (failure_) return unexpected(*failure_);
  entry->is_deferred = true;
  last_deferred_ = std::max(last_deferred_, entry->number);
  const bool was_behind = is_behind_.exchange(true);
  lock.unlock();
  if (!was_behind) disk_.on_behind();
  return {};
}

void ChangeQueue::wait_briefly(std::unique_lock<std::mutex>& lock, const Entry& entry) {
  const MonotonicTime begun = entry.queued_at;
  if (begun > wait_budget_counted_at_)
    wait_budget_ =
        std::min(limits_.wait_budget, wait_budget_ + (begun - std::exchange(wait_budget_counted_at_, begun)) / 10);
  const auto deadline = begun + limits_.usual_wait + wait_budget_;
  runner_->wake(lock);
  runner_->wait(lock, deadline, [&] { return entry.result || failure_; });
  wait_budget_ -= std::clamp<Duration>(runner_->now() - begun - limits_.usual_wait, {}, wait_budget_);
}

// Its caller can handle a full disk. In the queue it would hold up the deletions that free space.
bool ChangeQueue::may_lack_space(const Change& change) const {
  constexpr uint64_t margin = 64 << 10;
  constexpr uint64_t block = 4 << 10;
  const bool takes_space = change.kind == Change::Kind::write || change.kind == Change::Kind::create ||
                           change.kind == Change::Kind::make_directory;
  return takes_space && disk_.free_bytes() < margin + queued_bytes_ + change.bytes.size() + entries_.size() * block;
}

ChangeRunner::Progress ChangeQueue::run_next(std::unique_lock<std::mutex>& lock) {
  using enum ChangeRunner::Progress;
  if (entries_.empty() || failure_) return none;
  auto entry = entries_.front();
  const Change& change = *entry->change;
  lock.unlock();
  auto result = change.run(change);
  lock.lock();
  if (!result && entry->is_deferred) {
    const MonotonicTime now = runner_->now();
    entry->first_failed_at = std::min(entry->first_failed_at, now);
    if (is_shortage(result.error()) && now < entry->first_failed_at + limits_.shortage_timeout && !is_stopping_) {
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
  runner_->notify();
  entry.reset();  // this may close a file, which can take long too
  lock.lock();
  return made;
}

Result<void> ChangeQueue::wait_for_deferred() {
  if (!is_behind()) return {};
  std::unique_lock lock(mutex_);
  runner_->wait(lock, MonotonicTime::never(), [this, last = last_deferred_] { return last_done_ >= last || failure_; });
  if (failure_) return unexpected(*failure_);
  return {};
}

uint64_t ChangeQueue::changes_done() const {
  const std::scoped_lock lock(mutex_);
  return last_done_;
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
