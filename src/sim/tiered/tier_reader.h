// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A consumer of the tiered topics that reads from any replica, and compares each response with that replica's log start
// and leader epochs. It reads the topic of the transactions with read_committed. One thread.

#pragma once

#include "sim/cluster/cluster.h"
#include "sim/workloads/workloads.h"

namespace castellan::sim::cluster {

class TierReader {
 public:
  TierReader(Cluster& cluster, Workloads& workloads)
      : environment_(workloads.clients.environment), cluster_(cluster), workloads_(workloads) {}

  // It reads from random offsets until the storm ends.
  void start(std::vector<TopicPartition> partitions);
  // It reads each replica from its log start to its high watermark.
  void read_everything();
  // It names a replica that has not been read to its end, or is empty.
  std::string unfinished() const;
  // All replicas of that partition of the transactions lose their disks. A commit from that offset on may be undone.
  void lose_markers_from(int32_t index, int64_t offset);

  // The store has lost these offsets while they were still local, and then all replicas have lost their disks.
  std::set<std::pair<TopicPartition, int64_t>> lost_in_both_tiers;

 private:
  struct Scan {
    TopicPartition name;
    int broker = 0;
    int64_t position = 0;
    int64_t end = 0;
    int fetches_left = INT32_MAX;
    bool reads_committed = false;  // in its last fetch
    ErrorCode last_error = ErrorCode::NONE;
    ClientConnection connection;
  };
  struct Fetched {
    Bytes batches;
    std::multimap<int64_t, int64_t> aborted;  // the first offsets, and their producer ids
  };
  // A log has only grown while this stays the same.
  using Version = std::tuple<int, uint64_t, uint64_t>;

  void sample();
  void begin(Scan scan);
  void fetch(Scan& scan);
  void check(Scan& scan, const log::Log& log, const Fetched& fetched);
  void check_outcomes(const Scan& scan, Fetched fetched);
  void check_time_search(Scan& scan, const record::BatchView& batch);
  // The second is null if the replica is not online.
  std::pair<Version, const log::Log*> replica_of(const Scan& scan);

  Environment& environment_;
  Cluster& cluster_;
  Workloads& workloads_;
  std::vector<TopicPartition> partitions_;
  std::deque<Scan> scans_;
  std::map<std::pair<int32_t, int64_t>, bool> is_aborted_;  // by partition and base offset, as the first response said
  std::map<std::pair<int32_t, int64_t>, int64_t> producers_;  // of those batches
  std::set<std::tuple<int32_t, int64_t, int64_t>> markers_;   // partition, producer id and offset
};

}  // namespace castellan::sim::cluster
