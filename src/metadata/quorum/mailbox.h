// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An Executor for a thread that somebody else makes:
//
//   Mailbox mailbox;
//   std::thread thread([&] { mailbox.run(clock, &loop); });
//   mailbox.post(...);
//   mailbox.close();  thread.join();
//
// The queue has no bound of its own: what enters a node is bounded where it enters, and control messages
// between loops must never wait.

#pragma once

#include <semaphore.h>

#include <mutex>
#include <vector>

#include "system/io/clock.h"
#include "metadata/quorum/executor.h"

namespace castellan::quorum {

class Mailbox final : public Executor {
 public:
  Mailbox();
  ~Mailbox() override;
  void post(Task work) override;
  // Runs what is posted, and wakes `loop` (when there is one) at its deadlines, until close(). What was posted before close() is
  // still run; what comes later is dropped.
  void run(const io::Clock& clock, Loop* loop = nullptr);
  void close();

 private:
  void wake_up(std::unique_lock<std::mutex> lock);
  void sleep(std::unique_lock<std::mutex>& lock, MonotonicTime until);

  std::mutex mutex_;
  // A semaphore and no condition variable: waking costs one system call and one wait, not four, and its clock is the monotonic one.
  sem_t woken_;
  bool sleeping_ = false;  // then one post of the semaphore is owed, when there is something to do
  std::vector<Task> work_;
  bool closed_ = false;
};

}  // namespace castellan::quorum
