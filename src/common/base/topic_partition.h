// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A partition, by its topic's name or by its topic's id: Apache Kafka's TopicPartition and TopicIdPartition. Values.

#pragma once

#include <string>

#include "common/base/ids.h"

namespace castellan {

struct TopicPartition {
  std::string topic;
  int32_t index = 0;

  std::string text() const { return topic + "-" + std::to_string(index); }
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

struct TopicIdPartition {
  TopicId topic;
  int32_t index = 0;

  friend auto operator<=>(const TopicIdPartition&, const TopicIdPartition&) = default;
};

}  // namespace castellan

template <>
struct std::hash<castellan::TopicIdPartition> {
  size_t operator()(const castellan::TopicIdPartition& id) const noexcept {
    return std::hash<castellan::TopicId>{}(id.topic) * 31 + static_cast<size_t>(id.index);
  }
};
