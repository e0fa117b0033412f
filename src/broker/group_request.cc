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

// Without an active shard, the coordinator has an error of its own.
bool is_new_group(const group::Coordinator& coordinator, const std::string& id) {
  const auto shard = coordinator.active_shards().find(coordinator.partition_for(id));
  if (shard == coordinator.active_shards().end()) return false;
  const group::State& state = shard->second->state();
  return !state.find(id) && !state.offsets().all().contains(id);
}

}  // namespace

bool refuse_new_group(Broker& broker, Request& request, const group::ApiRequest& input) {
  const auto refuse = [&]<class Body>(const Body& body) {
    if constexpr (may_create_group<Body>) {
      const StateLimit* limit = broker.reached_state_limit();
      if (!limit || !is_new_group(broker.groups().coordinator(), body.group_id)) return false;
      refuse_over_limit(request, &body, limit->refuse(request, "groups"));
      return true;
    } else {
      return false;
    }
  };
  return std::visit(refuse, input.body);
}

}  // namespace castellan::broker
