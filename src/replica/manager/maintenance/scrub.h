// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Finds damage before a reader does, a piece at a time on a worker. Segments that an earlier process wrote are verified
// once, with pauses that leave the disk to clients. The scrub reads all logs again and again at a low rate
// (castellan.log.scrub.bytes.per.second), so that damage is repaired before a second replica has it too.
//
// Owner: broker/. One loop; only VerifyTask::run is on a worker.

#pragma once

#include "replica/manager/partitions/partition.h"

namespace castellan::store {

struct Context;
class ReplicaManager;

class Scrub {
 public:
  Scrub(Context& context, ReplicaManager& partitions) : context_(context), partitions_(partitions) {}

  // Verifies the logs that are open now, and begins the passes.
  void start();
  // A log was opened since, or is under suspicion.
  void verify(const TopicIdPartition& id);
  void stop() { is_running_ = false; }

 private:
  void verify_next();
  void scrub_next();
  void run(Partition& partition, log::VerifyTask task);
  void finish(const LogId& log, log::VerifyTask& task, Duration took);

  Context& context_;
  ReplicaManager& partitions_;
  std::set<TopicIdPartition> unverified_;
  TopicIdPartition at_;  // The pass continues with this partition, or with the next one.
  int64_t bytes_per_second_ = 0;
  bool is_running_ = false;
  bool is_verifying_ = false;  // a piece, or the pause after it
};

}  // namespace castellan::store
