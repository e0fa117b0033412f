// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The settings of a broker's file on which the controller acts. They travel in tagged fields of BrokerHeartbeat, which
// Apache Kafka ignores. Values; any thread.

#pragma once

#include <algorithm>
#include <optional>
#include <span>

#include "common/base/parse_number.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// These numbers are on the wire. Each field holds its value as decimal text.
inline constexpr uint32_t min_isr_tag = 17235;
inline constexpr uint32_t replication_factor_tag = 17243;

struct FileSettings {
  std::optional<int32_t> min_isr;             // 1 if the file lacks it
  std::optional<int32_t> replication_factor;  // default.replication.factor, if the file has it
};

inline void add_file_settings(std::vector<RawTaggedField>& fields, const FileSettings& settings) {
  const auto add = [&](uint32_t tag, std::optional<int32_t> value) {
    if (value) fields.push_back({.tag = tag, .bytes = to_bytes(std::to_string(*value))});
  };
  add(min_isr_tag, settings.min_isr);
  add(replication_factor_tag, settings.replication_factor);
}

// Leaves out each setting whose field is absent or malformed.
inline FileSettings decode_file_settings(std::span<const RawTaggedField> fields) {
  const auto find = [&](uint32_t tag) {
    const auto field = std::ranges::find(fields, tag, &RawTaggedField::tag);
    return field == fields.end() ? std::nullopt : parse_number<int32_t>(as_text(field->bytes));
  };
  return {find(min_isr_tag), find(replication_factor_tag)};
}

}  // namespace castellan::wire
