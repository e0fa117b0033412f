// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/forwarding/request_timeout.h"

#include "protocol/wire/api_key.h"
#include "protocol/wire/messages/add_raft_voter_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/create_partitions_request.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/delete_topics_request.h"
#include "protocol/wire/messages/elect_leaders_request.h"
#include "protocol/wire/messages/list_partition_reassignments_request.h"
#include "protocol/wire/messages/update_features_request.h"

namespace castellan::node {

namespace {

template <class Request>
std::optional<Duration> timeout_field(const io::ControllerRequest& request) {
  const auto body = wire::decode_exactly<Request>(request.api_version, request.body, wire::DecodeMode::LENIENT);
  if (!body || body->timeout_ms <= 0) return std::nullopt;
  return std::max<Duration>(std::chrono::milliseconds(body->timeout_ms), request_timeout_min);
}

}  // namespace

std::optional<Duration> request_timeout(const io::ControllerRequest& request) {
  switch (static_cast<wire::ApiKey>(request.api_key)) {
    case wire::ApiKey::ADD_RAFT_VOTER: return timeout_field<wire::AddRaftVoterRequest>(request);
    case wire::ApiKey::ALTER_PARTITION_REASSIGNMENTS:
      return timeout_field<wire::AlterPartitionReassignmentsRequest>(request);
    case wire::ApiKey::CREATE_PARTITIONS: return timeout_field<wire::CreatePartitionsRequest>(request);
    case wire::ApiKey::CREATE_TOPICS: return timeout_field<wire::CreateTopicsRequest>(request);
    case wire::ApiKey::DELETE_TOPICS: return timeout_field<wire::DeleteTopicsRequest>(request);
    case wire::ApiKey::ELECT_LEADERS: return timeout_field<wire::ElectLeadersRequest>(request);
    case wire::ApiKey::LIST_PARTITION_REASSIGNMENTS:
      return timeout_field<wire::ListPartitionReassignmentsRequest>(request);
    case wire::ApiKey::UPDATE_FEATURES: return timeout_field<wire::UpdateFeaturesRequest>(request);
    default: return std::nullopt;
  }
}

}  // namespace castellan::node
