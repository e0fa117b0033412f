// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where a follower contacts its leader. A static voter has two addresses: the one in controller.quorum.voters, and the
// one that it advertises. Either can be wrong. The follower starts with the first, and alternates until one works.

#include "metadata/raft/core.h"

namespace castellan::raft {

std::optional<Endpoint> Core::leader_address() const {
  const auto* follower = std::get_if<Follower>(&role_);
  if (!follower) return std::nullopt;
  if (!voters_.last() && !follower->uses_advertised_address) {
    if (auto configured = address_of(follower->leader.id)) return configured;
  }
  const auto advertised = follower->leader.endpoints.find(config_.default_listener);
  return advertised == follower->leader.endpoints.end() ? std::nullopt : std::optional(advertised->second);
}

// The leader may have moved, or its voter entry may lack this replica's listener. The leader's own statement replaces a
// known address. That of another node only fills a missing one.
void Core::learn_leader_address(const Endpoints& named, bool by_itself) {
  auto* follower = std::get_if<Follower>(&role_);
  const auto address = named.find(config_.default_listener);
  if (!follower || address == named.end()) return;
  const auto [known, is_first] = follower->leader.endpoints.try_emplace(address->first, address->second);
  if (!is_first && (!by_itself || known->second == address->second)) return;
  known->second = address->second;
  connections_.forget(follower->leader.id);
}

// No request is in flight, so an address that was tried without success has failed.
void Core::alternate_leader_address() {
  auto& follower = std::get<Follower>(role_);
  if (follower.has_reached_leader || connections_.backing_off(follower.leader.id, now_.monotonic)) return;
  if (std::exchange(follower.has_tried_address, true))
    follower.uses_advertised_address = !follower.uses_advertised_address;
}

void Core::note_leader_reached(NodeId from) {
  auto& follower = std::get<Follower>(role_);
  unreached_leaders_ = 0;
  if (std::exchange(follower.has_reached_leader, true)) return;
  if (const auto asked = asked_.find(from); asked != asked_.end())
    follower.uses_advertised_address = asked->second != address_of(follower.leader.id);
}

}  // namespace castellan::raft
