// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where a broker's logs of leaderless partitions end. The controller compares them when no replica is known to be
// complete (doc/internals/protocols/unclean-recovery.md).
//
// The reports travel in a tagged field of BrokerHeartbeat, which Apache Kafka ignores. The field itself, also an empty
// one in BrokerRegistration, says that the broker can report. Values; any thread.

#pragma once

#include <optional>
#include <span>
#include <vector>

#include "common/base/result.h"
#include "common/base/topic_partition.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// These numbers are on the wire. They are far from Apache Kafka's tags, and from those of its forks, from 10,000 on.
inline constexpr uint32_t log_reports_tag = 17228;
// Release 1.0 reads entries of a fixed size in the first field, so the histories have their own.
inline constexpr uint32_t log_histories_tag = 17230;

// These numbers are on the wire.
enum class LogCondition : int8_t {
  intact = 0,
  damaged = 1,   // some batches cannot be read
  offline = 2,   // the log cannot be opened now, and may have any records
  replaced = 3,  // the folder was gone when the broker started, as on a new disk
};

struct LogEnd {
  int32_t last_epoch = -1;       // the leader epoch of the last record; -1 without records
  int64_t last_epoch_start = 0;  // the first offset of that epoch
  int64_t offset = 0;            // the log end offset

  friend bool operator==(const LogEnd&, const LogEnd&) = default;
};

struct EpochStart {
  int32_t epoch = -1;
  int64_t offset = 0;

  friend bool operator==(const EpochStart&, const EpochStart&) = default;
};

// Shows whether a log contains another one. The default claims nothing, and stands for a broker that sends none.
struct LogHistory {
  static constexpr size_t max_epochs = 100;

  bool is_incomplete = false;  // The broker knows that this replica has lost records.
  int64_t high_watermark = 0;
  // The epochs before the last one, in order. The oldest may be missing.
  std::vector<EpochStart> earlier_epochs;

  friend bool operator==(const LogHistory&, const LogHistory&) = default;
};

struct LogReport {
  TopicIdPartition partition;
  int32_t leader_epoch = -1;  // the partition has no leader in this epoch, so the log does not change in it
  LogCondition condition = LogCondition::intact;
  LogEnd end;
  LogHistory history;

  friend bool operator==(const LogReport&, const LogReport&) = default;
};

RawTaggedField encode_log_reports(std::span<const LogReport> reports);
RawTaggedField encode_log_histories(std::span<const LogReport> reports);
// Returns nothing without the field of the reports, and INVALID_REQUEST if either field is malformed.
Result<std::optional<std::vector<LogReport>>> decode_log_reports(std::span<const RawTaggedField> fields);

}  // namespace castellan::wire
