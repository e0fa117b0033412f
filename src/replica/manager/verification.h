// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds damage before a reader does: segments that an earlier process wrote are checked once after a start, a piece at
// a time on a worker, with pauses that leave the disk to clients. Damage goes to the node's log by file and position,
// at a bounded rate, and to the metrics. When all is checked nothing runs any more.
//
// Owner: broker/. One loop; only VerifyTask::run is elsewhere.

#pragma once

#include <set>

#include "replica/manager/partition.h"

namespace castellan::store {

struct Context;
class ReplicaManager;

class Verification {
 public:
  Verification(Context& context, ReplicaManager& partitions) : context_(context), partitions_(partitions) {}

  // The partitions whose logs are open now.
  void start();
  // One more, whose log was opened since or is under suspicion.
  void add(const TopicIdPartition& id);
  void stop() { running_ = false; }

 private:
  void next();
  void finish(const LogId& log, log::VerifyTask& task, Duration took);

  Context& context_;
  ReplicaManager& partitions_;
  std::set<TopicIdPartition> waiting_;
  bool running_ = false;
  bool busy_ = false;  // with a piece, or with the pause after it
};

}  // namespace castellan::store
