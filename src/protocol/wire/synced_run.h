// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a broker claims about its previous run when it registers after a crash
// (doc/internals/protocols/unclean-recovery.md).
//
// The claim travels in a tagged field of BrokerRegistration, and PreviousBrokerEpoch stays -1. Apache Kafka and earlier
// releases ignore the field, and see a crash. Values; any thread.

#pragma once

#include <optional>
#include <span>
#include <vector>

#include "common/base/ids.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// This number is on the wire.
inline constexpr uint32_t synced_run_tag = 17241;

// In the run with this epoch, each offset that a replica reported was on disk, except in these topics.
struct SyncedRun {
  int64_t broker_epoch = -1;
  std::vector<TopicId> unsynced_topics;

  friend bool operator==(const SyncedRun&, const SyncedRun&) = default;
};

RawTaggedField encode_synced_run(const SyncedRun& run);
// Returns nothing if the field is absent or malformed. The registration then counts as one after any crash.
std::optional<SyncedRun> decode_synced_run(std::span<const RawTaggedField> fields);

}  // namespace castellan::wire
