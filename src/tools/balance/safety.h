// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The checks of the cluster's real state that stand behind "safe", "empty" and "stop it now". Each returns its
// objections as lines, and none if the statement is proven. They change nothing. They block. Errors are the cluster's.

#pragma once

#include "tools/balance/survey.h"

namespace castellan::cli::balancer {

// Without --brokers, each partition accepts acks=all and the quorum has its majority.
Result<Names> objections_to_stop(Session& session, const Survey& survey);
// None of --brokers is a voter, so they may leave for good.
Result<Names> objections_to_removal(Session& session);
// The metadata gives --brokers no replica, and hides no topic.
Names objections_to_empty_brokers(const Session& session, const Survey& survey);
// The survey has found none of these replicas missing.
using NewReplicas = std::set<std::pair<Partition, int32_t>>;
Names objections_to_new_replicas(const Survey& survey, const NewReplicas& added);
// Those of --brokers are no objection, because they stay on the disk when their broker stops.
void warn_of_stray_folders(Session& session, const Survey& survey);
// The log directory has no records of any partition. `path` is spelled as the broker does.
Result<Names> objections_to_empty_directory(Session& session, int32_t broker, const std::string& path);
// The log directory does not hold a controller's metadata log. A broker's copy of that log only gets a note.
Result<Names> objections_for_metadata_log(Session& session, int32_t broker, const std::string& path);

}  // namespace castellan::cli::balancer
