// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/change_runner.h"

#include <condition_variable>
#include <thread>

#include "common/base/crash.h"

namespace castellan::io {

namespace {

class ChangeThread final : public ChangeRunner {
 public:
  explicit ChangeThread(std::string name) : name_(std::move(name)) {}

  MonotonicTime now() const override { return MonotonicTime{} + std::chrono::steady_clock::now().time_since_epoch(); }

  bool start(Lock& lock, const RunNext& run_next) override {
    try {
      if (!thread_.joinable())
        thread_ = std::thread([this, mutex = lock.mutex(), run_next] { work(*mutex, run_next); });
    } catch (const std::system_error&) {  // The process is at its limit of threads.
      return false;
    }
    return true;
  }

  void wake(Lock& lock) override {
    lock.unlock();
    has_work_.notify_one();
    lock.lock();
  }

  void wait(Lock& lock, MonotonicTime deadline, const std::function<bool()>& is_done) override {
    if (deadline == MonotonicTime::never()) has_progressed_.wait(lock, is_done);
    else has_progressed_.wait_until(lock, std::chrono::steady_clock::time_point(deadline - MonotonicTime{}), is_done);
  }

  void notify() override { has_progressed_.notify_all(); }

  void stop(Lock& lock) override {
    is_stopping_ = true;
    lock.unlock();
    has_work_.notify_one();
    if (thread_.joinable()) thread_.join();
    lock.lock();
  }

 private:
  void work(std::mutex& mutex, const RunNext& run_next) {
    begin_thread(name_);
    Lock lock(mutex);
    for (;;) {
      const Progress progress = run_next(lock);
      if (progress == Progress::none && is_stopping_) return;
      if (progress == Progress::none) has_work_.wait(lock);
      if (progress == Progress::shortage) has_work_.wait_for(lock, shortage_backoff);
    }
  }

  const std::string name_;
  std::condition_variable has_work_;
  std::condition_variable has_progressed_;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace

std::unique_ptr<ChangeRunner> make_change_thread(std::string name) {
  return std::make_unique<ChangeThread>(std::move(name));
}

}  // namespace castellan::io
