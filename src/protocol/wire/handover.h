// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The tagged fields by which a controller announces planned changes of leaders, and a leader confirms that it is ready
// (doc/internals/protocols/lease.md#planned-changes-of-the-leader). Apache Kafka ignores them. Values; any thread.

#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <span>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// This number is on the wire and in the metadata log. In a NoOpRecord the field has the int32 id of a leader. In
// BrokerHeartbeat it has the int64 offset of the last such record that the broker confirms.
inline constexpr uint32_t handover_tag = 17244;

// Nothing waits longer without progress: neither a Produce request, nor a shutdown, nor the controller.
inline constexpr std::chrono::seconds max_handover_wait{1};
// A handover ends after this time, although a follower is still copying.
inline constexpr std::chrono::seconds max_handover_time{20};
// The controller relies on a confirmation for this time.
inline constexpr std::chrono::seconds handover_notice_lifetime{3};
// The leader follows it for longer, because it learns of the change later.
inline constexpr std::chrono::seconds handover_expectation{5};

template <class Integer>
RawTaggedField encode_handover(Integer value) {
  RawTaggedField field{.tag = handover_tag, .bytes = Bytes(sizeof value)};
  store_big_endian(field.bytes.data(), value);
  return field;
}

template <class Integer>
std::optional<Integer> decode_handover(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, handover_tag, &RawTaggedField::tag);
  if (field == fields.end() || field->bytes.size() != sizeof(Integer)) return std::nullopt;
  return load_big_endian<Integer>(field->bytes.data());
}

}  // namespace castellan::wire
