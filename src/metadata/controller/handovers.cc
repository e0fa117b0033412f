// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/handovers.h"

#include <algorithm>

#include "protocol/wire/handover.h"

namespace castellan::controller {

bool Handovers::may_commit(const Context& context, const MetadataRecords& records) {
  bool are_ready = true;
  for (const MetadataRecord& record : records) {
    const auto* change = std::get_if<wire::PartitionChangeRecord>(&record.message);
    if (change == nullptr || change->leader < 0) continue;
    const NodeId leader = context.image.topics.partition({TopicId{change->topic_id}, change->partition_id})->leader();
    if (leader.value != change->leader) are_ready &= is_ready(context, leader);
  }
  return are_ready;
}

bool Handovers::is_ready(const Context& context, NodeId leader) {
  const image::BrokerRegistration* broker = context.image.cluster.broker(leader);
  if (broker == nullptr || !context.is_active(*broker) || !broker->features.contains(image::castellan_broker_feature))
    return true;
  const MonotonicTime now = context.now.monotonic;
  Notice& notice = notices_.try_emplace(leader, Notice{.issued = now}).first->second;
  // A broker epoch is the offset of its registration. A new process does not follow the notices before it.
  const bool is_for_earlier_process = notice.offset && notice.offset->value < broker->epoch.value;
  if (is_for_earlier_process || now >= notice.issued + wire::handover_notice_lifetime) notice = {.issued = now};
  return notice.is_confirmed || now >= notice.issued + wire::max_handover_wait;
}

void Handovers::on_heartbeat(MonotonicTime now, NodeId broker, std::span<const wire::RawTaggedField> fields) {
  const auto found = notices_.find(broker);
  const auto confirmed = wire::decode_handover<int64_t>(fields);
  if (found == notices_.end() || !confirmed) return;
  Notice& notice = found->second;
  if (!notice.offset || notice.is_confirmed || now >= notice.issued + wire::max_handover_wait) return;
  notice.issued = now;
  notice.is_confirmed = *confirmed == notice.offset->value;
}

bool Handovers::has_due_notices() const {
  return std::ranges::any_of(notices_, [](const auto& entry) { return !entry.second.offset; });
}

ControllerResult Handovers::take_notices(const Context& context) {
  ControllerResult result;
  for (auto& [leader, notice] : notices_) {
    if (notice.offset) continue;
    notice = {.offset = context.next_offset + std::ssize(result.records), .issued = context.now.monotonic};
    add(result.records, wire::NoOpRecord{.unknown_tagged_fields = {wire::encode_handover(leader.value)}});
  }
  return result;
}

}  // namespace castellan::controller
