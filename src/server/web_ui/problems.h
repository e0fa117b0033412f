// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The page's diagnosis of the cluster: it gives metadata/diagnosis the node's metadata, the brokers' standing and the
// last survey of the logs. Pure.

#pragma once

#include <functional>

#include "metadata/diagnosis/diagnosis.h"
#include "metadata/diagnosis/history.h"
#include "server/web_ui/log_survey.h"
#include "server/web_ui/topic_health.h"

namespace castellan::web_ui {

class Problems {
 public:
  // Goes through all partitions if anything has changed. Returns whether it did.
  bool update(const Facts& facts, const TopicHealth& topics, const Logs& logs,
              const std::function<Standing(NodeId)>& standing_of);

  const diagnosis::Diagnosis& found() const { return found_; }
  // Empty for a healthy partition.
  std::vector<diagnosis::Problem> of(const TopicPartition& partition) const;

 private:
  // The inputs of the last update.
  image::ImagePtr image_;
  MonotonicTime surveyed_at_;
  std::map<NodeId, diagnosis::Broker> brokers_;

  diagnosis::History history_;
  diagnosis::Cluster cluster_;  // only the unhealthy partitions, sorted by name
  diagnosis::Diagnosis found_;
};

}  // namespace castellan::web_ui
