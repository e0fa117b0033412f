// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the clients of a world with transactions have in common: their way to the brokers, and the ledger. One thread.

#pragma once

#include "coordinator/runtime/partitioner.h"
#include "protocol/wire/codec.h"
#include "sim/network.h"
#include "sim/replicas/workload.h"
#include "sim/transactions/ledger.h"

namespace castellan::sim {

struct ClientSide {
  static constexpr const char* topic = "t";

  Schedule& schedule;
  Network& network;
  const MetadataSource& controller;
  Prng random;
  Ledger ledger;
  bool unique_keys = false;  // compaction then removes no committed record
  bool finishing = false;
  int stragglers = 0;               // requests that nobody waits for, and that may still arrive
  double straggler_chance = 0.08;   // for each request
  double lost_response_chance = 0;  // for each stored batch of the old protocol; its producer then aborts

  int32_t partitions(std::string_view name = topic) const {
    return static_cast<int32_t>(controller.image()->topics.by_name(name)->partitions.size());
  }
  // 0, where nobody responds, when there is none.
  int leader_of(std::string_view name, int32_t index) const {
    return std::max(controller.image()->topics.partition(name, index)->leader().value, 0);
  }
  int coordinator_of(std::string_view name, std::string_view key) const {
    return leader_of(name, runtime::partition_of(key, partitions(name)));
  }
  // A transactional id, and the group whose offsets it commits.
  static std::string name_of(int owner) { return fmt::format("producer-{}", owner); }

  void after(int64_t min_ms, int64_t max_ms, std::function<void()> work) {
    schedule.after(std::chrono::microseconds(random.between(min_ms * 1000, max_ms * 1000)), std::move(work));
  }

  // `done` gets null when there is no response.
  template <class Response, class Request, class Done>
  void ask(int broker, const Request& request, int16_t version, Done done) {
    network.request(-1, broker,
                    {.api_key = Request::info().key,
                     .api_version = version,
                     .body = wire::encode_to_bytes(request, version).value()},
                    std::chrono::milliseconds(1500), nullptr,
                    [version, done = std::move(done)](const Result<Bytes>& bytes) {
                      if (!bytes) return done(nullptr);
                      const auto response = wire::decode_exactly<Response>(version, *bytes).value();
                      done(&response);
                    });
  }
};

}  // namespace castellan::sim
