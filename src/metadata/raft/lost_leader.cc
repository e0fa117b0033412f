// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A leader that is known to be gone is replaced at once. What counts: the connection by which this replica
// fetches from it ended and cannot be made again; its own word that it does not lead any more (it was started again, or has resigned);
// EndQuorumEpoch; and, when it is only silent, the fetch timeout. All voters see an end within microseconds, so they stand by rank; refused
// pre-votes are asked for again within milliseconds, since a voter that notices later may have less in its log and cannot win itself;
// candidacies that cannot win end at once, and who lost the leader grants pre-votes.
//
// A false alarm disturbs nobody: the others refuse the pre-vote, and the leader's own word brings it back. After a fetch timeout without
// success the usual timers hold again, so that a voter without a majority rests; and a leader that only this voter cannot reach, because its
// connections are refused, is taken for lost once in its epoch, until it has answered again.
// After several leaders in a row that this replica never reached, a refusal points to a wrong address, and only the fetch timeout counts.

#include <algorithm>

#include "common/base/address_text.h"
#include "metadata/raft/core.h"

namespace castellan::raft {
namespace {

constexpr auto rank_step = std::chrono::milliseconds(4);
constexpr auto jitter = std::chrono::microseconds(2000);
// Between two voters whose fetches of a silent leader run out together.
constexpr auto silence_step = std::chrono::milliseconds(30);
constexpr int unreached_leaders_max = 2;

}  // namespace

int64_t Core::rank_without(NodeId leader) const {
  int64_t rank = 0;
  for (const auto& [id, voter] : voters()) rank += id < config_.id && id != leader;
  return rank;
}

Duration Core::ranked_wait() {
  return rank_step * rank_without(lost_leader_ ? lost_leader_->second : no_node) + std::chrono::microseconds(random_.below(jitter.count()));
}

// Followers are answered together, so without a difference their fetches would run out together, and the votes would split.
Duration Core::fetch_timeout_behind(NodeId leader) const {
  const Duration difference = std::min<Duration>(silence_step * rank_without(leader), config_.fetch_timeout / 10);
  return config_.fetch_timeout + difference;
}

std::optional<NodeId> Core::living_leader() const {
  if (std::holds_alternative<Resigned>(role_)) return std::nullopt;
  if (const auto* follower = std::get_if<Follower>(&role_); follower && follower->leader_forgot_epoch) return std::nullopt;
  const bool by_name_only = !is_leader() && leader_endpoints().empty();
  if (by_name_only && (lost_leader_ || not_replaced_ == epoch_)) return std::nullopt;
  return leader();
}

bool Core::may_replace_leader() const {
  const auto* follower = std::get_if<Follower>(&role_);
  return follower && !lost_leader_ && (follower->has_fetched || not_replaced_ != epoch_);
}

void Core::note_lost_leader(NodeId leader) {
  lost_leader_ = {epoch_, leader};
  lost_leader_until_ = now_.monotonic + config_.fetch_timeout;
}

void Core::note_leader_is_back(NodeId leader) {
  // Who ended its epoch does not lead in it again: what comes yet was sent before, on another connection.
  if (lost_leader_ && lost_leader_->second == leader && ended_epoch_ != epoch_) lost_leader_.reset();
}

void Core::put_off_election(Duration wait) {
  auto* follower = std::get_if<Follower>(&role_);
  if (follower && !lost_leader_) follower->fetch_deadline = now_.monotonic + wait;
}

void Core::on_peer_lost(NodeId node) {
  auto* follower = std::get_if<Follower>(&role_);
  if (!follower || !may_replace_leader()) return;
  const NodeId leader = follower->leader.id;
  if (node != leader) {
    // It may have been asked by its address, as a bootstrap server.
    const auto asked = asked_.find(node);
    if (node.value >= 0 || asked == asked_.end() || asked->second != leader_address()) return;
  }
  if (!follower->has_reached_leader) {
    if (unreached_leaders_ == unreached_leaders_max) {
      const Endpoint address = leader_address().value_or(Endpoint{});
      return warn(fmt::format("leader {} is not at {}, and this node could not fetch from the leaders before it either. Check the {} address in "
                              "advertised.listeners on the controllers",
                              leader, address_text(address.host, address.port), config_.default_listener));
    }
    ++unreached_leaders_;
  }
  note_lost_leader(leader);
  follower->has_fetched = false;  // grants pre-votes from now on
  follower->fetch_deadline = std::min(follower->fetch_deadline, now_.monotonic + ranked_wait());
}

}  // namespace castellan::raft
