// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Deletes the local segments of a tiered replica by local.retention.*, and sealed segments that are damaged.
//
// A segment goes only when all of this holds, on each replica by itself:
//   - Valid remote segments of this log's history have its offsets, and end at or below the high watermark.
//   - The store has shown the objects of those segments just now. A segment with many copies takes several rounds.
//   - The leader epochs, and the producer snapshot at the new local start, are on disk.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/first_snapshots.h"

namespace castellan::tier {

class LocalRetention {
 public:
  LocalRetention(Services& services, FirstSnapshots& snapshots) : services_(services), snapshots_(snapshots) {}

  // The offset below which the replica needs no local records. It may read the segments' indexes.
  Result<int64_t> expired_end(Partition& partition) const;
  // It does nothing while the partition's last round is running, or for a task interval after a store error.
  void start(Partition& partition, int64_t expired_end);
  // It verifies the copies of all local offsets in turn, and deletes nothing. A store error ends it.
  void verify_copies(const Partition& partition);
  // Why the first local segment is not deleted, although it is due and uploaded.
  Stall obstacle(const Partition& partition) const;
  void forget(const TopicIdPartition& id) { progress_.erase(id); }

 private:
  struct Round {
    LogScope scope;
    uint64_t truncations = 0;
    int64_t local_start = 0;  // the new one
    std::set<Uuid> verified;
    bool is_partial = false;  // Further copies of the first segment are left for the next round.
    bool deletes_damage = false;
    bool rescans = false;  // The remote copy has confirmed the snapshot behind that damage.
    size_t unfinished_checks = 0;
    std::optional<Stall> obstacle;
  };
  // What the rounds since the last deletion have found.
  struct Progress {
    Stall obstacle = Stall::backlog;
    std::set<Uuid> verified;  // in partial rounds
    MonotonicTime verified_until{INT64_MIN};
  };
  using RoundPtr = std::shared_ptr<Round>;

  bool may_delete(const Partition& partition) const;
  bool waits_for_log_start(const Partition& partition) const;
  std::vector<SegmentPtr> copies_below(const Partition& partition, int64_t offset) const;
  void verify_copies_from(const LogScope& scope, int64_t offset);
  void distrust(const catalog::RemoteSegment& segment, const Error& reason);
  void on_verified(const RoundPtr& round, const SegmentPtr& segment, const Result<void>& verified);
  void on_local_snapshot(const RoundPtr& round, const Result<log::SnapshotTask::Snapshot>& local);
  void on_snapshot(const RoundPtr& round, const Result<log::SnapshotTask::Snapshot>& snapshot);
  void on_checked(const RoundPtr& round, std::optional<Stall> obstacle);
  Partition* unchanged(const Round& round) const;
  Result<void> delete_segments(Partition& partition, const Round& round);

  Services& services_;
  FirstSnapshots& snapshots_;
  std::map<TopicIdPartition, Progress> progress_;
  std::set<TopicIdPartition> running_;
  std::set<TopicIdPartition> verifying_;
};

}  // namespace castellan::tier
