// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The tagged fields by which Castellan's tools ask a node for more than Apache Kafka has. Values; any thread.

#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>

#include "common/base/version.h"
#include "protocol/wire/message.h"

namespace castellan::wire {

// In AddRaftVoter, without bytes: the voter shall become the leader. Such a request has no listeners, so a leader that
// ignores the field refuses it.
inline constexpr uint32_t leadership_transfer_tag = 17246;
// In ApiVersions. The request's field has no bytes, and that of the response has Castellan's release as a text.
inline constexpr uint32_t release_tag = 17247;

inline bool has_tag(std::span<const RawTaggedField> fields, uint32_t tag) {
  return std::ranges::contains(fields, tag, &RawTaggedField::tag);
}

inline void add_release_if_asked(std::span<const RawTaggedField> request, std::vector<RawTaggedField>& response) {
  const BytesView release = as_bytes(program_version);
  if (has_tag(request, release_tag)) response.push_back({release_tag, Bytes(release.begin(), release.end())});
}

inline std::optional<std::string> find_release(std::span<const RawTaggedField> response) {
  const auto field = std::ranges::find(response, release_tag, &RawTaggedField::tag);
  return field == response.end() ? std::nullopt : std::optional(std::string(as_text(field->bytes)));
}

}  // namespace castellan::wire
