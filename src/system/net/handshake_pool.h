// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Threads for the steps of handshakes and logins, which compute for milliseconds or ask other servers. They are made
// when they are needed: a node without security has none.
//
//   pool.run(reactor, this, [&] { step = transport.handshake(); }, [self] { self->go_on(); }, begun);
//
// Any thread. Destroy it after the reactors have stopped, and before they are destroyed: it waits for the steps that
// run, and drops the others.

#pragma once

#include <deque>
#include <mutex>

#include "system/io/thread_pool.h"
#include "system/net/reactor.h"

namespace castellan::net {

class HandshakePool {
 public:
  explicit HandshakePool(size_t max_threads);

  // `then` runs and is destroyed on the reactor, so it is what owns the things of `step`. `begun`: it goes on with a
  // handshake, and comes before those that would begin one; else all of a crowd would be half done, and none served.
  void run(Reactor& reactor, const void* owner, std::function<void()> step, std::function<void()> then, bool begun);
  // Drops the owner's step and what it holds. False when it runs or has run. On its reactor.
  bool withdraw(const void* owner);
  bool is_busy();

 private:
  void run_next();

  struct Task {
    Reactor* reactor;
    const void* owner;
    std::function<void()> step, then;
  };
  std::mutex mutex_;
  std::deque<Task> begun_, new_;
  size_t queued_calls_ = 0;  // The pool has this many calls of run_next. A withdrawn step leaves its call to the next.
  size_t busy_ = 0;
  size_t turns_ = 0;
  io::ThreadPool threads_;  // It is the last member, so its threads stop first.
};

}  // namespace castellan::net
