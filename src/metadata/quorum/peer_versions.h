// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// In which version of each API a peer is asked. Everybody is taken to know the newest versions, so a native quorum never asks; a peer that ends a
// connection instead of answering may be older, and is asked for its versions (ApiVersions) before the next request. What was learned holds for
// the connections that there are: behind a new one another program may run, such as the next release.
//
//   newest --no answer--> to ask --ApiVersions answered--> newest, or learned
//                           ^                                          |
//                           +--- a request fails, a new connection ----+
//
// By address, since bootstrap servers have no ids. Pure; one thread.

#pragma once

#include <map>
#include <optional>

#include "common/base/bytes.h"
#include "common/base/error_code.h"
#include "common/base/result.h"
#include "metadata/raft/types.h"
#include "protocol/wire/node_api_versions.h"

namespace castellan::quorum {

// Of the question itself: every peer since Apache Kafka 2.4 can answer it.
inline constexpr int16_t api_versions_version = 3;

class PeerVersions {
 public:
  bool must_ask(const raft::Endpoint& peer) const;
  // The highest version of `api_key`, at most `newest`, that the peer knows; nothing when it does not have the API.
  std::optional<int16_t> version(const raft::Endpoint& peer, int16_t api_key, int16_t newest) const;
  // The body of the answer to ApiVersions.
  Result<void> learn(const raft::Endpoint& peer, BytesView answer);
  void note_connection(const raft::Endpoint& peer);
  // A request was not answered.
  void note_failure(const raft::Endpoint& peer, ErrorCode error);

 private:
  struct Known {
    bool must_ask = false;
    std::optional<wire::NodeApiVersions> ranges;
  };
  std::map<raft::Endpoint, Known> peers_;
};

}  // namespace castellan::quorum
