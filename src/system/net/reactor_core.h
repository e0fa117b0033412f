// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The Asio half of a Reactor. Only .cc files of net/ include this: Asio's headers are slow to compile.

#pragma once

#include <atomic>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <mutex>
#include <thread>
#include <vector>

#include "system/net/reactor.h"

namespace castellan::net {

// What other threads hand in. Asio would wake the loop while it holds the lock that the loop takes first of all: two more sleeps, and
// that is most of what a commit costs which goes from thread to thread.
class Inbox {
 public:
  Inbox(boost::asio::io_context& io, Turns& turns);
  void put(Task task);
  // On the loop's thread, once.
  void watch();
  // Drops what waits, and all that comes later.
  void discard();

 private:
  void empty();

  Turns& turns_;
  boost::asio::posix::stream_descriptor wake_;  // an eventfd
  uint64_t times_ = 0;
  bool discards_ = false;
  std::mutex mutex_;
  std::vector<Task> tasks_;
  std::vector<Task> running_;
};

struct Reactor::Core {
  struct Context : boost::asio::io_context {
    using io_context::io_context;
    using io_context::shutdown;  // destroys the pending handlers
  };
  Context io{1};
  Turns turns{[this](Task task) { boost::asio::post(io, std::move(task)); }};
  Inbox inbox{io, turns};
  boost::asio::steady_timer alarm{io};
  MonotonicTime armed = MonotonicTime::never();
  Task on_alarm;
  std::atomic<pid_t> kernel_thread = 0;  // its number in /proc; 0 before it runs
  std::atomic<std::thread::id> thread;  // that runs it; any asks whether it is it
};

}  // namespace castellan::net
