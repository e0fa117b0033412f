// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/new_partitions.h"

#include "common/base/default_copies.h"
#include "metadata/controller/heartbeats.h"
#include "metadata/controller/placement.h"
#include "metadata/controller/replicas.h"

namespace castellan::controller {

std::vector<NodeId> node_ids(std::span<const int32_t> ids) {
  std::vector<NodeId> nodes;
  for (int32_t id : ids) nodes.emplace_back(id);
  return nodes;
}

namespace {

bool is_leaving(const image::BrokerRegistration& broker) { return broker.in_controlled_shutdown && !broker.fenced; }

// Into a state that is used again and again: a topic may have thousands. False when none of the replicas is active.
bool fill_partition(const Context& context, std::span<const NodeId> replicas, PartitionState& state) {
  state.replicas.assign(replicas.begin(), replicas.end());
  state.directories.clear();
  state.isr.clear();
  for (NodeId replica : replicas) {
    state.directories.push_back(default_directory(context, replica));
    const image::BrokerRegistration* broker = context.image.cluster.broker(replica);
    if (broker != nullptr && context.is_active(*broker)) state.isr.push_back(replica);
  }
  if (state.isr.empty()) return false;
  state.leader = state.isr.front();
  return true;
}

}  // namespace

std::optional<PartitionState> new_partition(const Context& context, const std::vector<NodeId>& replicas) {
  PartitionState state;
  if (!fill_partition(context, replicas, state)) return std::nullopt;
  return state;
}

std::optional<int16_t> chosen_replication_factor(const Context& context) {
  constexpr config::IntegerKey key = "default.replication.factor";
  if (context.settings.server->given.contains(key)) return static_cast<int16_t>(context.settings.server->values.integer(key));
  std::optional<int32_t> highest;
  for (const auto& [id, broker] : context.image.cluster.brokers) highest = std::max(highest, context.heartbeats->file_settings(broker).replication_factor);
  return highest.transform([](int32_t factor) { return static_cast<int16_t>(factor); });
}

Result<void> place_partitions(const Context& context, int32_t partitions, std::optional<int16_t> chosen_factor, const PartitionSink& sink) {
  const size_t brokers = context.image.cluster.count_uncordoned();
  const int16_t replication_factor = chosen_factor.value_or(replication_factor_for(brokers));
  // A restart must neither lower the default factor of a topic, nor make its creation fail.
  size_t staying = 0;
  for (const auto& [id, broker] : context.image.cluster.brokers) staying += !is_leaving(broker) && !broker.all_directories_cordoned();
  const bool needs_leaving = !chosen_factor && std::cmp_less(staying, replication_factor);
  std::vector<UsableBroker> usable;
  for (const auto& [id, broker] : context.image.cluster.brokers) {
    // On its way out it would get replicas that it must give up again. Once it is gone it is a fenced broker like any other: in a
    // rolling restart topics with as many replicas as there are brokers can be made all the time.
    if ((is_leaving(broker) && !needs_leaving) || broker.all_directories_cordoned()) continue;
    usable.push_back({.id = id, .rack = broker.rack, .fenced = !context.is_active(broker)});
  }
  PartitionState state;
  bool all_active = true;
  auto placed = place_each(usable, partitions, replication_factor, context.random, [&](std::span<const NodeId> replicas) {
    all_active = all_active && fill_partition(context, replicas, state);
    if (all_active) sink(state);
  });
  if (placed && !all_active) placed = fail(ErrorCode::INVALID_REPLICATION_FACTOR, "All brokers are currently fenced or in controlled shutdown.");
  if (placed) return {};
  return fail(ErrorCode::INVALID_REPLICATION_FACTOR, "Unable to replicate the partition {} time(s): {}", replication_factor, placed.error().message);
}

Result<std::vector<PartitionState>> place_partitions(const Context& context, int32_t partitions, int16_t replication_factor) {
  std::vector<PartitionState> states;
  TRY_VOID(place_partitions(context, partitions, replication_factor, [&](const PartitionState& state) { states.push_back(state); }));
  return states;
}

}  // namespace castellan::controller
