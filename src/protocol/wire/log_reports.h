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

// This number is on the wire. It is far from Apache Kafka's tags, and from those of its forks, which start at 10,000.
inline constexpr uint32_t log_reports_tag = 17228;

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

struct LogReport {
  TopicIdPartition partition;
  int32_t leader_epoch = -1;  // the partition has no leader in this epoch, so the log does not change in it
  LogCondition condition = LogCondition::intact;
  LogEnd end;

  friend bool operator==(const LogReport&, const LogReport&) = default;
};

RawTaggedField encode_log_reports(std::span<const LogReport> reports);
// Returns nothing if the field is absent, and INVALID_REQUEST if it is malformed.
Result<std::optional<std::vector<LogReport>>> decode_log_reports(std::span<const RawTaggedField> fields);

}  // namespace castellan::wire
