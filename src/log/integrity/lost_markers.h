// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The batches that a salvage puts in the place of damaged ones. Without its marker a transaction would stay open in
// every later replay, and share the outcome of its producer's next one.
//
// A transaction is aborted if a transaction index says so. It is committed if the log knows that it has ended, and no
// index has it. Otherwise its outcome is unknown. A replay that passed over the damage may have made a transaction seem
// longer, but never shorter, so only evidence that a transaction has ended is used.
//
// The log's thread. It reads the headers of all batches. Errors are the disk's.

#pragma once

#include "log/log.h"

namespace castellan::log {

struct UnknownOutcome {
  enum class Assumed : uint8_t { committed, aborted, open };

  int64_t producer_id = -1;
  int64_t offset = -1;  // of its last record before the damage
  Assumed assumed = Assumed::open;

  std::string text() const;
};

struct StandIns {
  // By offset. Each damaged range gets one at its last offset, which tells readers and replicas that nothing is lost.
  std::map<int64_t, Bytes> batches;
  std::vector<UnknownOutcome> unknown;
};

// `damage` is all damage of the log, in order.
Result<StandIns> make_stand_ins(const Log& log, std::span<const DamagedRange> damage, WallTime now);

}  // namespace castellan::log
