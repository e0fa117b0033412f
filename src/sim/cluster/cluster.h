// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The controllers and brokers of one run, and the metadata that the quorum has committed. One thread.

#pragma once

#include "common/base/topic_partition.h"
#include "metadata/image/image.h"
#include "sim/cluster/machines.h"
#include "sim/replicas/workload.h"

namespace castellan::sim::cluster {

class Cluster final : public MetadataSource {
 public:
  explicit Cluster(Environment& environment);

  // Starts each machine that is down.
  void start_all();
  // The newest that a controller has published. A reference into it is good until simulated time goes on.
  const image::ImagePtr& image() const override;
  // Lets image() continue from older metadata, as after a restore.
  void rewind_image(image::ImagePtr older) { image_ = std::move(older); }
  std::vector<TopicPartition> partitions() const;
  const image::Partition& metadata(const TopicPartition& name) const {
    return *image()->topics.partition(name.topic, name.index);
  }
  BrokerMachine& broker(int id) { return *brokers.at(static_cast<size_t>(id - 1)); }
  // Null if that replica is not online.
  log::Log* log_of(int broker, const TopicPartition& name);
  // What keeps the cluster from being healthy; empty if every broker is ready and every replica online and in sync.
  std::string unhealthy_because();

  std::vector<std::unique_ptr<ControllerMachine>> controllers;
  std::vector<std::unique_ptr<BrokerMachine>> brokers;

 private:
  mutable image::ImagePtr image_ = std::make_shared<image::Image>();
};

}  // namespace castellan::sim::cluster
