// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "node/stalled_producers.h"

#include <spdlog/spdlog.h>

#include "coordinator/transactions.h"
#include "store/topic_names.h"
#include "wire/messages/api_versions_request.h"

namespace castellan::node {

namespace {

constexpr std::chrono::seconds stall_watch{60};
constexpr std::chrono::milliseconds stall_look{3000};
constexpr std::chrono::milliseconds stall_least{1500};
constexpr int stall_attempts = 3;  // its producer may not be back at the first

// Its bindings have names of their own, and most name it in their version.
bool is_librdkafka(net::Request& request) {
  const auto told = wire::decode_exactly<wire::ApiVersionsRequest>(request.start().version, request.body());
  return told && (told->client_software_name.starts_with("confluent-kafka") ||
                  (told->client_software_name + told->client_software_version).contains("rdkafka"));
}

bool goes_to_transaction_coordinators(wire::ApiKey key) {
  using enum wire::ApiKey;
  return key == METADATA || key == INIT_PRODUCER_ID || key == ADD_PARTITIONS_TO_TXN || key == ADD_OFFSETS_TO_TXN ||
         key == END_TXN;
}

bool stands_still_with_offsets(const transaction::Transaction& known, WallTime now) {
  return known.state == transaction::State::ONGOING && WallTime{known.update_timestamp} + stall_least <= now &&
         std::ranges::any_of(known.partitions, [](const auto& one) { return one.topic == store::offsets_topic; });
}

}  // namespace

void StalledProducers::on_request(net::Request& request) {
  if (over_) return;
  if (!watches_until_) {
    watches_until_ = request.received() + stall_watch;
    look_later();
  }
  const wire::ApiKey key = request.start().api->key;
  if (key == wire::ApiKey::API_VERSIONS && is_librdkafka(request)) {
    suspects_[request.info().number] = {request.closer(), request.received()};
  } else if (const auto found = suspects_.find(request.info().number); found != suspects_.end()) {
    if (goes_to_transaction_coordinators(key)) found->second.heard = request.received();
    else suspects_.erase(found);
  }
}

void StalledProducers::look_later() {
  broker_.deadlines().add(broker_.now().monotonic + stall_look, [this] { look(); });
}

void StalledProducers::look() {
  const Now now = broker_.now();
  const auto& shards = broker_.transactions().shards();
  bool has_ids = !shards.loading().empty();
  size_t stalled = 0;
  for (const auto& [partition, shard] : shards.active()) {
    has_ids |= !shard->transactions().empty();
    for (const auto& [id, known] : shard->transactions())
      if (stands_still_with_offsets(known, now.wall) && ++attempts_[{id, known.start_timestamp}] <= stall_attempts)
        ++stalled;
  }
  if (stalled > 0 && !suspects_.empty()) {
    spdlog::info(
        "{} transaction(s) with offsets stand still after the start: idle connections of librdkafka are closed to wake "
        "them",
        stalled);
    for (const auto& [number, suspect] : std::map(suspects_))  // a close comes back to on_closed
      if (suspect.heard + stall_least <= now.monotonic) suspect.close();
  }
  over_ = !has_ids || now.monotonic >= *watches_until_;
  if (!over_) return look_later();
  suspects_.clear();
  attempts_.clear();
}

}  // namespace castellan::node
