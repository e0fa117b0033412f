// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The API versions that another node offers, and the choice of one for a request: Apache Kafka's NodeApiVersions.
// Every client that negotiates uses it. When to send ApiVersions is that client's decision.
//
// A value. Pure.

#pragma once

#include <map>
#include <optional>

#include "protocol/wire/tables.h"

namespace castellan::wire {

struct ApiVersionsResponse;

class NodeApiVersions {
 public:
  // Offers nothing.
  NodeApiVersions() = default;
  // Does not look at the error code.
  explicit NodeApiVersions(const ApiVersionsResponse& response);

  bool empty() const { return offered_.empty(); }
  bool has(int16_t api_key) const { return offered_.contains(api_key); }
  // Those of `own` that the node offers too. It may be empty.
  VersionRange intersect(int16_t api_key, VersionRange own) const;
  // The latest of them, if there is one.
  std::optional<int16_t> latest_usable_version(int16_t api_key, VersionRange own) const;

 private:
  std::map<int16_t, VersionRange> offered_;  // by API key
};

}  // namespace castellan::wire
