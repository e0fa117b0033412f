// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the resolver and the kernel say about a host. Blocks on the resolver. Any thread.

#pragma once

#include <string>

#include "common/base/result.h"

namespace castellan::cli::doctor {

struct HostFacts {
  bool is_loopback = false;  // all of its addresses are
  bool is_local = false;     // one of its addresses belongs to this machine
};

// The error is the resolver's reason.
Result<HostFacts> look_up_host(const std::string& host);

// The errno of binding the address, or 0. An empty host is every interface. The socket never listens, so it does not
// disturb a node that starts at the same moment.
int bind_error(const std::string& host, uint16_t port);

}  // namespace castellan::cli::doctor
