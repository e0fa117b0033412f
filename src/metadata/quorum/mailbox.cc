// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/mailbox.h"

#include <cerrno>
#include <cstring>
#include <ctime>

#include "common/base/check.h"

namespace castellan::quorum {

Mailbox::Mailbox() { CHECK(::sem_init(&woken_, 0, 0) == 0, "no semaphore: {}", std::strerror(errno)); }
Mailbox::~Mailbox() { ::sem_destroy(&woken_); }

void Mailbox::post(Task work) {
  std::unique_lock lock(mutex_);
  if (closed_) return;
  work_.push_back(std::move(work));
  wake_up(std::move(lock));
}

void Mailbox::close() {
  std::unique_lock lock(mutex_);
  closed_ = true;
  wake_up(std::move(lock));
}

void Mailbox::wake_up(std::unique_lock<std::mutex> lock) {
  const bool owed = std::exchange(sleeping_, false);
  lock.unlock();  // before the runner wakes, which takes it first of all
  if (owed) ::sem_post(&woken_);
}

void Mailbox::sleep(std::unique_lock<std::mutex>& lock, MonotonicTime until) {
  sleeping_ = true;
  lock.unlock();
  const timespec end{.tv_sec = until.nanoseconds / 1'000'000'000, .tv_nsec = until.nanoseconds % 1'000'000'000};
  int result = 0;
  do {
    result = until == MonotonicTime::never() ? ::sem_wait(&woken_) : ::sem_clockwait(&woken_, CLOCK_MONOTONIC, &end);
  } while (result != 0 && errno == EINTR);
  lock.lock();
  if (result == 0) return;
  // The time was over. Whoever posted just then has taken the flag, and its post is there or about to be.
  if (!std::exchange(sleeping_, false)) {
    while (::sem_wait(&woken_) != 0) {
    }
  }
}

void Mailbox::run(const io::Clock& clock, Loop* loop) {
  std::vector<Task> batch;
  std::unique_lock lock(mutex_);
  for (;;) {
    if (work_.empty() && !closed_) {
      MonotonicTime next = MonotonicTime::never();
      if (loop) {
        lock.unlock();
        next = loop->next_deadline();
        lock.lock();
      }
      if (work_.empty() && !closed_) sleep(lock, next);
      if (work_.empty() && !closed_) {
        lock.unlock();
        if (loop && loop->next_deadline() <= clock.monotonic()) loop->wake();
        lock.lock();
        continue;
      }
    }
    if (work_.empty()) return;  // closed
    batch.swap(work_);
    lock.unlock();
    for (auto& work : batch) {
      work();
      work = nullptr;  // what it held goes now, on this thread
    }
    batch.clear();
    // Deadlines do not starve behind a stream of work.
    if (loop && loop->next_deadline() <= clock.monotonic()) loop->wake();
    lock.lock();
  }
}

}  // namespace castellan::quorum
