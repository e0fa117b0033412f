// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What all answers of peers have in common: whose answer it is, whether it is still awaited, and what its epoch and leader
// say, before what it is about.

#include "common/base/planted_fault.h"
#include "metadata/raft/core.h"
#include "metadata/raft/identity_warnings.h"

namespace castellan::raft {

void Core::on_response(Response& response) {
  if (own_change_ && own_change_->request_id == response.request_id) {
    const NodeId leader = std::exchange(own_change_, std::nullopt)->leader;
    if (const auto* none = std::get_if<NoResponse>(&response.body); none && none->error == ErrorCode::UNSUPPORTED_VERSION) {
      std::get<Follower>(role_).update_voter_done = true;  // a leader too old for UpdateRaftVoter is not told again
    }
    if (const auto* answer = std::get_if<VoterChangeResponse>(&response.body)) on_voter_change_response(leader, *answer);
    if (const auto* described = std::get_if<DescribeQuorumResponse>(&response.body)) remove_predecessor_if_silent(*described);
    return;
  }
  const auto from = connections_.answered(response.request_id);
  if (!from) return;  // the role that asked is over, or it came too late

  if (const auto* none = std::get_if<NoResponse>(&response.body)) {
    if (none->error == ErrorCode::REQUEST_TIMED_OUT) note_silence(*from);
    // Asked in a version without pre-votes: an old voter cannot be asked, only voted against (KIP-996).
    if (none->error == ErrorCode::UNSUPPORTED_VERSION && std::holds_alternative<Prospective>(role_)) return become_candidate();
    if (voter_change_ && voter_change_->probe == response.request_id) return on_api_versions_response(*from, {.error = none->error, .kraft_version = {}});
    connections_.back_off(*from, now_.monotonic + retry_backoff());
    return;
  }
  note_answer(*from);
  struct Visitor {
    Core& core;
    NodeId from;
    void operator()(VoteResponse& in) {
      // A pre-vote moves nobody's epoch, so a voter in an earlier epoch may grant one. And who grants one follows nobody: the leader that it
      // names is the one that both have lost.
      const bool pre_vote = in.granted && std::holds_alternative<Prospective>(core.role_) && in.head.error_top == ErrorCode::NONE &&
                            in.head.error == ErrorCode::NONE;
      const bool names_the_same = in.head.epoch == core.epoch_ && core.leader() == in.head.leader && in.head.leader != from;
      const bool believed = (pre_vote && (in.head.epoch < core.epoch_ || names_the_same)) || (in.granted && planted(Fault::pre_vote_counted_as_vote));
      if (believed || core.on_response_head(from, in.head)) core.on_vote_response(from, in);
    }
    void operator()(BeginQuorumEpochResponse& in) { core.on_begin_quorum_epoch_response(from, in.head); }
    void operator()(EndQuorumEpochResponse& in) {
      if (core.on_response_head(from, in.head)) core.on_end_quorum_epoch_response(from, in);
    }
    void operator()(FetchResponse& in) {
      if (core.on_response_head(from, in.head)) core.on_fetch_response(from, in);
    }
    void operator()(FetchSnapshotResponse& in) {
      // Apache Kafka 4.4.0 gives such an error for a snapshot that it has deleted (KAFKA-21908). The next Fetch names the one to copy.
      auto* follower = std::get_if<Follower>(&core.role_);
      const ErrorCode error = in.head.error_top != ErrorCode::NONE ? in.head.error_top : in.head.error;
      if (follower && follower->download && (error == ErrorCode::UNKNOWN_SERVER_ERROR || error == ErrorCode::POSITION_OUT_OF_RANGE)) {
        core.warn(fmt::format("node {} responds with {} during the download of snapshot {}. This node asks for the newest snapshot again", from,
                              error_name(error), follower->download->id));
        core.actions_.push_back(DropSnapshotDownload{follower->download->id});
        follower->download.reset();
      }
      // A snapshot that is gone is the handler's business.
      const bool gone = in.head.error == ErrorCode::SNAPSHOT_NOT_FOUND;
      ResponseHead head = in.head;
      if (gone) head.error = ErrorCode::NONE;
      if (core.on_response_head(from, head)) core.on_fetch_snapshot_response(from, in);
    }
    void operator()(DescribeQuorumResponse&) {}
    void operator()(VoterChangeResponse&) {}  // answers what is sent beside
    void operator()(ApiVersionsResponse& in) { core.on_api_versions_response(from, in); }
    void operator()(NoResponse&) {}
  };
  std::visit(Visitor{*this, *from}, response.body);
}

// True when the message's own part is to be looked at.
bool Core::on_response_head(NodeId from, const ResponseHead& head) {
  const auto back_off = [&] { connections_.back_off(from, now_.monotonic + retry_backoff()); };
  if (head.error_top == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) {
    stop(fmt::format("node {} does not let this node take part in the quorum: CLUSTER_AUTHORIZATION_FAILED", from));
    return false;
  }
  if (head.error_top == ErrorCode::UNSUPPORTED_VERSION && std::holds_alternative<Prospective>(role_)) {
    become_candidate();
    return false;
  }
  if (head.error_top != ErrorCode::NONE) {
    back_off();
    return false;
  }
  if (head.epoch < epoch_ || !can_be(head.epoch) || head.error == ErrorCode::UNKNOWN_LEADER_EPOCH) {
    // It is behind, and may be so for long: one that resigned goes one epoch ahead, and a majority may not be there to follow.
    if (head.epoch.value >= 0 && head.epoch < epoch_) on_earlier_epoch(from, head);
    back_off();
    return false;
  }
  // It is back, found by its id or by its address.
  const bool leads = head.error == ErrorCode::NONE && head.leader.value >= 0 && (from == head.leader || from.value < 0);
  if (leads) note_leader_is_back(head.leader);
  // A former combined node can have led its own epoch, but no later one.
  const bool names_this_broker = head.leader.value >= 0 && head.leader == config_.id && !config_.can_become_voter;
  if (names_this_broker && (leads || head.epoch > epoch_)) warn(shared_id_warning(config_.id));

  Endpoints endpoints;
  if (head.leader_endpoint && head.leader_endpoint->id == head.leader) endpoints.emplace(config_.default_listener, head.leader_endpoint->endpoint);
  const Epoch epoch_before = epoch_;
  const size_t role_before = role_.index();
  if (!follow_message(head.epoch, head.leader, endpoints)) {
    if (leads) on_second_leader(head);
    back_off();
    return false;
  }
  if (head.epoch == epoch_ && head.leader == leader()) learn_leader_address(endpoints, leads);
  // It resigned, or was started again, and will not lead in this epoch any more.
  if (head.error == ErrorCode::NOT_LEADER_OR_FOLLOWER && head.leader == from && head.epoch == epoch_) on_peer_lost(from);
  if (head.error == ErrorCode::FENCED_LEADER_EPOCH || head.error == ErrorCode::NOT_LEADER_OR_FOLLOWER) {
    // Learned something, or there is nothing to learn there now.
    if (epoch_ == epoch_before && role_.index() == role_before) back_off();
    return false;
  }
  if (epoch_ != epoch_before) return false;
  // An answer that showed the leader to a replica that asked around may be the leader's own, with records.
  if (role_.index() != role_before && head.error != ErrorCode::NONE) return false;
  if (head.error == ErrorCode::BROKER_NOT_AVAILABLE) {
    back_off();
    return false;
  }
  // INVALID_VOTER_KEY too: another disk is there now, and asking again at once would never end.
  if (head.error != ErrorCode::NONE) {
    back_off();
    return false;
  }
  return true;
}

}  // namespace castellan::raft
