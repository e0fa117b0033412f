// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The keys of a segment's objects, and the custom metadata that may record them. Pure.

#pragma once

#include "remote/catalog/remote_segment.h"

namespace castellan::objects {

inline constexpr std::string_view log_suffix = ".log";
inline constexpr std::string_view indexes_suffix = ".indexes";
inline constexpr std::string_view manifest_suffix = ".rsm-manifest";

struct CustomMetadata {
  std::optional<int64_t> stored_bytes;  // of the three objects
  std::optional<std::string> prefix;
  std::optional<std::string> name;  // the key without prefix and suffix

  friend bool operator==(const CustomMetadata&, const CustomMetadata&) = default;
};

// It returns nothing if no field is set.
std::optional<Bytes> encode_custom_metadata(const CustomMetadata& metadata);
// It skips unknown fields. Errors are CORRUPT_MESSAGE.
Result<CustomMetadata> decode_custom_metadata(BytesView bytes);

// "topic-TOPICID/partition"
std::string partition_folder(std::string_view topic, const TopicIdPartition& partition);
// "topic-TOPICID/partition/OFFSET-SEGMENTID"
std::string segment_name(const catalog::RemoteSegment& segment);

// The key without its suffix. The prefix and the name in the custom metadata take precedence, but only a name that has
// this segment's id: a damaged record must not lead a deletion to the objects of another segment.
std::string key_stem(const catalog::RemoteSegment& segment, std::string_view configured_prefix);

}  // namespace castellan::objects
