// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the clients of the whole cluster have in common: their way to the brokers, and the phase of the run. They read
// leaders and coordinators from the committed metadata, so a broker may know less than they do. One thread.

#pragma once

#include "coordinator/runtime/partitioner.h"
#include "protocol/wire/codec.h"
#include "replica/manager/topic_names.h"
#include "sim/cluster/environment.h"
#include "sim/replicas/workload.h"

namespace castellan::sim::cluster {

// Requests on one connection are handled in the order of their arrival. One without a response ends the connection.
struct ClientConnection {
  std::string client;
  int number = 0;
};

struct Clients {
  Environment& environment;
  const MetadataSource& metadata;
  Prng random;
  MonotonicTime idle_until;  // no client sends before
  bool calm = false;         // clients make no more trouble of their own
  bool recovered = false;    // every broker has had the current metadata since the calm began
  bool finishing = false;    // nothing new is begun

  // 0, where nobody responds, if there is none.
  int leader_of(std::string_view topic, int32_t index) const {
    const image::Partition* partition = metadata.image()->topics.partition(topic, index);
    return partition ? std::max(partition->leader().value, 0) : 0;
  }
  int coordinator_of(std::string_view group) const {
    const auto partitions = metadata.image()->topics.by_name(store::offsets_topic)->partitions.size();
    return leader_of(store::offsets_topic, runtime::partition_of(group, static_cast<int32_t>(partitions)));
  }
  Uuid id_of(std::string_view topic) const { return metadata.image()->topics.by_name(topic)->id.value; }
  void count(Feature feature, uint64_t times = 1) const { environment.coverage.count(feature, times); }

  void after(int64_t min_ms, int64_t max_ms, std::function<void()> work) {
    const Duration delay = std::chrono::microseconds(random.between(min_ms * 1000, max_ms * 1000));
    environment.schedule.after(std::max<Duration>(idle_until - environment.schedule.now(), {}) + delay,
                               std::move(work));
  }

  // As `after`, but the delay ends at a multiple of 400 ms: clients that use it act within the same few milliseconds.
  void together_after(int64_t max_ms, std::function<void()> work) {
    constexpr int64_t period_ms = 400;
    const int64_t now_ms = environment.schedule.now().nanoseconds / 1'000'000;
    const int64_t delay_ms = ((now_ms + random.between(0, max_ms)) / period_ms + 1) * period_ms - now_ms;
    after(delay_ms, delay_ms + 1, std::move(work));
  }

  // `done` gets null if there is no response.
  template <class Response, class Request>
  void send(ClientConnection& connection, int broker, const Request& request, int16_t version,
            std::function<void(const Response*)> done, Duration timeout = std::chrono::milliseconds(1500)) {
    send_encoded(connection, broker, Request::info().key, version, wire::encode_to_bytes(request, version).value(),
                 timeout, [version, done = std::move(done)](const Result<Bytes>& body) {
                   if (!body) return done(nullptr);
                   const auto response = wire::decode_exactly<Response>(version, *body).value();
                   done(&response);
                 });
  }

  void send_encoded(ClientConnection& connection, int broker, int16_t key, int16_t version, Bytes body,
                    Duration timeout, Network::Callback done) const {
    const std::string client_id = fmt::format("{}-{}", connection.client, connection.number);
    environment.network.request(
        -1, broker, {.api_key = key, .api_version = version, .body = std::move(body), .client_id = client_id}, timeout,
        nullptr, [&connection, number = connection.number, done = std::move(done)](const Result<Bytes>& response) {
          if (!response && connection.number == number) ++connection.number;
          done(response);
        });
  }
};

// NETWORK_EXCEPTION if there is no response.
template <class Response>
ErrorCode error_of(const Response* response) {
  return response ? static_cast<ErrorCode>(response->error_code) : ErrorCode::NETWORK_EXCEPTION;
}

}  // namespace castellan::sim::cluster
