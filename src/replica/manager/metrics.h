// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is counted about partitions on disk, under the names that doc/reference/metrics.md gives.

#pragma once

#include "common/metrics/registry.h"

namespace castellan::store {

struct Metrics {
  explicit Metrics(metrics::Registry& registry)
      : metadata_errors(registry.counter("kafka_server_brokermetadatametrics_metadata_apply_error_count",
                                         "What the metadata asks of this broker and could not be done: a log that "
                                         "could not be opened, a setting that cannot be read.")),
        damage_found(registry.counter(
            "castellan_damage_found_total",
            "Places in segment files whose bytes are not what was written; the log names file and position.")),
        directory_failures(
            registry.counter("castellan_log_directory_failures_total", "Log directories that went offline.")),
        log_recoveries(registry.counter("castellan_log_recoveries_total",
                                        "Logs that were opened again after a failed change, sync or open.")),
        segments_repaired(registry.counter("castellan_segments_repaired_total",
                                           "Segments whose damaged bytes were replaced from another replica.")),
        resignations(registry.counter("castellan_replica_resignations_total",
                                      "Times that a replica gave up its leadership and its place in the ISR.")),
        scrubbed_bytes(registry.counter("castellan_scrubbed_bytes_total", "Bytes that the scrub has checked.")) {}

  metrics::Counter& metadata_errors;
  metrics::Counter& damage_found;
  metrics::Counter& directory_failures;
  metrics::Counter& log_recoveries;
  metrics::Counter& segments_repaired;
  metrics::Counter& resignations;
  metrics::Counter& scrubbed_bytes;
};

}  // namespace castellan::store
