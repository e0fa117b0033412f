// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What producers and consumers share: the stamp in each record's value, and the counts of a run.
// These are plain values of the program's one thread. Nothing fails.

#pragma once

#include <cstdint>

#include "latencies.h"

namespace castellan::keyed_load {

inline constexpr size_t value_size = 1024;

// The first bytes of a value. Only the process that wrote them reads them.
struct Stamp {
  TimePoint due;
  uint32_t producer = 0;  // its index
  int32_t sequence = 0;   // It counts the records of one producer in one partition.
};

struct Counts {
  uint64_t offered = 0;  // records
  uint64_t acknowledged = 0;
  uint64_t consumed = 0;
  uint64_t batches = 0;
  uint64_t produce_requests = 0;
  uint64_t fetch_requests = 0;
  uint64_t commit_requests = 0;
};

struct Ledger {
  Counts counts;
  // A record's latency counts if it was due at this time or later.
  TimePoint measured_from = TimePoint::max();
  Latencies latencies;
  TimePoint last_consumed;
};

}  // namespace castellan::keyed_load
