// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A log that is compacted, and the map that its records make.

#pragma once

#include <algorithm>

#include "log/compaction/cleaner.h"
#include "log/log_testing.h"

namespace castellan::log {

using Model = std::map<std::string, std::string>;

struct CleanerBench : LogBench {
  CleanerBench() {
    config.segment_bytes = 1000;
    config.index_interval_bytes = 200;
    config.cleanup_compact = true;
    config.cleanup_delete = false;
    config.min_cleanable_dirty_ratio = 0;
    config.delete_retention_ms = 1000;
    config.file_delete_delay_ms = 10;
  }

  AppendResult put(Log& log, const std::string& key, std::optional<std::string> value, record::BatchOptions options = {}) {
    record::BatchBuilder builder(options);
    builder.append(now.milliseconds, as_bytes(key), value ? std::optional(as_bytes(*value)) : std::nullopt);
    Bytes bytes = builder.finish();
    const auto result = log.append_as_leader(bytes, 0, now);
    EXPECT_TRUE(result.has_value()) << result.error().message;
    log.set_high_watermark(log.log_end_offset());
    return result.value_or(AppendResult{});
  }

  void end_transaction(Log& log, int64_t producer, bool commit) {
    Bytes marker = record::end_transaction_batch(now.milliseconds, producer, 0, {.commit = commit, .coordinator_epoch = 1});
    ASSERT_TRUE(log.append_as_leader(marker, 0, now, AppendOrigin::coordinator).has_value());
    log.set_high_watermark(log.log_end_offset());
  }

  Result<CleanStats> clean(Log& log) {
    TRY(const auto candidate, log.cleaner().candidate(checkpoint, now));
    if (!candidate.due(log.config())) return fail(ErrorCode::NONE, "not due");
    TRY(auto task, log.cleaner().begin(candidate, now));
    OffsetMap map(map_memory);
    TRY_VOID(task->run(map));
    TRY(const auto stats, log.cleaner().finish(*task, now));
    checkpoint = stats.end_offset;
    return stats;
  }

  // What a read_committed consumer that starts at the beginning ends up with; `tombstones` counts the nulls it sees.
  Model contents(Log& log, int* tombstones = nullptr, int* markers = nullptr) {
    Model model;
    std::set<std::pair<int64_t, int64_t>> aborted;  // producer, first offset of aborted transactions seen
    const auto data = log.read(log.log_start_offset(), 1, log.log_end_offset(), true);
    std::vector<AbortedTransaction> all;
    for (int64_t offset = log.log_start_offset(); offset < log.log_end_offset();) {
      const auto part = log.read(offset, 1 << 20, log.log_end_offset(), true);
      if (!part || part->length == 0) break;
      const auto listed = log.aborted_transactions(offset, *part);
      all.insert(all.end(), listed->begin(), listed->end());
      const Bytes bytes = *part->load();
      record::BatchScanner scanner(bytes);
      for (auto batch = scanner.next(); batch && *batch; batch = scanner.next()) offset = (*batch)->next_offset();
    }
    for (const Bytes& bytes : read_all(log)) {
      const record::BatchView batch(bytes);
      record::RecordReader reader(batch);
      record::Record record;
      for (auto more = reader.next(record); more && *more; more = reader.next(record)) {
        if (batch.is_control()) {
          if (markers) ++*markers;
          continue;
        }
        const bool gone = batch.is_transactional() && std::ranges::any_of(all, [&](const AbortedTransaction& entry) {
          return entry.producer_id == batch.producer_id() && entry.first_offset <= record.offset && record.offset < entry.last_offset;
        });
        if (gone) continue;
        const std::string key(as_text(*record.key));
        if (record.value) model[key] = std::string(as_text(*record.value));
        else model.erase(key);
        if (tombstones && !record.value) ++*tombstones;
      }
    }
    return model;
  }

  WallTime now{1'000'000};
  std::optional<int64_t> checkpoint;
  size_t map_memory = 1 << 20;
};

}  // namespace castellan::log
