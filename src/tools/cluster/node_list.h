// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan cluster nodes`: each node's roles, state, program and release. It blocks, and asks each node.

#pragma once

#include "tools/admin_connection.h"
#include "tools/environment.h"

namespace castellan::cli {

// A node that cannot be asked is listed too, and standard error says why.
Result<void> print_nodes(const Parsed& parsed, const AdminConnection& connection, Environment& environment);

}  // namespace castellan::cli
