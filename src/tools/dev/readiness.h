// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Creates the requested topics, and finds out whether clients can produce and join groups without a retry.
//
// The cluster is ready when every node lists all brokers and topics, every partition's leader responds and has
// min.insync.replicas, every group coordinator has loaded, and every node hands out producer ids.
//
// check() blocks for a few seconds at most. The cluster and the topics must outlive the object. Thread: any one.

#pragma once

#include <memory>
#include <span>
#include <vector>

#include "client/connection.h"
#include "tools/dev/local_cluster.h"

namespace castellan::wire {
struct MetadataResponse;
}

namespace castellan::cli::dev {

class Readiness {
 public:
  Readiness(const LocalCluster& cluster, std::span<const TopicRequest> topics);

  // One attempt. The error says what is missing.
  Result<void> check();
  // Whether no later attempt can succeed after this error of check().
  static bool is_permanent(const Error& error);

 private:
  template <class Response, class Request>
  Result<Response> ask(size_t node, const Request& request);

  Result<wire::MetadataResponse> read_metadata(size_t node);
  Result<void> create_topics(const wire::MetadataResponse& metadata);
  Result<void> check_partitions(size_t node, const wire::MetadataResponse& metadata);
  Result<void> check_coordinators(size_t node, const wire::MetadataResponse& metadata);
  Result<void> check_producer_ids(size_t node);

  const LocalCluster& cluster_;
  std::span<const TopicRequest> topics_;
  std::vector<std::unique_ptr<client::Connection>> connections_;
};

}  // namespace castellan::cli::dev
