// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/metrics.h"

#include "common/metrics/table.h"

namespace castellan::store {
namespace {

constexpr double flush_bounds_ms[] = {0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10000};

}  // namespace

Metrics::Metrics(metrics::Registry& all)
    : registry(all),
      metadata_errors(registry.counter(metric::kafka_server_brokermetadatametrics_metadata_apply_error_count)),
      damage_found(registry.counter(metric::castellan_damage_found_total)),
      directory_failures(registry.counter(metric::castellan_log_directory_failures_total)),
      log_recoveries(registry.counter(metric::castellan_log_recoveries_total)),
      segments_repaired(registry.counter(metric::castellan_segments_repaired_total)),
      resignations(registry.counter(metric::castellan_replica_resignations_total)),
      scrubbed_bytes(registry.counter(metric::castellan_scrubbed_bytes_total)),
      flush_ms(registry.histogram(metric::kafka_log_logflushstats_logflushrateandtimems, flush_bounds_ms)),
      compactions(registry.counter(metric::castellan_log_compactions_total)),
      max_dirty_percent(registry.gauge(metric::kafka_log_logcleanermanager_max_dirty_percent)),
      clean_seconds(registry.gauge(metric::kafka_log_logcleaner_max_clean_time_secs)),
      recopy_percent(registry.gauge(metric::kafka_log_logcleaner_cleaner_recopy_percent)) {}

std::shared_ptr<TopicMetrics> Metrics::of_topic(TopicId topic) {
  if (topics_.size() > prune_at_size_) {
    std::erase_if(topics_, [](const auto& entry) { return entry.second.expired(); });
    prune_at_size_ = 2 * topics_.size();
  }
  auto& known = topics_[topic];
  auto counters = known.lock();
  if (!counters) known = counters = std::make_shared<TopicMetrics>();
  return counters;
}

}  // namespace castellan::store
