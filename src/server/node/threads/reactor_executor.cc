// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/threads/reactor_executor.h"

namespace castellan::node {

void ReactorExecutor::drive(quorum::Loop* loop) {
  loop_ = loop;
  // Behind what has been read already: a process that stood still finds answers beside the alarm that says that they are late.
  reactor_.on_alarm([this] { reactor_.post([this] { settle(); }); });
}

void ReactorExecutor::post(Task work) {
  reactor_.post([this, work = std::move(work)] {
    work();
    settle();
  });
}

void ReactorExecutor::settle() {
  if (!loop_) return;
  MonotonicTime next = loop_->next_deadline();
  if (next <= clock_.monotonic()) {
    loop_->wake();
    next = loop_->next_deadline();
  }
  if (next != MonotonicTime::never()) reactor_.arm(next);
}

}  // namespace castellan::node
