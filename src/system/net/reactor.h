// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One event loop: the sockets of some connections, tasks that other threads hand in, tasks for later, and one alarm. node/ gives it a
// thread; everything that belongs to the loop (connections, the broker's partitions) is touched by that thread only.
// An idle loop sleeps in the kernel: nothing polls.
//
//   Reactor reactor;
//   reactor.on_alarm([&] { broker.tick(clock.now()); reactor.arm(broker.next_deadline()); });
//   std::thread thread([&] { reactor.run(); });
//   reactor.post([&] { ... });      // from any thread
//   reactor.stop();                 // from any thread; run() returns
//
// Threads: post, dispatch, defer and stop from any; everything else on the loop's thread, or before run.

#pragma once

#include <functional>
#include <memory>

#include "common/base/time.h"
#include "system/net/turns.h"
#include "common/base/task.h"

namespace castellan::net {

class Reactor {
 public:
  Reactor();
  ~Reactor();
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  void run();
  void stop();
  // After run() has returned: destroys all tasks and pending handlers, which may own sockets of another reactor.
  void discard();
  void post(Task task);
  // At once when called on the loop's thread, else like post.
  void dispatch(Task task);
  bool in_loop() const;
  // After the current handler has returned, normally in the same turn (system/net/turns.h). From another thread like post.
  void defer(Task task);
  // The same, after the handlers of the other sockets that the last poll has reported.
  void defer_behind_input(Task task);
  Turns& turns();

  // Runs the task on the loop's thread once that time has passed; never when the loop ends before. On that thread only.
  void after(Duration time, Task task);

  // The alarm rings once at the earliest of the deadlines given to arm since it last rang.
  void on_alarm(Task alarm);
  void arm(MonotonicTime deadline);

  // For the files of net/ only.
  struct Core;
  Core& core() { return *core_; }

 private:
  std::unique_ptr<Core> core_;
};

}  // namespace castellan::net
