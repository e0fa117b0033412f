// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The commands of `castellan balance` (doc/reference/tools/balance.md). They block. An error with the code `refusal`
// says why the work is refused, unsafe or unfinished.

#pragma once

#include "tools/balance/survey.h"
#include "tools/environment.h"
#include "tools/json.h"

namespace castellan::cli::balancer {

// balance.cc
// Runs a command for a hook of the Helm chart (Session::is_for_chart). The arguments have no connection options.
Result<void> run_for_chart(Names arguments, client::ClusterOptions connection, Environment& environment);

// status.cc
Result<void> print_status(Session& session);
std::string summary_of(const balance::Model& model, const balance::Plan& plan);
// The plan as a list, or as the JSON that kafka-reassign-partitions.sh reads.
void print_plan(Session& session, const Survey& survey, const balance::Plan& plan);

// moving_commands.cc
Result<void> rebalance(Session& session);
Result<void> drain(Session& session);
Result<void> decommission(Session& session);
Result<void> set_replication_factor(Session& session);
Result<void> undrain(Session& session);
Result<void> cancel(Session& session);

// directory_drain.cc
Result<void> drain_directory(Session& session, int32_t broker, const std::string& given_path);

// can_stop.cc
Result<void> can_stop(Session& session);

}  // namespace castellan::cli::balancer
