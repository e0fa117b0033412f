// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/controller_metrics.h"

#include <algorithm>

#include "common/metrics/table.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"

namespace castellan::quorum {
namespace {

constexpr double queue_bounds_ms[] = {0.1, 0.5, 1, 5, 10, 50, 100, 500, 1000, 5000};

double milliseconds(Duration time) { return std::chrono::duration<double, std::milli>(time).count(); }

}  // namespace

ControllerMetrics::ControllerMetrics(metrics::Registry& registry, Duration heartbeat_timeout)
    : heartbeat_timeout_(heartbeat_timeout),
      unclean_elections_(registry.counter(metric::kafka_controller_controllerstats_uncleanleaderelections_total)),
      elections_from_elr_(
          registry.counter(metric::kafka_controller_controllerstats_electionfromeligibleleaderreplicas_total)),
      empty_elections_(registry.counter(metric::castellan_empty_replica_elections_total)),
      late_heartbeats_(registry.counter(metric::kafka_controller_kafkacontroller_timedoutbrokerheartbeatcount)),
      queue_time_(
          registry.histogram(metric::kafka_controller_controllereventmanager_eventqueuetimems, queue_bounds_ms)),
      processing_time_(registry.histogram(metric::kafka_controller_controllereventmanager_eventqueueprocessingtimems,
                                          queue_bounds_ms)),
      running_moves_(registry.gauge(metric::castellan_balance_running_moves)),
      waiting_moves_(registry.gauge(metric::castellan_balance_waiting_moves)),
      remaining_bytes_(registry.gauge(metric::castellan_balance_remaining_bytes)),
      deviation_(registry.gauge(metric::castellan_balance_deviation_ratio)),
      stuck_partitions_(registry.gauge(metric::castellan_balance_stuck_partitions)) {}

void ControllerMetrics::show(const controller::Balancer::Status& status) {
  running_moves_.set(static_cast<double>(status.running_moves));
  waiting_moves_.set(static_cast<double>(status.waiting_moves));
  remaining_bytes_.set(static_cast<double>(status.remaining_bytes));
  deviation_.set(status.deviation);
  stuck_partitions_.set(static_cast<double>(status.stuck_partitions));
}

void ControllerMetrics::count_election(const image::Image& before, const image::MetadataRecord& record) {
  const auto* change = std::get_if<wire::PartitionChangeRecord>(&record.message);
  if (change == nullptr || change->leader < 0) return;
  const image::Partition* partition = before.topics.partition({TopicId(change->topic_id), change->partition_id});
  if (partition == nullptr) return;
  using enum image::LeaderRecoveryState;
  const NodeId leader(change->leader);
  // A partition that is recovering already keeps that state, so the record does not name it.
  const bool is_recovering = change->leader_recovery_state >= 0
                                 ? change->leader_recovery_state == static_cast<int8_t>(RECOVERING)
                                 : partition->recovery() == RECOVERING && partition->leader() == no_node &&
                                       !image::contains(partition->isr(), leader);
  if (image::contains(partition->elr(), leader)) elections_from_elr_.add();
  else if (is_recovering) unclean_elections_.add();
}

void ControllerMetrics::decided(int16_t api_key, Duration waited, Duration took) {
  queue_time_.observe(milliseconds(waited));
  processing_time_.observe(milliseconds(took));
  if (api_key == wire::BrokerHeartbeatRequest::info().key && waited > heartbeat_timeout_) late_heartbeats_.add();
}

}  // namespace castellan::quorum
