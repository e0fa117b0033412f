// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/threads/worker_thread.h"

#include "common/base/crash.h"

namespace castellan::node {

void WorkerThread::start(const io::Clock& clock, quorum::Loop* loop) {
  thread_ = std::thread([this, &clock, loop] {
    begin_thread(name_);
    mailbox_.run(clock, loop);
  });
}

void WorkerThread::stop() {
  mailbox_.close();
  if (thread_.joinable()) thread_.join();
}

}  // namespace castellan::node
