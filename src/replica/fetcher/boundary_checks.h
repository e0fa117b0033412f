// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// After a crash, a follower compares its log with the leader's where unsynced segments may not fit together
// (log::SegmentBoundary). It reads the leader's batches from the first such boundary on, and stores none of them:
//
//   they agree with its offsets and epochs                      the log stays as it is
//   it lacks some, and the leader has all that follows them     it truncates, and fetches again
//   it lacks some, and the leader may lack later ones           it keeps what follows; a repair fills the gap
//   it has batches of another epoch                             it truncates
//
// A replica in the ISR or ELR is not compared. It could be elected before it has fetched the records again.
//
// No request names an offset that may be truncated and lies at or above the high watermark of the last response, so the
// leader does not take this replica into the ISR for those records. Apache Kafka has no such check.
//
// Owner: Replication. One loop.

#pragma once

#include <map>
#include <memory>

#include "replica/fetcher/leader_client.h"

namespace castellan::store {
class ReplicaManager;
}

namespace castellan::replication {

class BoundaryChecks {
 public:
  BoundaryChecks(store::Context& context, store::ReplicaManager& partitions, LeaderClient& leaders)
      : context_(context), partitions_(partitions), leaders_(leaders) {}

  // Of a follower with a leader. True while a check is running, which it does instead of fetching.
  bool start(store::Partition& partition);
  // The replica may have to lead with what it has: nothing is truncated, and missing offsets are left to a repair.
  void keep_log(store::Partition& partition);
  // The partition has another leader, or no log any more.
  void cancel(const TopicIdPartition& id) { checks_.erase(id); }
  void stop() { checks_.clear(); }

  // The partition may be offline by then.
  std::function<void(store::Partition& partition)> on_ended;

 private:
  struct Check {
    store::LogId log;
    int64_t offset = 0;  // of the next request
    int32_t last_epoch = -1;
    std::optional<int64_t> differs_from;
    bool has_stale_batches = false;
    bool leader_has_gap = false;
    int empty_responses = 0;  // in a row
  };
  enum class Outcome : uint8_t { continues, compared, leader_incomplete };
  using CheckPtr = std::shared_ptr<Check>;

  // Calls `step` with the partition, unless the check has ended.
  template <class Step>
  auto while_running(const CheckPtr& check, Step step);
  void fetch(const CheckPtr& check, store::Partition& partition);
  void fetch_later(const CheckPtr& check);
  void on_response(const CheckPtr& check, store::Partition& partition, const Result<LeaderClient::PartitionData>& data);
  void skip_to_leaders_start(const CheckPtr& check, store::Partition& partition);
  static Outcome compare(Check& check, const store::Partition& partition, const LeaderClient::PartitionData& data);
  void truncate(store::Partition& partition, int64_t offset);
  void finish(const CheckPtr& check, store::Partition& partition, Outcome outcome);

  store::Context& context_;
  store::ReplicaManager& partitions_;
  LeaderClient& leaders_;
  std::map<TopicIdPartition, CheckPtr> checks_;
};

}  // namespace castellan::replication
