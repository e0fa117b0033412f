// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The steps that bring a broker's replicas from one metadata image to the next. ImageApplier runs them in order.
//
// Pure. The steps point into the newer image, which must outlive them.

#pragma once

#include <deque>
#include <string>
#include <variant>
#include <vector>

#include "common/base/topic_partition.h"
#include "log/directory/topic_partition.h"
#include "metadata/image/image.h"

namespace castellan::store {

namespace image_step {

struct InspectFolder {
  std::string directory;
  log::PartitionFolder folder;
};
struct Update {
  const image::Topic* topic = nullptr;
  int32_t index = 0;
  const image::Partition* metadata = nullptr;
  bool is_old = false;  // The partition was in the metadata before this process started.
};
struct AwaitRecoveries {};
struct FinishStart {};
struct Remove {
  TopicIdPartition id;
};
// The checkpoints must not give a new partition the offsets of an earlier one with its name.
struct PurgeCheckpoints {
  std::vector<log::TopicPartition> names;
};
struct ReviewFollowers {};
struct ReportDirectories {};
struct Reconfigure {
  std::vector<const image::Topic*> topics;
};

using Step = std::variant<InspectFolder, Update, AwaitRecoveries, FinishStart, Remove, PurgeCheckpoints,
                          ReviewFollowers, ReportDirectories, Reconfigure>;

}  // namespace image_step

using ImagePlan = std::deque<image_step::Step>;

// `folders` are those of the online log directories.
ImagePlan plan_start(NodeId self, const image::Image& first, std::vector<image_step::InspectFolder> folders);
ImagePlan plan_changes(NodeId self, const image::Image& before, const image::Image& after);

}  // namespace castellan::store
