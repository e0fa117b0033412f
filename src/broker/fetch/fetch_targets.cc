// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// From what a Fetch request or its session asks for to the partitions of this broker.

#include "broker/fetch/fetch.h"
#include "broker/processor.h"
#include "broker/record_rights.h"

namespace castellan::broker {

void add_targets(Processor& processor, const partition::FetchContext& context, std::vector<FetchTarget>& targets) {
  if (targets.empty()) targets.reserve(context.partitions.capacity());
  const image::Topic* known = nullptr;
  for (const partition::FetchPartition& asked : std::span(context.partitions).subspan(targets.size())) {
    FetchTarget& target = targets.emplace_back();
    target.topic_id = TopicId{asked.key.topic_id};
    target.index = asked.key.partition;
    target.offset = asked.fetch_offset;
    target.max_bytes = asked.max_bytes;
    target.leader_epoch = asked.current_leader_epoch;
    target.last_fetched_epoch = asked.last_fetched_epoch;
    target.log_start = asked.log_start_offset;
    if (context.uses_topic_ids && (!known || known->id != target.topic_id))
      known = processor.image().topics.topic(target.topic_id);
    if (!context.uses_topic_ids) target.topic = asked.key.topic;
    else if (known) target.topic = known->name;
    else if (context.kind == partition::FetchContext::Kind::INCREMENTAL)  // The session keeps the name that it knew.
      target.topic = processor.partitions().name_of_deleted(target.topic_id);
    locate(processor, {&target, 1});
  }
}

void locate(Processor& processor, std::span<FetchTarget> targets) {
  for (auto& target : targets) {
    target.partition = target.topic_id.value.is_zero() ? store::SharedPartition()
                                                       : processor.partitions().hosted({target.topic_id, target.index});
    if (target.partition) continue;
    // Another topic may have that name now.
    const auto found = processor.partitions().find(target.topic, target.index);
    target.partition = found.partition;
    target.why_none = found.error;
  }
}

void check_rights(const security::Rights& rights, const FetchLimits& limits, std::span<FetchTarget> targets) {
  const bool as_follower = limits.replica_id >= 0;
  const FetchTarget* last = nullptr;
  for (FetchTarget& target : targets) {
    if (last && (as_follower || last->topic == target.topic)) target.denied = last->denied;
    else if (as_follower) target.denied = !rights.allow(AclOperation::CLUSTER_ACTION);
    else target.denied = !has_unknown_id(target, limits) && !allows_records(rights, AclOperation::READ, target.topic);
    last = &target;
  }
}

}  // namespace castellan::broker
