// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a bucket alone says about its partitions (doc/operations/tiered-restore.md). It reads all manifests, and the
// indexes of one segment per partition. It changes nothing.
//
// After an unclean election a partition has segments of several histories. The one with the highest leader epoch is the
// latest. The last segment of that history has all its epochs, and so decides which other segments belong to it.
//
// For tools: it blocks until the store has responded.

#pragma once

#include <map>

#include "log/local_tier.h"
#include "remote/catalog/remote_segment.h"
#include "remote/objects/settings.h"
#include "system/io/object_store.h"

namespace castellan::objects {

struct FoundPartition {
  struct Gap {
    int64_t start_offset = 0;
    int64_t end_offset = 0;

    friend bool operator==(const Gap&, const Gap&) = default;
  };

  std::vector<catalog::RemoteSegment> segments;  // by start offset; there is none if all are unusable
  log::RemotePrefix prefix;
  std::vector<Gap> gaps;
};

struct FoundTopic {
  std::string name;
  TopicId id;
  int32_t highest_epoch = 0;  // It includes the segments that are left out.
  std::map<int32_t, FoundPartition> partitions;
};

struct BucketSurvey {
  std::vector<FoundTopic> topics;     // by name; two may have the same one
  std::vector<std::string> left_out;  // Each line has a key and the reason.
};

using PartitionFilter = std::function<bool(const std::string& topic, const TopicIdPartition& partition)>;

// A damaged or incomplete segment is left out. An error of the store and a missing key pair end the survey with
// KAFKA_STORAGE_ERROR, because they say nothing about the segment.
Result<BucketSurvey> survey_bucket(io::ObjectStore& store, const Settings& settings, const PartitionFilter& is_wanted);

}  // namespace castellan::objects
