// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower's requests about its own entry in the voter set: new listeners, and auto-join (KIP-853).

#include <algorithm>

#include "common/base/address_text.h"
#include "common/base/backoff.h"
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

bool Core::has_outdated_address() const {
  const auto own = config_.listeners.find(config_.default_listener);
  if (own == config_.listeners.end() || kraft_version() < 1 || planted(Fault::own_address_told_late)) return false;
  const auto differs = [&](const VoterSet& set) {
    return set.contains(self()) && set.endpoint(config_.id, config_.default_listener) != own->second;
  };
  const auto committed = voters_.at(published_ - 1);
  return is_voter() && (differs(voters()) || (committed && differs(committed->value)));
}

// A static voter always does: the leader needs its directory id and listeners for the upgrade of kraft.version.
bool Core::must_update_own_entry() const {
  if (!is_voter() || !config_.can_become_voter || planted(Fault::own_address_not_told)) return false;
  if (kraft_version() < 1) return !std::get<Follower>(role_).update_voter_done;
  const Voter& entry = *voters().find(config_.id);
  return entry.endpoints != config_.listeners || entry.kraft_version != kraft_versions;
}

// A voter sends new listeners at once: until the voter set has them, no candidate can ask it for a vote.
void Core::maybe_change_own_voter_entry() {
  auto& role = std::get<Follower>(role_);
  if (own_change_ && now_.monotonic >= own_change_->deadline) own_change_.reset();
  if (own_change_) return;
  const Duration period = 2 * config_.fetch_timeout;
  const bool is_urgent = role.has_fetched && !role.update_voter_done && now_.monotonic >= role.next_voter_update &&
                         !planted(Fault::own_address_told_late) && must_update_own_entry();
  if (!is_urgent && now_.monotonic < role.update_voter_deadline) return;
  role.update_voter_deadline = now_.monotonic + period;
  const Voter own{self(), config_.listeners, kraft_versions};
  if (is_voter()) {
    if (!must_update_own_entry()) return;
    if (role.has_fetched && role.voter_update_backoff == period && has_outdated_address()) {
      const Endpoint& address = config_.listeners.at(config_.default_listener);
      warn(
          fmt::format("leader {} has not put this node's address {} into the voter set, so this node is not ready. The "
                      "leader must be able to "
                      "connect to that address. Check the {} address in advertised.listeners",
                      role.leader.id, address_text(address.host, address.port), config_.default_listener));
    }
    role.voter_update_backoff = next_backoff(
        role.voter_update_backoff, std::max<Duration>(config_.retry_backoff, std::chrono::milliseconds(1)), period);
    role.next_voter_update = now_.monotonic + role.voter_update_backoff;
    return ask_about_own_entry(UpdateVoterRequest{own_head(), epoch_, own});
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
