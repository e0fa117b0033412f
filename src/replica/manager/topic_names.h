// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Rules about the names of topics.

#pragma once

#include <string_view>

namespace castellan::store {

inline constexpr std::string_view offsets_topic = "__consumer_offsets";
inline constexpr std::string_view transactions_topic = "__transaction_state";
inline constexpr std::string_view share_state_topic = "__share_group_state";
// Apache Kafka does not mark this one as internal.
inline constexpr std::string_view remote_log_metadata_topic = "__remote_log_metadata";

inline bool is_internal_topic(std::string_view name) {
  return name == offsets_topic || name == transactions_topic || name == share_state_topic;
}

// 1 to 249 of [a-zA-Z0-9._-], neither "." nor "..".
inline bool is_valid_topic_name(std::string_view name) {
  if (name.empty() || name.size() > 249 || name == "." || name == "..") return false;
  for (const char c : name) {
    const bool good = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
    if (!good) return false;
  }
  return true;
}

}  // namespace castellan::store
