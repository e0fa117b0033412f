// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The tools that administer a running cluster, for the table in tools/tools.cc. Each is in a file of its name, here or
// in cli/groups.

#pragma once

#include <span>

#include "tools/arguments/parsed.h"
#include "tools/environment.h"

namespace castellan::cli::admin {

struct AdminTool;  // tools/admin/invocation.h

int run_tool(AdminTool (*make)(), Parsed& parsed, Environment& environment);
ToolSpec spec_of(AdminTool (*make)());

AdminTool topics_tool();
AdminTool configs_tool();
AdminTool acls_tool();
AdminTool leader_election_tool();
AdminTool reassign_partitions_tool();
AdminTool log_dirs_tool();
AdminTool broker_api_versions_tool();
AdminTool get_offsets_tool();
AdminTool delete_records_tool();
AdminTool client_metrics_tool();
AdminTool delegation_tokens_tool();
AdminTool groups_tool();
AdminTool consumer_groups_tool();
AdminTool share_groups_tool();
AdminTool streams_groups_tool();
AdminTool streams_application_reset_tool();

// It has subcommands.
int run_transactions(Parsed& parsed, Environment& environment);
ToolSpec transactions_spec();

}  // namespace castellan::cli::admin
