// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// An address to begin with, as Java's clients read it. Pure.

#pragma once

#include <optional>
#include <string_view>

#include "common/config/addresses.h"
#include "system/io/channel.h"

namespace castellan::client {

// "host:9092", "[::1]:9092", "PLAINTEXT://host:9092"; ":9092" is on this machine.
inline std::optional<io::Endpoint> parse_endpoint(std::string_view text) {
  const auto address = config::parse_host_port(text);
  if (!address) return std::nullopt;
  return io::Endpoint{address->host.empty() ? "localhost" : address->host, address->port};
}

}  // namespace castellan::client
