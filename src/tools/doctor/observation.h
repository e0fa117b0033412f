// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Collects the facts for metadata/diagnosis through a cluster's brokers. All requests are standard, so this works with
// Apache Kafka too. It blocks. Thread: any one.

#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "client/admin/admin.h"
#include "metadata/diagnosis/cluster.h"

namespace castellan::cli::doctor {

struct Observation {
  diagnosis::Cluster cluster;
  std::vector<std::pair<std::string, Error>> gaps;  // what could not be read, and why
  // The tiered replicas that cannot upload, by their broker and its reason.
  std::map<std::pair<NodeId, std::string>, std::vector<std::string>> blocked_uploads;
  // The mean time of a sync in each log directory that is too slow, by its broker and its path.
  std::map<std::pair<NodeId, std::string>, std::string> slow_syncs;
};

// `unreachable` has the brokers that did not respond to an earlier request. They are not asked again.
// It fails if the topics cannot be listed.
Result<Observation> observe_cluster(client::admin::Admin& admin, const std::map<int32_t, std::string>& unreachable);

}  // namespace castellan::cli::doctor
