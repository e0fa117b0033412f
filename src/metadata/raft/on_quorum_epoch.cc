// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// BeginQuorumEpoch, by which a new leader makes itself known, and EndQuorumEpoch, by which one that resigns names who should
// follow it.

#include <algorithm>

#include "metadata/raft/core.h"

namespace castellan::raft {

// Long enough for the one before to be elected.
constexpr auto successor_step = std::chrono::milliseconds(20);

void Core::on_begin_quorum_epoch(uint64_t token, const std::string& listener, const BeginQuorumEpochRequest& request) {
  BeginQuorumEpochResponse response;
  if (const ErrorCode error = head_error(request.head); error != ErrorCode::NONE) {
    response.head.error_top = error;
    return reply(token, response);
  }
  ErrorCode error = ErrorCode::NONE;
  if (request.epoch == epoch_) note_leader_is_back(request.leader);
  if (request.epoch < epoch_) {
    error = ErrorCode::FENCED_LEADER_EPOCH;
  } else if (request.leader.value < 0 || !can_be(request.epoch) || !follow_message(request.epoch, request.leader, request.leader_endpoints)) {
    error = ErrorCode::INVALID_REQUEST;  // also: names another leader than is known in this epoch
  } else if (!is_own_voter_key(request.voter)) {
    error = ErrorCode::INVALID_VOTER_KEY;
  }
  // It speaks, so it is not silent: it may count on this replica, which asked others while it could not be reached.
  if (const auto* follower = std::get_if<Follower>(&role_); follower && request.epoch == epoch_ && follower->leader.id == request.leader) {
    learn_leader_address(request.leader_endpoints, true);
    if (const auto address = leader_address()) silent_until_.erase(*address);
  }
  response.head = response_head(listener, error);
  reply(token, response);
}

void Core::on_end_quorum_epoch(uint64_t token, const std::string& listener, const EndQuorumEpochRequest& request) {
  EndQuorumEpochResponse response;
  if (const ErrorCode error = head_error(request.head); error != ErrorCode::NONE) {
    response.head.error_top = error;
    return reply(token, response);
  }
  ErrorCode error = ErrorCode::NONE;
  if (request.epoch < epoch_) {
    error = ErrorCode::FENCED_LEADER_EPOCH;
  } else if (request.leader.value < 0 || !can_be(request.epoch) || !follow_message(request.epoch, request.leader, request.leader_endpoints)) {
    error = ErrorCode::INVALID_REQUEST;
  } else if (auto* follower = std::get_if<Follower>(&role_); follower && follower->leader.id == request.leader) {
    // The first in the list stands at once, the others after it, those not named last (KIP-595). KIP-595 lets them wait for hundreds of
    // milliseconds; but the first may have stopped too, or be behind, and who stands too early harms nobody: it asks for pre-votes.
    const auto& candidates = request.preferred_candidates;
    const auto own = std::ranges::find_if(candidates, [&](const ReplicaKey& key) {
      return key.id == config_.id && (!key.has_directory() || key.directory == config_.directory);
    });
    const Duration wait = std::min<Duration>(config_.election_backoff_max, successor_step * (own - candidates.begin() + (candidates.empty() ? 1 : 0)));
    follower->fetch_deadline = now_.monotonic + wait;
    follower->has_fetched = false;  // so that whoever stands first gets this one's pre-vote
    note_lost_leader(request.leader);
    ended_epoch_ = epoch_;
  }
  response.head = response_head(listener, error);
  reply(token, response);
}

void Core::on_end_quorum_epoch_response(NodeId from, const EndQuorumEpochResponse&) {
  auto* resigned = std::get_if<Resigned>(&role_);
  if (!resigned) return;
  resigned->unacknowledged.erase(from);
  // Who was removed has nothing to wait for once all know: it looks for the next leader, of which nobody else tells it.
  if (resigned->unacknowledged.empty() && !is_voter()) resigned->election_deadline = now_.monotonic;
}

}  // namespace castellan::raft
