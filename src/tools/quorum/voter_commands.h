// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan quorum add`, `remove`, `replace` and `transfer-leadership`. They block until the voters are as wanted.

#pragma once

#include "tools/admin_connection.h"
#include "tools/environment.h"

namespace castellan::cli {

std::vector<Command> voter_commands();
bool is_voter_command(std::string_view name);
// Prints each step. An error says what is left to do.
Result<void> run_voter_command(const Parsed& parsed, const AdminConnection& connection, Environment& environment);

}  // namespace castellan::cli
