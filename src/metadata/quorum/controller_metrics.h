// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a controller counts for those who watch it, under the names that Apache Kafka's metrics have behind the JMX
// exporter (doc/reference/metrics.md).
//
// Threads: the metadata loop's counts; the registry reads.

#pragma once

#include "common/base/time.h"
#include "common/metrics/registry.h"
#include "metadata/controller/balancer/balancer.h"
#include "metadata/image/image.h"
#include "metadata/image/metadata_record.h"

namespace castellan::quorum {

class ControllerMetrics {
 public:
  // `heartbeat_timeout`: a heartbeat that has waited for longer counts as late.
  ControllerMetrics(metrics::Registry& registry, Duration heartbeat_timeout);

  // A record is about to be applied to that image: elections that may have cost data, and those that the eligible
  // leader replicas saved.
  void count_election(const image::Image& before, const image::MetadataRecord& record);
  void count_empty_elections(size_t count) { empty_elections_.add(count); }
  // A request was decided: so long it waited for the loop, and so long it took.
  void decided(int16_t api_key, Duration waited, Duration took);
  void show(const controller::Balancer::Status& status);

 private:
  Duration heartbeat_timeout_;
  metrics::Counter& unclean_elections_;
  metrics::Counter& elections_from_elr_;
  metrics::Counter& empty_elections_;
  metrics::Counter& late_heartbeats_;
  metrics::Histogram& queue_time_;
  metrics::Histogram& processing_time_;
  metrics::Gauge& running_moves_;
  metrics::Gauge& waiting_moves_;
  metrics::Gauge& remaining_bytes_;
  metrics::Gauge& deviation_;
  metrics::Gauge& stuck_partitions_;
};

}  // namespace castellan::quorum
