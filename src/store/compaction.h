// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides which compacted log is cleaned next, and has it cleaned on a worker: the dirtiest first, one at a time, so
// that memory is bounded by log.cleaner.dedupe.buffer.size. When nothing is due it looks again after log.cleaner.backoff.ms.
// Retention of compacted logs (cleanup.policy=compact,delete) goes with each look, as in Apache Kafka: never under a running task, and not at
// all with log.cleaner.enable=false.
//
// Owner: broker/. One loop; only CleanTask::run is elsewhere.

#pragma once

#include <atomic>
#include <memory>

#include "store/partition.h"

namespace castellan::log {
class CleanTask;
struct CleanCandidate;
}

namespace castellan::store {

struct Context;
class Maintenance;
class Partitions;

class Compaction {
 public:
  Compaction(Context& context, Partitions& partitions, Maintenance& maintenance)
      : context_(context), partitions_(partitions), maintenance_(maintenance) {}

  void start();
  // The task that runs ends soon, without a result.
  void stop();
  // The partition's log was cut, or is gone: so may be the damage that kept it from being compacted.
  void try_again(const PartitionId& id) { uncleanable_.erase(id); }

 private:
  void look();
  void look_later();
  // Nothing: it is not to be compacted.
  std::optional<Result<log::CleanCandidate>> candidate(Partition& partition);
  void clean_dirtiest();
  void clean(Partition& partition, const log::CleanCandidate& candidate, int round = 1);
  void finish(const LogId& log, log::CleanTask& task, int round);

  Context& context_;
  Partitions& partitions_;
  Maintenance& maintenance_;
  std::shared_ptr<std::atomic<bool>> cancelled_ = std::make_shared<std::atomic<bool>>(false);
  std::set<PartitionId> uncleanable_;  // damaged: said once, left alone until try_again
};

}  // namespace castellan::store
