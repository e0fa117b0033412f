// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/doubt.h"

#include <spdlog/spdlog.h>

#include "broker/broker.h"
#include "broker/lifecycle.h"
#include "common/base/planted_fault.h"
#include "protocol/wire/messages/allocate_producer_ids_request.h"
#include "protocol/wire/messages/allocate_producer_ids_response.h"
#include "replica/manager/partitions.h"

namespace castellan::broker {

namespace {

constexpr std::chrono::milliseconds retry{20};
constexpr std::chrono::seconds hold_timeout{3};

}  // namespace

void Doubt::on_turn() {
  const auto now = broker_.now().monotonic;
  const auto since = std::exchange(last_turn_, now);
  if (since == MonotonicTime::never() || !broker_.lifecycle().running()) return;
  if (now - since < broker_.server().milliseconds("broker.session.timeout.ms") / 2) return;
  spdlog::warn("this process stood still for {} ms: records wait until the controller is heard",
               std::chrono::duration_cast<std::chrono::milliseconds>(now - since).count());
  doubts_ = true;
  ++pauses_;
  broker_.deadlines().cancel(timeout_);
  const auto until = planted(Fault::silence_taken_for_pause) ? now + std::chrono::minutes(50) : now + hold_timeout;
  timeout_ = broker_.deadlines().add(until, [this] {
    spdlog::warn("no controller has responded within {} s after the pause", hold_timeout.count());
    end();
  });
  ask();
}

// While heartbeats succeed they come earlier, so this alarm does not wake an idle broker.
void Doubt::on_tick() {
  on_turn();
  if (planted(Fault::silence_taken_for_pause)) return;
  broker_.deadlines().cancel(next_tick_);
  next_tick_ =
      broker_.deadlines().add(last_turn_ + broker_.server().milliseconds("broker.session.timeout.ms") / 4, [] {});
}

bool Doubt::holds(const RequestPtr& request) {
  if (doubts_) held_.push_back(request);
  return doubts_;
}

// A controller that stood still as well, in this very process, would answer a heartbeat as it always did. Only one that
// has a majority can give away producer ids. Behind its answer the metadata here says who leads what.
void Doubt::ask() {
  wire::AllocateProducerIdsRequest request;
  request.broker_id = broker_.node_id().value;
  request.broker_epoch = broker_.context().broker_epoch;
  broker_.context().controller.ask<wire::AllocateProducerIdsResponse>(
      request, 0,
      [this, pause = pauses_](const auto& response) {
        on_turn();
        if (!doubts_ || pause != pauses_) return;
        if (response) return end();
        broker_.deadlines().add(broker_.now().monotonic + retry, [this, pause] {
          if (doubts_ && pause == pauses_) ask();
        });
      },
      {.after_metadata = true});
}

void Doubt::end() {
  doubts_ = false;
  broker_.deadlines().cancel(timeout_);
  spdlog::info("{} produce requests that waited after the pause continue", held_.size());
  for (auto& request : std::exchange(held_, {}))
    broker_.context().loop.defer([this, request = std::move(request)] { broker_.handle(request); });
  for (const auto& [id, partition] : broker_.partitions().all()) partition->waiting.look();
}

}  // namespace castellan::broker
