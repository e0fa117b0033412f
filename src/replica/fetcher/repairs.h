// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Repairs the damaged segments of followers: fetches the batches that a log::RepairTask asks for from the
// leader, and installs its copy. Nothing is truncated, so the intact batches of this replica stay available to
// a leader that is damaged elsewhere.
//
//   if (!repairs.start(partition)) fetcher.add(partition.id());   // on_ended, or a reopened log, comes back here
//
// A repair request is an ordinary follower's Fetch at an earlier offset, which a leader of Apache Kafka serves too.
// Owner: Replication. One loop; the files are written on the recovery workers.

#pragma once

#include <functional>
#include <map>
#include <memory>

#include "replica/fetcher/leader_client.h"

namespace castellan::store {
struct Context;
class ReplicaManager;
}  // namespace castellan::store

namespace castellan::replication {

class Repairs {
 public:
  Repairs(store::Context& context, store::ReplicaManager& partitions, LeaderClient& leaders)
      : context_(context), partitions_(partitions), leaders_(leaders) {}

  // Of a follower with a leader. True when a repair is running, which it does instead of fetching.
  bool start(store::Partition& partition);
  // The partition has another leader, or no log any more.
  void cancel(const TopicIdPartition& id);
  void stop();

  // A repair has ended without a new segment, or one that was postponed is due.
  std::function<void(store::Partition& partition)> on_ended;

 private:
  struct Repair {
    store::LogId log;
    NodeId leader;
    std::shared_ptr<log::RepairTask> task;
    uint64_t budget = 0;      // bytes that the copy may take
    int failed_requests = 0;  // in a row
  };
  // A copy did not fit into `budget`.
  struct Shortage {
    uint64_t budget = 0;
    MonotonicTime retry_at;
  };
  using RepairPtr = std::shared_ptr<Repair>;
  using Next = void (Repairs::*)(const RepairPtr&, store::Partition&);

  bool begin(store::Partition& partition, bool copies_log);
  uint64_t space_budget(const store::Partition& partition) const;
  bool waits_for_space(const store::Partition& partition);
  void postpone_for_space(store::Partition& partition, uint64_t budget);
  void widen(store::Partition& partition);
  // Null when the repair was cancelled.
  store::Partition* running(const RepairPtr& repair);
  void on_worker(const RepairPtr& repair, std::function<Result<void>(log::RepairTask&)> step, Next next);
  void after_step(const RepairPtr& repair, Next next, const Result<void>& result);
  void go_on(const RepairPtr& repair, store::Partition& partition);
  void fetch(const RepairPtr& repair, store::Partition& partition);
  void on_response(const RepairPtr& repair, store::Partition& partition,
                   const Result<LeaderClient::PartitionData>& data);
  void on_finished(const RepairPtr& repair, store::Partition& partition);
  void install(const RepairPtr& repair, store::Partition& partition);
  void note_tried(store::Partition& partition, NodeId source, int64_t below);
  void postpone(store::Partition& partition, const Error& error);

  store::Context& context_;
  store::ReplicaManager& partitions_;
  LeaderClient& leaders_;
  std::map<TopicIdPartition, RepairPtr> repairs_;
  std::map<TopicIdPartition, Shortage> shortages_;
  bool stopped_ = false;
};

}  // namespace castellan::replication
