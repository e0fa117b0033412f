// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/reassignments.h"

#include <algorithm>
#include <functional>
#include <set>

#include "common/base/default_copies.h"
#include "common/base/planted_fault.h"
#include "common/config/min_isr.h"
#include "metadata/controller/new_partitions.h"
#include "metadata/controller/replicas.h"
#include "metadata/controller/topic_policy.h"
#include "metadata/controller/unclean_recovery.h"
#include "metadata/controller/topics.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_response.h"
#include "protocol/wire/messages/list_partition_reassignments_request.h"
#include "protocol/wire/messages/list_partition_reassignments_response.h"

namespace castellan::controller {

namespace {

using Changed = Result<std::optional<MetadataRecord>>;

// Back to the replicas from before, as far as they are still there.
Changed cancel(const Context& context, const image::Topic& topic, const PartitionKey& key, const PartitionState& now) {
  if (now.removing.empty() && now.adding.empty()) return unexpected(error_of(ErrorCode::NO_REASSIGNMENT_IN_PROGRESS));
  PartitionTarget target(now);
  const auto was_added = [&](NodeId id) { return std::ranges::find(now.adding, id) != now.adding.end(); };
  std::erase_if(target.replicas, was_added);
  std::erase_if(target.isr, was_added);
  target.removing.clear();
  target.adding.clear();
  // Before a comparison of the logs, an added replica may have the only copy.
  if (target.isr.empty() || (has_no_complete_replica(now) && !now.adding.empty())) {
    if (target.replicas.empty()) return fail(ErrorCode::INVALID_REPLICA_ASSIGNMENT, "The reassignment cannot be cancelled, because the partition has only replicas that are being added");
    if (!unclean_election_enabled(context, topic.name)) {
      return fail(ErrorCode::INVALID_REPLICA_ASSIGNMENT,
                  "Unable to revert partition assignment for {}:{} because it would require an unclean leader election.", topic.name, key.partition);
    }
    if (target.isr.empty()) target.isr = {target.replicas.front()};
  }
  return change_or_recover_partition(context, topic, key, now, target, rules_for(context, topic, now));
}

Result<void> check_same_factor(const PartitionState& now, size_t wanted) {
  std::set<NodeId> target(now.replicas.begin(), now.replicas.end());
  target.insert(now.adding.begin(), now.adding.end());
  for (NodeId id : now.removing) target.erase(id);
  const size_t current = now.removing.empty() && now.adding.empty() ? now.replicas.size() : target.size();
  if (current == wanted) return {};
  return fail(ErrorCode::INVALID_REPLICATION_FACTOR, "The replication factor is changed from {} to {}", current, wanted);
}

// A new target turns the unfinished copies of the previous one into old replicas, which count towards the minimum ISR.
// If that would stop acks=all, the new reassignment starts without them: it adds those that it wants, and drops the others.
PartitionState start_of_reassignment(const Context& context, const image::Topic& topic, const PartitionState& now, const NodeIds& wanted) {
  if (now.adding.empty() || now.leader == no_node || now.recovery != image::LeaderRecoveryState::RECOVERED) return now;
  NodeIds previous = now.replicas;
  std::erase_if(previous, [&](NodeId id) { return image::contains(now.removing, id); });
  if (std::ranges::is_permutation(previous, wanted)) return now;
  PartitionState start = now;
  std::erase_if(start.replicas,
                [&](NodeId id) { return image::contains(now.adding, id) && !image::contains(now.isr, id) && !image::contains(now.elr, id); });
  const image::Configs& configs = context.image.configs;
  const auto chosen = config::chosen_min_isr(configs.of_topic(topic.name), configs.of_cluster());
  const int64_t with_them = min_isr_for(chosen, now.replicas.size());
  if (with_them > min_isr_for(chosen, start.replicas.size())) return start;
  return std::ssize(start.replicas) < std::max(with_them, effective_integer(context, topic.name, "min.insync.replicas")) ? start : now;
}

Changed reassign(const Context& context, const image::Topic& topic, const PartitionKey& key, const PartitionState& now, const std::vector<int32_t>& replicas,
                 bool allow_factor_change) {
  TRY_VOID(validate_assignment(context, replicas, std::nullopt));
  if (!allow_factor_change) TRY_VOID(check_same_factor(now, replicas.size()));
  else TRY_VOID(topic_policy(context).check_replication_factor(topic.name, std::ssize(now.replicas) - std::ssize(now.removing), std::ssize(replicas)));
  Reassignment plan = reassignment_to(start_of_reassignment(context, topic, now, node_ids(replicas)), node_ids(replicas));
  PartitionTarget target(now);
  target.replicas = std::move(plan.replicas);
  // A repeated request keeps the lists of the reassignment under way, as far as they agree with what is wanted now: a replica that
  // is both added and removed would never be in sync without being taken out again, and the reassignment never be done.
  const auto wanted = [&](NodeId id) { return std::ranges::find(replicas, id.value) != replicas.end(); };
  if (!plan.removing.empty()) target.removing = std::move(plan.removing);
  else std::erase_if(target.removing, wanted);
  if (!plan.adding.empty()) target.adding = std::move(plan.adding);
  else std::erase_if(target.adding, std::not_fn(wanted));
  if (planted(Fault::added_replica_in_sync)) {
    std::ranges::copy_if(target.adding, std::back_inserter(target.isr), [&](NodeId id) { return std::ranges::find(now.isr, id) == now.isr.end(); });
  }
  return change_partition(key, now, std::move(target), rules_for(context, topic, now));
}

}  // namespace

Changed change_assignment(const Context& context, const PartitionKey& key, const std::vector<int32_t>& replicas) {
  const image::Topic& topic = *context.image.topics.topic(key.topic);
  return reassign(context, topic, key, topic.partition(key.partition)->state(), replicas, false);
}

ControllerResult alter_partition_reassignments(const Context& context, const wire::AlterPartitionReassignmentsRequest& request) {
  ControllerResult result{.atomic = true};
  wire::AlterPartitionReassignmentsResponse response;
  response.error_message.reset();
  response.allow_replication_factor_change = request.allow_replication_factor_change;
  for (const auto& asked : request.topics) {
    auto& out = response.responses.emplace_back();
    out.name = asked.name;
    const image::Topic* topic = context.image.topics.by_name(asked.name);
    for (const auto& wanted : asked.partitions) {
      const auto change = [&]() -> Changed {
        if (topic == nullptr) return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "Unable to find a topic named {}.", asked.name);
        const image::Partition* partition = topic->partition(wanted.partition_index);
        if (partition == nullptr) return fail(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "Unable to find partition {}:{}.", asked.name, wanted.partition_index);
        const PartitionKey key{topic->id, wanted.partition_index};
        const PartitionState now = partition->state();
        return wanted.replicas ? reassign(context, *topic, key, now, *wanted.replicas, request.allow_replication_factor_change) : cancel(context, *topic, key, now);
      };
      const Changed record = change();
      auto& partition_out = out.partitions.emplace_back();
      partition_out.partition_index = wanted.partition_index;
      partition_out.error_message.reset();
      if (!record) {
        partition_out.error_code = number(record.error().code);
        partition_out.error_message = record.error().message;
      } else if (*record) {
        result.records.push_back(**record);
      }
    }
  }
  result.reply = Reply::of(std::move(response));
  return result;
}

ControllerResult list_partition_reassignments(const Context& context, const wire::ListPartitionReassignmentsRequest& request) {
  wire::ListPartitionReassignmentsResponse response;
  response.error_message.reset();
  const auto plain = [](std::span<const NodeId> nodes) {
    std::vector<int32_t> ids;
    for (NodeId node : nodes) ids.push_back(node.value);
    return ids;
  };
  const auto list = [&](const image::Topic& topic, const std::vector<int32_t>& indexes) {
    wire::ListPartitionReassignmentsResponse::OngoingTopicReassignment out;
    out.name = topic.name;
    for (int32_t index : indexes) {
      const image::Partition* partition = topic.partition(index);
      if (partition == nullptr || !partition->is_reassigning()) continue;
      auto& ongoing = out.partitions.emplace_back();
      ongoing.partition_index = index;
      ongoing.replicas = plain(partition->replicas());
      ongoing.adding_replicas = plain(partition->adding());
      ongoing.removing_replicas = plain(partition->removing());
    }
    if (!out.partitions.empty()) response.topics.push_back(std::move(out));
  };
  if (request.topics) {
    for (const auto& asked : *request.topics) {
      if (const image::Topic* topic = context.image.topics.by_name(asked.name)) list(*topic, asked.partition_indexes);
    }
  } else {
    std::map<TopicId, std::vector<int32_t>> all;
    for (const image::PartitionKey& key : context.image.topics.reassigning) all[key.topic].push_back(key.partition);
    for (const auto& [id, indexes] : all) list(*context.image.topics.topic(id), indexes);
  }
  return {.reply = Reply::of(std::move(response))};
}

}  // namespace castellan::controller
