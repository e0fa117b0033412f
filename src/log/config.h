// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a log is told about itself: the topic's configuration as far as files are concerned, Kafka's names and defaults.
// Whoever reads configurations fills it; sizes in bytes, times in milliseconds, -1 or INT64_MAX for "no limit" as in Kafka.

#pragma once

#include <algorithm>
#include <cstdint>

namespace castellan::log {

struct LogConfig {
  int32_t segment_bytes = 1 << 30;
  int64_t segment_ms = 604'800'000;
  int64_t segment_jitter_ms = 0;
  int32_t segment_index_bytes = 10 << 20;
  int32_t index_interval_bytes = 4096;
  int64_t flush_messages = INT64_MAX;
  int64_t flush_ms = INT64_MAX;
  bool cleanup_delete = true;
  bool cleanup_compact = false;
  int64_t retention_bytes = -1;
  int64_t retention_ms = 604'800'000;
  int64_t file_delete_delay_ms = 60'000;
  int64_t delete_retention_ms = 86'400'000;
  int64_t min_compaction_lag_ms = 0;
  int64_t max_compaction_lag_ms = INT64_MAX;
  double min_cleanable_dirty_ratio = 0.5;
  int32_t max_message_bytes = 1048588;             // a compacted segment's read buffer grows to this
  int64_t producer_id_expiration_ms = 86'400'000;  // the broker's producer.id.expiration.ms
  // The log is a broker's replica of a partition, not the metadata log. Its thread must not wait for the disk, and its owner repairs it:
  //  - A new epoch is written to its file with the next flush. A start of a broker gives each of its partitions a new one.
  //  - A truncation renames files, as retention does, and the owner removes them on another thread (Log::take_removals).
  //  - A failed sync leaves a mark in the folder, so that the next open writes the unsynced bytes again, also in another process.
  //  - Missing segments and offsets are reported.
  bool is_partition = false;
  // remote.storage.enable: the log may start below its first segment (log/local_tier.h).
  bool is_tiered = false;

  // A segment that is older is rolled: what is to be compacted by a certain time must be in a closed one by then (KIP-354).
  int64_t roll_after_ms() const { return cleanup_compact && max_compaction_lag_ms > 0 ? std::min(segment_ms, max_compaction_lag_ms) : segment_ms; }

  friend bool operator==(const LogConfig&, const LogConfig&) = default;
};

}  // namespace castellan::log
