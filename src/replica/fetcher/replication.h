// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keeps the replicas of partitions equal: copies those that other brokers lead (some Fetchers for each leader), and
// watches over the followers of those that are led here, with the controller (IsrChanges).
//
//   Replication replication(context, partitions, channel, registry);   // listens to the partitions from now on
//   replication.on_follower_fetch(partition, fetch);                    // a follower asked for records
//   replication.stop();                                                 // before the logs are closed
//
// Owner: Broker. Reactor 0; the leader's side of a fetch on any reactor that holds the partition's lock.

#pragma once

#include <map>
#include <memory>

#include "replica/fetcher/fetcher.h"
#include "replica/fetcher/isr_changes.h"
#include "replica/fetcher/metrics.h"
#include "replica/fetcher/repairs.h"
#include "replica/fetcher/throttle.h"
#include "system/io/completions.h"

namespace castellan::fetcher {

class Replication {
 public:
  Replication(store::Context& context, store::ReplicaManager& partitions, FetchReactors reactors,
              metrics::Registry& registry);

  // Lets the fetchers retry at once, because brokers may have come, gone or moved.
  void on_image();
  // Redistributes the partitions if num.replica.fetchers has changed.
  void on_settings_changed();
  void on_follower_fetch(Partition& partition, const partition::FollowerFetch& fetch);
  // See store::ReplicaListener.
  void on_new_leader(Partition& partition);
  void on_reconfigured(Partition& partition);
  void on_removed(const TopicIdPartition& id);
  void on_flushed(Partition& partition);
  void on_log_start_stored(const TopicIdPartition& id);
  void on_damaged(Partition& partition) { follow(partition); }
  // Starts the periodic check for lagging followers.
  void start();
  void stop();

  // Returns true if the leader's throttle holds back this partition's records for that follower.
  bool holds_back(const store::Context& context, const Partition& partition, NodeId follower);
  void count_for_follower(const Partition& partition, int64_t bytes) { as_leader_.count(partition, bytes); }

  IsrChanges& isr_changes() { return isr_changes_; }
  Metrics& metrics() { return metrics_; }
  // Reads the gauges.
  void update_metrics();

 private:
  struct FetcherId {
    NodeId leader;
    // A fetcher's next request waits for its syncs, so the topics that sync have fetchers of their own.
    bool is_synced = false;
    bool flushes = false;
    size_t number = 0;
    friend auto operator<=>(const FetcherId&, const FetcherId&) = default;
  };

  void unfollow(const TopicIdPartition& id);
  bool may_follow(const Partition& partition) const;
  void follow(Partition& partition);
  FetcherId fetcher_for(const Partition& partition) const;
  void add_to_fetcher(Partition& partition);
  size_t configured_fetchers() const;
  void look_for_laggards();

  store::Context& context_;
  store::ReplicaManager& partitions_;
  FetchReactors reactors_;
  size_t fetchers_per_leader_;
  LeaderClient leaders_;
  Metrics metrics_;
  Throttle as_leader_;
  Throttle as_follower_;
  IsrChanges isr_changes_;
  Repairs repairs_;
  std::map<FetcherId, std::unique_ptr<Fetcher>> fetchers_;  // None is removed, so none ends inside its own callback.
  std::map<TopicIdPartition, FetcherId> followed_;          // whom each is copied from
  io::Completions completions_;
};

}  // namespace castellan::fetcher
