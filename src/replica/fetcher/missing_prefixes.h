// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The end of tiering can leave a follower with a higher log start than its leader's. Its election would then make the
// other replicas delete the records in between. This class asks the leader for them, and turns those that the leader
// has into a gap of the follower's log. Repairs copies them as it copies a lost segment.
//
//   waiting --> asking --> no prefix is missing, or the log is opened again with a gap
//
// A member of the ISR waits while the leader may take its start instead.
//
// Owner: Replication. Reactor 0. A failed request is repeated.

#pragma once

#include <set>

#include "replica/fetcher/leader_client.h"

namespace castellan::store {
class ReplicaManager;
}

namespace castellan::fetcher {

class MissingPrefixes {
 public:
  MissingPrefixes(store::Context& context, store::ReplicaManager& partitions, LeaderClient& leaders)
      : context_(context), partitions_(partitions), leaders_(leaders) {}

  // For a follower with a leader. True while it asks the leader. It must not fetch then, or it would join the ISR.
  bool start(store::Partition& partition);
  // The partition has another leader, or no log any more.
  void cancel(const TopicIdPartition& id) { checks_.erase(id); }
  void stop() { checks_.clear(); }

  // The result of start() may have changed.
  std::function<void(store::Partition& partition)> on_changed;

 private:
  struct Check {
    enum class State : uint8_t { waiting, asking } state = State::waiting;
    int failed_requests = 0;
  };

  // The callback does nothing once the partition's present check has ended.
  template <class Handler>
  auto bind_to_check(store::Partition& partition, Handler handler);
  void wait(store::Partition& partition);
  void begin_asking(store::Partition& partition);
  void ask(store::Partition& partition, int64_t offset);
  void on_response(store::Partition& partition, int64_t asked, const Result<LeaderClient::PartitionData>& data);
  void reopen_with_gap(store::Partition& partition, int64_t base_offset, int64_t log_start);
  void retry(store::Partition& partition, const Error& error);
  void finish(store::Partition& partition);

  store::Context& context_;
  store::ReplicaManager& partitions_;
  LeaderClient& leaders_;
  std::map<TopicIdPartition, std::shared_ptr<Check>> checks_;
  // The logs that were just opened again, with the end of their gap. A full disk may have refused to record it.
  std::set<std::pair<TopicIdPartition, int64_t>> recent_attempts_;
};

}  // namespace castellan::fetcher
