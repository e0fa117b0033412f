// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/heartbeat_keeper.h"

#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_registration_request.h"

namespace castellan::node {

void HeartbeatKeeper::call(io::ControllerRequest request, Callback done) {
  if (request.api_key == wire::BrokerHeartbeatRequest::info().key ||
      request.api_key == wire::BrokerRegistrationRequest::info().key)
    remember(request);
  controller_.call(std::move(request), std::move(done));
}

void HeartbeatKeeper::remember(const io::ControllerRequest& request) {
  const std::lock_guard lock(mutex_);
  last_.reset();
  if (stopped_ || request.api_key != wire::BrokerHeartbeatRequest::info().key) return;
  const auto heartbeat = wire::decode_exactly<wire::BrokerHeartbeatRequest>(request.api_version, request.body);
  // A late repetition of these could undo a later change of state.
  if (!heartbeat || heartbeat->want_fence || heartbeat->want_shut_down) return;
  last_ = request;
  last_sent_ = clock_.monotonic();
  if (!std::exchange(checking_, true)) reactor_.post([this] { check(); });
}

void HeartbeatKeeper::stop() {
  const std::lock_guard lock(mutex_);
  stopped_ = true;
  last_.reset();
}

void HeartbeatKeeper::check() {
  std::unique_lock lock(mutex_);
  const Duration silence = clock_.monotonic() - last_sent_;
  checking_ = last_ && silence < longest_stall;
  if (!checking_) return;
  const Duration late = interval_ * 3 / 2;
  reactor_.after(silence < late ? late - silence : interval_, [this] { check(); });
  if (silence < late) return;
  const io::ControllerRequest heartbeat = *last_;
  lock.unlock();
  send_(heartbeat);
}

}  // namespace castellan::node
