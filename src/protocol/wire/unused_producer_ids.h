// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Marks a block of producer ids that no producer gets. A broker allocates one to confirm its lease. The controller
// copies the mark from AllocateProducerIds to the ProducerIdsRecord, whose loss in a restore then changes nothing.
// The mark is an empty tagged field, which Apache Kafka ignores. Values; any thread.

#pragma once

#include <algorithm>
#include <span>

#include "protocol/wire/message.h"

namespace castellan::wire {

// This number is on the wire and on disk.
inline constexpr uint32_t unused_producer_ids_tag = 17231;

inline RawTaggedField encode_unused_producer_ids() { return {.tag = unused_producer_ids_tag}; }

inline bool has_unused_producer_ids(std::span<const RawTaggedField> fields) {
  return std::ranges::count(fields, unused_producer_ids_tag, &RawTaggedField::tag) > 0;
}

}  // namespace castellan::wire
