// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads all logs again and again at a low rate (castellan.log.scrub.bytes.per.second), so that damage is found, and
// repaired, before a consumer meets it or a second replica is damaged in the same place.
//
// Owner: broker/. One loop; only VerifyTask::run is on a worker.

#pragma once

#include "replica/manager/partition.h"

namespace castellan::store {

struct Context;
class ReplicaManager;

class Scrub {
 public:
  Scrub(Context& context, ReplicaManager& partitions) : context_(context), partitions_(partitions) {}

  void start();
  void stop() { stopped_ = true; }

 private:
  void next();
  void next_in(Duration delay);
  void finish(const LogId& log, log::VerifyTask& task);

  Context& context_;
  ReplicaManager& partitions_;
  TopicIdPartition at_;  // the pass goes on with this partition, or with the one behind it
  int64_t bytes_per_second_ = 0;
  bool stopped_ = false;
};

}  // namespace castellan::store
