// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Who may produce to a topic, fetch from it and list its offsets. Any reactor.

#pragma once

#include "metadata/authorizer/rights.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker {

// Brokers use __remote_log_metadata with the inter-broker principal, so ClusterAction suffices for that topic.
inline bool allows_records(const security::Rights& rights, security::AclOperation operation, std::string_view topic) {
  return (topic == store::remote_log_metadata_topic && rights.has(security::AclOperation::CLUSTER_ACTION)) ||
         rights.allow(operation, security::Resource::topic(topic));
}

}  // namespace castellan::broker
