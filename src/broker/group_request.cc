// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/group_request.h"

#include "broker/state_limit.h"

namespace castellan::broker {

namespace {

template <class Body, class... Bodies>
constexpr bool is_one_of = (std::is_same_v<Body, Bodies> || ...);

template <class Body>
constexpr bool may_create_group =
    is_one_of<Body, wire::JoinGroupRequest, wire::OffsetCommitRequest, wire::TxnOffsetCommitRequest,
              wire::ConsumerGroupHeartbeatRequest, wire::ShareGroupHeartbeatRequest, wire::StreamsGroupHeartbeatRequest,
              wire::AlterShareGroupOffsetsRequest>;

// Returns null without an active shard. The coordinator then has an error of its own.
const group::State* state_for(const group::Coordinator& coordinator, const std::string& id) {
  const auto shard = coordinator.active_shards().find(coordinator.partition_for(id));
  return shard == coordinator.active_shards().end() ? nullptr : &shard->second->state();
}

template <class Body>
bool adds_offsets(const group::State& state, const Body& body) {
  for (const auto& topic : body.topics) {
    for (const auto& partition : topic.partitions) {
      const auto* stored = state.offsets().find({body.group_id, topic.name, partition.partition_index});
      // Metadata such as a time varies a little in its size.
      constexpr size_t slack = 64;
      const size_t size = partition.committed_metadata ? partition.committed_metadata->size() : 0;
      if (stored == nullptr || size > std::max(stored->metadata.size(), slack)) return true;
    }
  }
  return false;
}

// Returns what the request would add to an existing group, or nothing.
template <class Body>
std::string_view growth_of(const group::State& state, const Body& body) {
  if constexpr (is_one_of<Body, wire::OffsetCommitRequest, wire::TxnOffsetCommitRequest>)
    return adds_offsets(state, body) ? "offsets" : "";
  else if constexpr (requires { body.member_epoch; }) return body.member_epoch == 0 ? "members" : "";
  else if constexpr (requires { body.member_id; }) return body.member_id.empty() ? "members" : "";
  else return {};
}

}  // namespace

bool refuse_new_group(Broker& broker, Request& request, const group::ApiRequest& input) {
  const auto refuse = [&]<class Body>(const Body& body) {
    if constexpr (may_create_group<Body>) {
      const StateLimit* limit = broker.reached_state_limit();
      const group::State* state = limit ? state_for(broker.groups().coordinator(), body.group_id) : nullptr;
      if (state == nullptr) return false;
      const bool is_new = !state->find(body.group_id) && !state->offsets().all().contains(body.group_id);
      const std::string_view things = is_new ? "groups" : limit->is_far_exceeded() ? growth_of(*state, body) : "";
      if (things.empty()) return false;
      refuse_over_limit(request, &body, limit->refuse(request, things));
      return true;
    } else {
      return false;
    }
  };
  return std::visit(refuse, input.body);
}

}  // namespace castellan::broker
