// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether a configured controller address names this node. No name is resolved. Pure.

#pragma once

#include <algorithm>

#include "metadata/raft/types.h"

namespace castellan::quorum {

inline bool is_local(const raft::Endpoint& address) {
  return address.host == "localhost" || address.host == "127.0.0.1" || address.host == "::1";
}

// Returns whether the address is one of `advertised`, or has such a port on the loopback interface.
inline bool is_own_address(const raft::Endpoint& address, const raft::Endpoints& advertised) {
  return std::ranges::any_of(advertised, [&](const auto& listener) {
    return address == listener.second || (is_local(address) && address.port == listener.second.port);
  });
}

}  // namespace castellan::quorum
