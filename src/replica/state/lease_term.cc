// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/lease_term.h"

#include <algorithm>

#include "common/base/planted_fault.h"

namespace castellan::partition {

Duration LeaseSettings::lease_length() const {
  // A leader of the quorum resigns after one and a half fetch timeouts without a majority.
  const Duration without_overlap = session_timeout - quorum_fetch_timeout * 3 / 2;
  // With a short session that would leave no time for the next heartbeat.
  const Duration shortest = (session_timeout + heartbeat_interval) / 2;
  const Duration with_clock_drift = session_timeout - session_timeout / 100;
  return std::min(std::max(without_overlap, shortest), with_clock_drift);
}

void LeaseTerm::begin(Now now) {
  ++number_;
  renewed_ = now;
  running_ = confirmed_ = true;
}

void LeaseTerm::renew(Now sent, Now now) {
  if (sent.monotonic < ended_at_) return;
  if (!is_running(now)) {
    ++number_;
    confirmed_ = false;
  }
  renewed_ = planted(Fault::lease_from_response) ? now : sent;
  running_ = true;
}

void LeaseTerm::confirm(uint64_t number) {
  if (number == number_) confirmed_ = true;
}

bool LeaseTerm::end(Now now) {
  const bool was_running = is_running(now);
  ++number_;
  ended_at_ = now.monotonic;
  running_ = confirmed_ = false;
  return was_running;
}

}  // namespace castellan::partition
