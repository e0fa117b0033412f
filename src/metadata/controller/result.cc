// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/result.h"

namespace castellan::controller {

Result<void> encode_records(ControllerResult& result) {
  if (result.atomic && result.records.size() > records_per_request_max) {
    return fail(ErrorCode::POLICY_VIOLATION, "The request makes {} metadata records; one request may make {}. Ask for less at once.", result.records.size(),
                records_per_request_max);
  }
  result.encoded = image::EncodedRecords(result.records);
  size_t total = 0;
  for (size_t i = 0; i < result.records.size(); ++i) {
    const size_t size = result.encoded.value(i).size() + record_framing_max;
    total += size;
    if (size > batch_bytes_max) {
      return fail(ErrorCode::INVALID_REQUEST, "The request makes a {} of {} bytes; one batch of the metadata log takes {}", image::record_name(result.records[i]),
                  size, batch_bytes_max);
    }
  }
  if (!result.atomic || total <= batch_bytes_max) return {};
  return fail(ErrorCode::INVALID_REQUEST, "The request makes {} bytes of metadata records; one batch of the metadata log takes {}. Ask for less at once.", total,
              batch_bytes_max);
}

std::string default_message(ErrorCode code) {
  switch (code) {
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION: return "This server does not host this topic-partition.";
    case ErrorCode::UNKNOWN_TOPIC_ID: return "This server does not host this topic ID.";
    case ErrorCode::TOPIC_AUTHORIZATION_FAILED: return "Topic authorization failed.";
    case ErrorCode::GROUP_AUTHORIZATION_FAILED: return "Group authorization failed.";
    case ErrorCode::CLUSTER_AUTHORIZATION_FAILED: return "Cluster authorization failed.";
    case ErrorCode::TOPIC_DELETION_DISABLED: return "Topic deletion is disabled.";
    case ErrorCode::ELECTION_NOT_NEEDED: return "Leader election not needed for topic partition.";
    case ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE: return "The preferred leader was not available.";
    case ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE: return "Eligible topic partition leaders are not available.";
    case ErrorCode::NO_REASSIGNMENT_IN_PROGRESS: return "No partition reassignment is in progress.";
    case ErrorCode::POLICY_VIOLATION: return "Request parameters do not satisfy the configured policy.";
    case ErrorCode::SECURITY_DISABLED: return "Security features are disabled.";
    case ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED: return "Delegation Token feature is not enabled.";
    case ErrorCode::NOT_CONTROLLER: return "This is not the correct controller for this cluster.";
    case ErrorCode::REQUEST_TIMED_OUT: return "The request timed out.";
    case ErrorCode::UNSUPPORTED_VERSION: return "The version of API is not supported.";
    default: return std::string(error_name(code));
  }
}

}  // namespace castellan::controller
