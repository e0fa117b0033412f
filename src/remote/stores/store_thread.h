// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The start of a store's thread. Any thread.

#pragma once

#include <pthread.h>

#include <csignal>
#include <functional>
#include <string>
#include <system_error>
#include <thread>

#include "common/base/crash.h"
#include "common/logging/logger.h"

namespace castellan::stores {

// The result is not joinable if the system refuses a thread. The caller tries again with its next task.
inline std::thread start_store_thread(const std::string& name, std::function<void()> work) {
  try {
    return std::thread([name, work = std::move(work)] {
      begin_thread(name);
      sigset_t signals;
      sigemptyset(&signals);
      sigaddset(&signals, SIGPIPE);
      pthread_sigmask(SIG_BLOCK, &signals, nullptr);
      work();
    });
  } catch (const std::system_error& error) {
    logging::server.warn("the thread {} cannot start: {}. Raise the limit of processes", name, error.what());
    return {};
  }
}

}  // namespace castellan::stores
