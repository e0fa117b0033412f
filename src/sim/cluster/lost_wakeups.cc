// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/lost_wakeups.h"

#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "replica/manager/partitions.h"

namespace castellan::sim::cluster {

void check_fetch_was_woken(Environment& environment, broker::Broker& broker, broker::Request& request, Duration waited,
                           BytesView response) {
  // With these a leader may have records that it cannot send.
  if (environment.plan.damages_records() || environment.plan.has(Disturbance::descriptor_limit)) return;
  if (waited < std::chrono::milliseconds(100)) return;
  const auto asked = wire::decode_exactly<wire::FetchRequest>(request.version(), request.body());
  if (!asked || asked->replica_state.replica_id < 0 || waited < std::chrono::milliseconds(asked->max_wait_ms)) return;
  const auto given = wire::decode_exactly<wire::FetchResponse>(request.version(), response);
  if (!given || given->error_code != 0) return;
  for (const auto& topic : given->responses) {
    for (const auto& data : topic.partitions) {
      if (data.error_code != 0 || data.records.size() > 0 || data.diverging_epoch.epoch >= 0) return;
    }
  }
  for (const auto& topic : asked->topics) {
    for (const auto& position : topic.partitions) {
      const auto* partition = broker.partitions().table().find({TopicId{topic.topic_id}, position.partition});
      if (!partition || partition->topic() != events_topic || partition->check_leader(-1) != ErrorCode::NONE) continue;
      if (partition->log()->log_end_offset() <= position.fetch_offset) continue;
      environment.report.violate("no lost wake-up",
                                 "broker {} waited for offset {} of {} in vain, which its leader has",
                                 asked->replica_state.replica_id, position.fetch_offset, partition->name());
    }
  }
}

}  // namespace castellan::sim::cluster
