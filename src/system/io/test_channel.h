// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a Channel that keeps each request until the test responds to it.

#pragma once

#include <deque>

#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "system/io/channel.h"

namespace castellan::io {

class RecordingChannel final : public Channel {
 public:
  struct Sent {
    Endpoint to;
    int16_t api_key;
    int16_t version;
    Duration timeout;
    Callback done;
  };

  void send(const Endpoint& to, int16_t api_key, int16_t version, Bytes, Duration timeout, Callback done) override {
    in_flight.push_back({to, api_key, version, timeout, std::move(done)});
  }

  // Each of these completes the oldest request in flight.
  void complete(Result<Bytes> body) {
    const Callback done = std::move(in_flight.at(0).done);
    in_flight.pop_front();
    done(std::move(body));
  }
  template <class Response>
  void respond(const Response& response) {
    complete(wire::encode_to_bytes(response, in_flight.at(0).version));
  }
  void offer(int16_t api_key, wire::VersionRange versions) {
    wire::ApiVersionsResponse response;
    response.api_keys.push_back({.api_key = api_key, .min_version = versions.first, .max_version = versions.last});
    respond(response);
  }

  std::deque<Sent> in_flight;
};

}  // namespace castellan::io
