// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What ends a node: SIGTERM, SIGINT, SIGHUP, or the node itself when it cannot go on. Made before any other thread, since threads
// inherit what is blocked.

#pragma once

#include <signal.h>
#include <unistd.h>

#include <chrono>

namespace castellan::node {

// The signals are blocked in every thread and taken in one place. A broken connection is an error, not a signal.
class StopSignals {
 public:
  StopSignals() {
    ::sigemptyset(&set_);
    ::sigaddset(&set_, SIGTERM);
    ::sigaddset(&set_, SIGINT);
    ::sigaddset(&set_, SIGUSR1);  // our own: the node cannot go on
    struct sigaction hangup {};
    ::sigaction(SIGHUP, nullptr, &hangup);
    if (hangup.sa_handler != SIG_IGN) ::sigaddset(&set_, SIGHUP);  // nohup ignores it
    ::pthread_sigmask(SIG_BLOCK, &set_, nullptr);
    ::signal(SIGPIPE, SIG_IGN);
    ::signal(SIGQUIT, SIG_IGN);  // Operators send it for a JVM's thread dump, and expect the node to keep running.
  }
  void wait() {
    int number = 0;
    while (::sigwait(&set_, &number) != 0) {
    }
  }
  // False when none came in that time.
  bool wait_for(std::chrono::milliseconds time) {
    const timespec left{.tv_sec = time.count() / 1000, .tv_nsec = time.count() % 1000 * 1'000'000};
    return ::sigtimedwait(&set_, nullptr, &left) > 0;
  }
  static void raise() { ::kill(::getpid(), SIGUSR1); }

 private:
  sigset_t set_;
};

}  // namespace castellan::node
