// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// From what a Fetch request or its session asks for to the partitions of this broker.

#include "broker/fetch/fetch.h"
#include "broker/processor.h"
#include "broker/record_rights.h"

namespace castellan::broker {

FetchTarget target_of(Processor& processor, const partition::FetchContext& context,
                      const partition::FetchPartition& asked) {
  FetchTarget target{.topic_id = TopicId{asked.key.topic_id},
                     .index = asked.key.partition,
                     .offset = asked.fetch_offset,
                     .max_bytes = asked.max_bytes,
                     .leader_epoch = asked.current_leader_epoch,
                     .last_fetched_epoch = asked.last_fetched_epoch,
                     .log_start = asked.log_start_offset};
  if (!context.uses_topic_ids) {
    target.topic = asked.key.topic;
  } else if (const auto* known = processor.image().topics.topic(target.topic_id)) {
    target.topic = known->name;
  } else if (context.kind == partition::FetchContext::Kind::INCREMENTAL) {
    target.topic = processor.partitions().name_of_deleted(target.topic_id);  // the session keeps the name that it knew
  }
  locate(processor, {&target, 1});
  return target;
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
