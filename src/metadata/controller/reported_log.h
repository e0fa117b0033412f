// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What two log reports prove about each other (doc/internals/protocols/unclean-recovery.md).
//
// One leader writes all records of an epoch. Two logs with the same epoch at an offset are therefore equal up to it.
// A higher last epoch alone proves nothing: unlike a Raft leader, a partition leader commits records of earlier epochs
// without writing one of its own.
//
// Values. Pure.

#pragma once

#include <optional>

#include "protocol/wire/log_reports.h"

namespace castellan::controller {

// The records of a log below `end`.
struct LogPrefix {
  int32_t last_epoch = -1;  // -1 if they are deleted, or the report does not say
  int64_t end = 0;
};

enum class Coverage : uint8_t {
  covers,       // The log has each record of the prefix that can be committed.
  is_behind,    // It ends in an earlier epoch, or earlier in the same one.
  contradicts,  // It ends in a later epoch, and has other records at offsets of the prefix.
  unknown,      // It ends in a later epoch, and its report lacks the epochs that would decide.
};

struct ReportedLog {
  wire::LogEnd end;
  wire::LogHistory history;

  LogPrefix whole() const { return {end.last_epoch, end.offset}; }
  LogPrefix committed() const { return {epoch_at(history.high_watermark - 1).value_or(-1), history.high_watermark}; }
  Coverage coverage_of(const LogPrefix& other) const;
  // Returns nothing below the reported epochs. `offset` lies below the log end.
  std::optional<int32_t> epoch_at(int64_t offset) const;
};

}  // namespace castellan::controller
