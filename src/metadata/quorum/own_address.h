// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether a configured controller address names this node. No name is resolved. Pure.

#pragma once

#include <algorithm>
#include <span>

#include "metadata/raft/types.h"

namespace castellan::quorum {

inline bool is_local(const raft::Endpoint& address) {
  return address.host == "localhost" || address.host == "127.0.0.1" || address.host == "::1";
}

// Returns whether the address is one of `own`, or has such a port on the loopback interface.
inline bool is_own_address(const raft::Endpoint& address, std::span<const raft::Endpoint> own) {
  return std::ranges::any_of(own, [&](const raft::Endpoint& one) {
    return address == one || (is_local(address) && address.port == one.port);
  });
}

}  // namespace castellan::quorum
