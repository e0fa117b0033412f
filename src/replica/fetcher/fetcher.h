// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Copies partitions from one leader (Apache Kafka's ReplicaFetcherThread): fetches behind the end of each log,
// truncates a log where it diverges from the leader's, and appends what comes as it is, so that all replicas hold the
// same bytes.
//
//   one request is always in flight, which the leader holds until there are records;
//   a partition that is new, or whose pause is over, does not wait for its response: it is asked for apart, once, and
//   joins the next one.
//
// Owner: Replication. Reactor 0. Under load the responses arrive on another reactor (early_appends.h).

#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>
#include <unordered_map>

#include "common/base/result.h"
#include "log/leader_epochs.h"
#include "replica/fetcher/early_appends.h"
#include "replica/fetcher/epoch_starts.h"
#include "replica/fetcher/leader_client.h"
#include "replica/manager/partitions/partition.h"
#include "replica/state/leader_session.h"
#include "system/io/completions.h"
#include "system/io/reactor_balancer.h"

namespace castellan::store {
struct Context;
class ReplicaManager;
}  // namespace castellan::store

namespace castellan::fetcher {

struct Metrics;
class Throttle;
using store::Partition;

struct FetchReactors {
  std::vector<FetchReactor> all;
  io::ReactorBalancer* balancer = nullptr;  // none: there is only reactor 0
};

class Fetcher {
 public:
  Fetcher(store::Context& context, store::ReplicaManager& partitions, LeaderClient& leaders, Metrics& metrics,
          Throttle& throttle, const FetchReactors& reactors, NodeId leader);

  // Fetches the partition from now on, in its present leader epoch.
  void add(const TopicIdPartition& id);
  void remove(const TopicIdPartition& id);
  // Continues with a partition whose flush has succeeded or failed.
  void on_flushed(Partition& partition);
  void on_log_start_stored(const TopicIdPartition& id);
  // Ends the backoff, because the leader may have come back or moved.
  void on_image();
  // Sends nothing any more, and drops responses and timers.
  void stop() { completions_.stop(); }

  // Returns the most records that one of its partitions lacks.
  int64_t lag_max() const;
  size_t failed_partitions() const;

 private:
  struct Followed {
    int attempts = 0;  // since the last good response
    bool paused = false;
    bool is_left_out = false;  // it is paused until its flush ends
    int64_t lag = 0;
    std::optional<EpochGap> gap;  // The leader has reported epoch_starts for it.
    std::vector<log::EpochEntry> epoch_starts;
  };
  struct Divergence {
    int32_t leader_epoch = -1;
    int64_t offset = -1;
    MonotonicTime backoff_end;
  };
  using Response = wire::FetchResponse;
  using PartitionData = wire::FetchResponse::PartitionData;
  using Asked = std::function<const partition::FetchPosition*(const TopicIdPartition&)>;

  void send_soon();
  void send();
  void limit_wait_for_flushes();
  void send_whole();
  void send_apart();
  int32_t next_wait_ms();
  using OnResponse = std::function<void(const Result<Response>&, const EarlyAppends&)>;
  void ask(wire::FetchRequest request, size_t reactor, OnResponse done);
  void permit_early_appends(const wire::FetchRequest& request);
  void force_response_if_unhealthy(const Partition& partition);
  // Removes the partition from the session. No response that is in flight is appended to it.
  void stop_asking(const TopicIdPartition& id);
  void on_session_response(const Result<Response>& response, const EarlyAppends& early);
  void on_no_response(const Error& error);
  void take(const Response& response, const Asked& asked, const EarlyAppends& early);
  void take(Partition& partition, Followed& followed, const PartitionData& data, bool is_appended);
  Result<void> append(Partition& partition, const PartitionData& data, bool is_appended);
  Result<void> cut(Partition& partition, log::EpochEndOffset leader);
  // Raises an alert if that removes committed records.
  Result<void> truncate(Partition& partition, int64_t offset);
  Result<void> advance_log_start(Partition& partition, int64_t leader_log_start);
  // Returns true while the log end must not be reported, or the log must not be appended to.
  static bool waits_for_disk(const Partition& partition);
  // Returns how long the partition must still wait because it has diverged twice at the same offset.
  Duration divergence_backoff(const Partition& partition) const;
  void fetch_again(Partition& partition);
  void find_place(const TopicIdPartition& id);
  void begin_at_leaders_start(const TopicIdPartition& id);
  // --- remote_start.cc
  void start_from_remote_tier(Partition& partition, int64_t leader_log_start);
  // Returns the callback that continues with a prefix, unless the log or its leader changes first.
  std::function<void(Result<log::RemotePrefix>)> prefix_receiver(Partition& partition);
  Result<void> install_prefix(Partition& partition, log::RemotePrefix prefix);

  // Returns a function that returns the partition while it has this leader and this log end. After a change, that
  // function fetches again and returns null. Call it only from a callback that is bound to completions_.
  std::function<Partition*()> while_unchanged(Partition& partition);
  // Returns a callback that passes a query's value to `done`, unless the partition has changed. An error pauses it.
  template <class Done>
  auto query_callback(Partition& partition, Done done);
  // Returns whether the replica has lost records, and reaching the high watermark does not prove that it has them
  // again.
  static bool may_lack_committed(const Partition& partition);
  // Asks the leader for its log end. The replica has caught up if it has reached that offset.
  void compare_with_leaders_end(Partition& partition);
  void learn_epoch_starts(Partition& partition, EpochGap gap);
  void ask_offset(Partition& partition, LeaderClient::Position position,
                  std::function<void(Partition&, int64_t offset)> done);
  void pause(const TopicIdPartition& id, Followed& followed, const Error& error);
  void pause_for(const TopicIdPartition& id, Followed& followed, Duration time);
  void resume(const TopicIdPartition& id);
  // Returns the partition if this fetcher still copies it in that leader epoch, or null.
  Partition* still_followed(const TopicIdPartition& id, int32_t leader_epoch);
  partition::FetchPosition position_of(Partition& partition) const;
  static int32_t last_fetched_epoch(const Partition& partition);
  static bool ends_as_in(const Partition& partition, const partition::FetchPosition& asked);
  Followed* followed(const TopicIdPartition& id);

  store::Context& context_;
  store::ReplicaManager& partitions_;
  LeaderClient& leaders_;
  Metrics& metrics_;
  Throttle& throttle_;
  const FetchReactors& reactors_;
  NodeId leader_;
  io::Placement placement_;
  std::unordered_map<TopicIdPartition, Followed> followed_;
  // The last one of each partition. It outlives the entry in followed_, which a truncation on a worker removes.
  std::map<TopicIdPartition, Divergence> divergences_;
  std::set<TopicIdPartition> fresh_;     // to be asked for in the next request, whichever that is
  std::set<TopicIdPartition> apart_;     // asked for apart now
  std::set<TopicIdPartition> flushing_;  // the next request says that they have their records, so it waits for them
  std::optional<Deadlines::Id> flush_timer_;
  std::optional<MonotonicTime> waits_for_disk_since_;
  partition::LeaderSession session_;
  bool in_flight_ = false;
  bool send_posted_ = false;
  int apart_in_flight_ = 0;
  int64_t last_wait_ms_ = 0;
  int failures_ = 0;    // counts consecutive connection failures
  bool waits_ = false;  // after a failure
  io::Completions completions_;
};

}  // namespace castellan::fetcher
