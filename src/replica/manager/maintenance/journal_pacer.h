// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Flushes the logs that have entries in a journal, one after the other, so that the journal can drop those entries.
//
// Each log is flushed within a third of log.flush.offset.checkpoint.interval.ms, and sooner if the journal fills fast.
// Linux would otherwise write all logs back at once, and the journal's writes would wait behind them.
//
// Owner: ReplicaManager. Reactor 0.

#pragma once

#include <deque>
#include <map>
#include <unordered_set>

#include "replica/manager/partitions/partition.h"

namespace castellan::store {

struct Context;
class ReplicaManager;

class JournalPacer {
 public:
  JournalPacer(Context& context, ReplicaManager& partitions) : context_(context), partitions_(partitions) {}

  // Adds the partitions whose entries the start has found.
  void start();
  // Notes that the journal of that directory has an entry of the partition.
  void add(const std::string& directory, const TopicIdPartition& id);
  void stop() { is_stopped_ = true; }

 private:
  struct Pass {
    std::deque<TopicIdPartition> order;  // A tick is due while it is not empty.
    std::unordered_set<TopicIdPartition> members;
    MonotonicTime last_tick;
    uint64_t last_end = 0;
    double due = 0;  // the number of flushes
  };

  Duration period() const;
  void schedule(const std::string& directory);
  void tick(const std::string& directory);
  void drain(Partition& partition, bool is_urgent);
  void move_to_folder(Partition& partition);

  Context& context_;
  ReplicaManager& partitions_;
  std::map<std::string, Pass> passes_;  // by directory
  bool is_stopped_ = false;
};

}  // namespace castellan::store
