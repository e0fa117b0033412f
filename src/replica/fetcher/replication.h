// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keeps the replicas of partitions equal: copies those that other brokers lead (a Fetcher for each leader), and watches
// over the followers of those that are led here, with the controller (IsrChanges).
//
//   Replication replication(context, partitions, channel, registry);   // listens to the partitions from now on
//   replication.on_follower_fetch(partition, fetch);                    // a follower asked for records
//   replication.stop();                                                 // before the logs are closed
//
// Owner: Broker. One loop, the partitions': a broker with several loops has one of these for each.

#pragma once

#include <map>
#include <memory>

#include "replica/fetcher/boundary_checks.h"
#include "replica/fetcher/fetcher.h"
#include "replica/fetcher/isr_changes.h"
#include "replica/fetcher/metrics.h"
#include "replica/fetcher/repairs.h"
#include "replica/fetcher/throttle.h"

namespace castellan::replication {

class Replication {
 public:
  Replication(store::Context& context, store::Partitions& partitions, io::Channel& channel,
              metrics::Registry& registry);

  // The metadata is another one: brokers may have come, gone or moved.
  void on_image();
  void on_follower_fetch(Partition& partition, const partition::FollowerFetch& fetch);
  // What is in sync is looked at now and then, from now on.
  void start();
  void stop();

  // The leader's side: records of this partition for that follower are held back now.
  bool holds_back(const Partition& partition, NodeId follower);
  void count_for_follower(const Partition& partition, int64_t bytes) { as_leader_.count(partition, bytes); }

  Metrics& metrics() { return metrics_; }
  // Reads the gauges.
  void update_metrics();

 private:
  void on_new_leader(Partition& partition);
  void on_removed(const TopicIdPartition& id);
  void unfollow(const TopicIdPartition& id);
  void follow(Partition& partition);
  void look_for_laggards();

  store::Context& context_;
  store::Partitions& partitions_;
  LeaderClient leaders_;
  Metrics metrics_;
  Throttle as_leader_;
  Throttle as_follower_;
  IsrChanges isr_changes_;
  Repairs repairs_;
  BoundaryChecks boundary_checks_;
  std::map<NodeId, std::shared_ptr<Fetcher>> fetchers_;
  std::map<TopicIdPartition, NodeId> followed_;  // whom each is copied from
  bool stopped_ = false;
};

}  // namespace castellan::replication
