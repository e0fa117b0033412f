// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The min.insync.replicas of a broker's file. Enabling ELR replaces it with one value for the cluster, so the
// controller has to know it. It travels in a tagged field of BrokerHeartbeat, which Apache Kafka ignores. Values; any
// thread.

#pragma once

#include <algorithm>
#include <optional>
#include <span>

#include "common/base/parse_number.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// This number is on the wire. The field holds the value as decimal text.
inline constexpr uint32_t min_isr_tag = 17235;

inline RawTaggedField encode_min_isr_report(int64_t value) {
  return {.tag = min_isr_tag, .bytes = to_bytes(std::to_string(value))};
}

// Returns nothing if the field is absent or malformed.
inline std::optional<int32_t> decode_min_isr_report(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, min_isr_tag, &RawTaggedField::tag);
  return field == fields.end() ? std::nullopt : parse_number<int32_t>(as_text(field->bytes));
}

}  // namespace castellan::wire
