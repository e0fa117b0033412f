// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/runtime/messages.h"

namespace castellan::runtime {

ErrorCode response_error(ErrorCode append_error) {
  switch (append_error) {
    case ErrorCode::NETWORK_EXCEPTION: return ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::NOT_ENOUGH_REPLICAS:
    case ErrorCode::REQUEST_TIMED_OUT: return ErrorCode::COORDINATOR_NOT_AVAILABLE;
    case ErrorCode::NOT_LEADER_OR_FOLLOWER:
    case ErrorCode::KAFKA_STORAGE_ERROR: return ErrorCode::NOT_COORDINATOR;
    case ErrorCode::MESSAGE_TOO_LARGE:
    case ErrorCode::RECORD_LIST_TOO_LARGE:
    case ErrorCode::INVALID_FETCH_SIZE: return ErrorCode::UNKNOWN_SERVER_ERROR;
    default: return append_error;
  }
}

}  // namespace castellan::runtime
