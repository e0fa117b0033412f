// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/doubt.h"

#include <spdlog/spdlog.h>

#include "broker/broker.h"
#include "broker/lifecycle.h"
#include "store/partitions.h"
#include "wire/messages/allocate_producer_ids_request.h"
#include "wire/messages/allocate_producer_ids_response.h"

namespace castellan::broker {

namespace {

constexpr std::chrono::milliseconds retry{20};
constexpr int attempts_most = 100;

}  // namespace

void Doubt::on_turn() {
  const auto now = broker_.now().monotonic;
  const auto since = std::exchange(last_turn_, now);
  if (since == MonotonicTime::never() || doubts_ || !broker_.lifecycle().running()) return;
  if (now - since < broker_.server().milliseconds("broker.session.timeout.ms") / 2) return;
  spdlog::warn("this process stood still for {} ms: records wait until the controller is heard",
               std::chrono::duration_cast<std::chrono::milliseconds>(now - since).count());
  doubts_ = true;
  ask(0);
}

bool Doubt::holds(const RequestPtr& request) {
  if (doubts_) held_.push_back(request);
  return doubts_;
}

// A controller that stood still as well, in this very process, would answer a heartbeat as it always did. Only one that
// has a majority can give away producer ids. Behind its answer the metadata here says who leads what.
void Doubt::ask(int attempt) {
  wire::AllocateProducerIdsRequest request;
  request.broker_id = broker_.node_id().value;
  request.broker_epoch = broker_.context().broker_epoch;
  broker_.context().controller.ask<wire::AllocateProducerIdsResponse>(
      request, 0,
      [this, attempt](const auto& response) {
        if (response || attempt >= attempts_most) return end();
        broker_.deadlines().add(broker_.now().monotonic + retry, [this, attempt] { ask(attempt + 1); });
      },
      {.after_metadata = true});
}

void Doubt::end() {
  doubts_ = false;
  spdlog::info("the metadata is up to date: {} requests go on", held_.size());
  for (auto& request : std::exchange(held_, {})) broker_.handle(std::move(request));
  for (const auto& [id, partition] : broker_.partitions().all()) partition->waiting.look();
}

}  // namespace castellan::broker
