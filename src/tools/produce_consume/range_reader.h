// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A consumer that stops at an offset in each partition.
//
//   RangeReader reader(settings, environment);
//   reader.assign(ranges);
//   for (;;) {
//     TRY(const bool is_open, reader.poll());
//     if (!is_open) break;
//     while (reader.next(record).value_or(false)) use(record);
//   }
//
// It reports offsets that were deleted before it could read them. Unless the ranges have no end, the tool then exits
// with 1 (note_failure), and poll() fails if a topic is deleted and created again. One thread.

#pragma once

#include <map>

#include "client/records/consumer.h"
#include "tools/records/running.h"

namespace castellan::cli::records {

struct OffsetRange {
  static constexpr int64_t no_end = INT64_MAX;

  int64_t start = 0;
  int64_t end = 0;
};
using OffsetRanges = std::map<TopicPartition, OffsetRange>;

class RangeReader {
 public:
  RangeReader(ConsumerSettings settings, Environment& environment);

  bool escapes_output() const { return environment_.reporter->escapes_output(); }

  // Call one of the two, once. With `adds_partitions`, it also reads the partitions that the topics gain.
  void assign(OffsetRanges ranges, bool adds_partitions = false);
  // Joins the settings' group, and starts at the group's offsets. It returns each record that it has fetched, also
  // after the end of a range, so that it can commit its position.
  void subscribe(OffsetRanges ranges);

  // Waits a moment for records. Returns false when all ranges are read, and after an interruption. Unless the ranges
  // have no end, it fails when it has made no progress for the settings' api_timeout.
  Result<bool> poll();
  // Returns false if no fetched record is left. The record is valid until the next call.
  Result<bool> next(ConsumedRecord& record);

  Consumer& consumer() { return consumer_; }

 private:
  void assign_new_partitions();
  Result<void> check_progress();
  void report_reset(const TopicPartition& partition, int64_t from, int64_t to);
  void report_new_topic(const TopicPartition& partition);

  Environment& environment_;
  Consumer consumer_;
  Result<void> health_;
  OffsetRanges ranges_;
  Partitions open_;  // assigned, and not read to the end
  Partitions held_;  // assigned by the group
  const OffsetRanges::value_type* current_ = nullptr;
  bool in_group_ = false;
  bool follows_ = false;
  bool adds_partitions_ = false;
  int64_t metadata_seen_ = 0;
  uint64_t position_sum_ = 0;
  MonotonicTime deadline_;
};

// Returns the ranges of the last `count` records in `ranges`. Timestamps order the records of different partitions. It
// reads the records, because compaction and transactions leave offsets without one.
Result<OffsetRanges> ranges_of_last(int64_t count, OffsetRanges ranges, const ConsumerSettings& settings,
                                    Environment& environment);

}  // namespace castellan::cli::records
