// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/reactor.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include <cstring>

#include "common/base/check.h"
#include "system/net/reactor_core.h"

namespace castellan::net {

namespace asio = boost::asio;

Inbox::Inbox(asio::io_context& io, Turns& turns) : turns_(turns), wake_(io) {
  const int descriptor = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (descriptor < 0) throw std::system_error(errno, std::generic_category(), "eventfd");  // as Asio does for its own
  wake_.assign(descriptor);
  wake_.non_blocking(true);
}

void Inbox::put(Task task) {
  {
    const std::lock_guard lock(mutex_);
    if (discards_) return;
    tasks_.push_back(std::move(task));
    if (tasks_.size() > 1) return;  // the loop has been told
  }
  const uint64_t once = 1;
  CHECK(::write(wake_.native_handle(), &once, sizeof once) == sizeof once, "an eventfd takes no more: {}", std::strerror(errno));
}

void Inbox::discard() {
  std::vector<Task> dropped;
  const std::lock_guard lock(mutex_);
  discards_ = true;
  dropped.swap(tasks_);
}

void Inbox::watch() {
  wake_.async_read_some(asio::buffer(&times_, sizeof times_), [this](const boost::system::error_code& error, size_t) {
    if (!error) empty();
  });
}

void Inbox::empty() {
  {
    const std::lock_guard lock(mutex_);
    running_.swap(tasks_);
  }
  for (auto& task : running_) {
    turns_.run(task);
    task = nullptr;  // what it held goes now
  }
  running_.clear();
  watch();
}

Reactor::Reactor() : core_(std::make_unique<Core>()) {}
Reactor::~Reactor() = default;

void Reactor::run() {
  core_->thread = std::this_thread::get_id();
  core_->kernel_thread = ::gettid();
  core_->inbox.watch();
  auto work = asio::make_work_guard(core_->io);
  core_->io.run();
  core_->thread = std::thread::id();
}

void Reactor::stop() { core_->io.stop(); }

void Reactor::discard() {
  core_->inbox.discard();
  core_->turns.discard();
  core_->io.shutdown();
}

void Reactor::post(Task task) {
  if (in_loop()) asio::post(core_->io, [core = core_.get(), task = std::move(task)] { core->turns.run(task); });
  else core_->inbox.put(std::move(task));
}

void Reactor::dispatch(Task task) {
  if (in_loop()) return task();
  post(std::move(task));
}

void Reactor::defer(Task task) {
  if (in_loop()) core_->turns.defer(std::move(task));
  else core_->inbox.put(std::move(task));
}

void Reactor::defer_behind_input(Task task) {
  if (in_loop()) core_->turns.defer_behind_input(std::move(task));
  else core_->inbox.put(std::move(task));
}

Turns& Reactor::turns() { return core_->turns; }

bool Reactor::in_loop() const { return core_->thread.load(std::memory_order_relaxed) == std::this_thread::get_id(); }

void Reactor::after(Duration time, Task task) {
  auto timer = std::make_unique<asio::steady_timer>(core_->io, time);
  auto& waits = *timer;
  waits.async_wait([core = core_.get(), timer = std::move(timer), task = std::move(task)](const boost::system::error_code& error) {
    if (!error) core->turns.run(task);
  });
}

void Reactor::on_alarm(Task alarm) { core_->on_alarm = std::move(alarm); }

void Reactor::arm(MonotonicTime deadline) {
  if (deadline >= core_->armed) return;
  core_->armed = deadline;
  // MonotonicTime counts from the same start as steady_clock.
  core_->alarm.expires_at(std::chrono::steady_clock::time_point(std::chrono::nanoseconds(deadline.nanoseconds)));
  core_->alarm.async_wait([core = core_.get()](const boost::system::error_code& error) {
    if (error) return;  // armed for an earlier time
    core->armed = MonotonicTime::never();
    if (core->on_alarm) core->turns.run(core->on_alarm);
  });
}

}  // namespace castellan::net
