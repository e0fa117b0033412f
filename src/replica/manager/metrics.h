// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is counted about partitions on disk (doc/reference/metrics.md).

#pragma once

#include "common/base/ids.h"
#include "common/metrics/registry.h"
#include "replica/manager/topic_metrics.h"

namespace castellan::store {

struct Metrics {
  explicit Metrics(metrics::Registry& all);

  // For a new partition. A topic's counters live as long as one of its partitions does. Only on the broker's loop.
  std::shared_ptr<TopicMetrics> of_topic(TopicId topic);

  metrics::Registry& registry;  // for the series of each log directory
  metrics::Counter& metadata_errors;
  metrics::Counter& damage_found;
  metrics::Counter& directory_failures;
  metrics::Counter& log_recoveries;
  metrics::Counter& segments_repaired;
  metrics::Counter& resignations;
  metrics::Counter& scrubbed_bytes;
  metrics::Histogram& flush_ms;
  metrics::Counter& compactions;
  metrics::Gauge& max_dirty_percent;
  metrics::Gauge& clean_seconds;
  metrics::Gauge& recopy_percent;

 private:
  std::map<TopicId, std::weak_ptr<TopicMetrics>> topics_;
  size_t prune_at_size_ = 0;
};

}  // namespace castellan::store
