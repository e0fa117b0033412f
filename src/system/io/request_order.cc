// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/request_order.h"

#include "common/base/planted_fault.h"

namespace castellan::io {

namespace {

// So many requests of one connection in a row, then the others' turn.
constexpr int max_requests_in_a_row = 16;

}  // namespace

void RequestOrder::serve() {
  if (serving_) return;
  serving_ = true;
  for (int served = 0; has_request(); ++served) {
    if (served == max_requests_in_a_row || (served > 0 && should_yield())) {
      serving_ = false;
      return serve_posted();
    }
    hand_over();
  }
  serving_ = false;
  wait_for_input();
}

void RequestOrder::on_completed() {
  if (serving_) return;  // serve() continues when the handler has returned
  if (!has_input()) return wait_for_input();
  if (planted(Fault::completion_reenters)) return serve();
  // The caller may be halfway through a change, which the next request must not see.
  serve_deferred();
}

}  // namespace castellan::io
