// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower's requests about its own entry in the voter set: new listeners, and auto-join (KIP-853).

#include <algorithm>

#include "common/base/planted_fault.h"
#include "metadata/raft/core.h"

namespace castellan::raft {

void Core::ask_about_own_entry(RequestBody body) {
  const NodeId leader = std::get<Follower>(role_).leader.id;
  const auto address = leader_address();
  if (!address || shutting_down_ || connections_.backing_off(leader, now_.monotonic)) return;
  own_change_ = OwnChange{.leader = leader, .deadline = now_.monotonic + config_.request_timeout};
  own_change_->request_id = send_beside(leader, *address, std::move(body));
}

// A follower tells the leader of its own listeners when the voter set has others.
void Core::maybe_change_own_voter_entry() {
  auto& role = std::get<Follower>(role_);
  if (own_change_ && now_.monotonic >= own_change_->deadline) own_change_.reset();
  if (own_change_ || now_.monotonic < role.update_voter_deadline) return;
  role.update_voter_deadline = now_.monotonic + 2 * config_.fetch_timeout;
  const Voter own{self(), config_.listeners, kraft_versions};
  if (is_voter()) {
    const bool differs = kraft_version() >= 1 ? *voters().find(config_.id) != own : !role.update_voter_done;
    if (differs && !planted(Fault::own_address_not_told))
      ask_about_own_entry(UpdateVoterRequest{own_head(), epoch_, own});
    return;
  }
  if (!config_.can_become_voter || !config_.auto_join || kraft_version() < 1) return;
  if (voters().find(config_.id)) ask_about_own_entry(DescribeQuorumRequest{});
  else ask_about_own_entry(AddVoterRequest{own_head(), own, false});
}

// Another directory id does not prove that the old disk is gone. Two running nodes would keep removing each other.
void Core::remove_predecessor_if_silent(const DescribeQuorumResponse& response) {
  const auto id_of = [](const ReplicaDescription& voter) { return voter.key.id; };
  const auto old = std::ranges::find(response.voters, config_.id, id_of);
  const auto leader = std::ranges::find(response.voters, response.head.leader, id_of);
  if (old == response.voters.end() || leader == response.voters.end() || old->key == self()) return;
  // The leader's own entry has the present time of its clock, which may have been set back.
  const int64_t timeout_ms = config_.fetch_timeout * 3 / 2 / std::chrono::milliseconds(1);
  const auto [earlier, later] = std::minmax(old->last_fetch_ms, leader->last_fetch_ms);
  if (earlier < 0 || later - earlier > timeout_ms) return ask_about_own_entry(RemoveVoterRequest{own_head(), old->key});
  warn(
      fmt::format("this node does not join the voters yet: another controller with node.id {} and directory id {} is "
                  "a voter, and still fetches. Stop that controller, or give this one another node.id",
                  config_.id, old->key.directory));
}

void Core::on_voter_change_response(NodeId from, const VoterChangeResponse& response) {
  if (response.head.epoch > epoch_ || response.head.leader.value >= 0) {
    ResponseHead head = response.head;
    head.error_top = ErrorCode::NONE;
    on_response_head(from, head);
  }
  auto* role = std::get_if<Follower>(&role_);
  if (!role || role->leader.id != from) return;
  const ErrorCode error = response.head.error_top;
  if (error == ErrorCode::NONE || error == ErrorCode::UNSUPPORTED_VERSION) {
    role->update_voter_done = true;
    put_off_election(config_.fetch_timeout);
  }
}

}  // namespace castellan::raft
