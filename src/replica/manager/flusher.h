// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Syncs logs on a worker, one flush of a log at a time; appends that come meanwhile share the next one. Where
// flush.messages or flush.ms ask for a flush, the records are neither committed nor acknowledged before it has ended.
// A flush that fails for lack of space or descriptors is repeated with backoff.
//
// Owner: Partitions. Reactor 0; flush_if_due and flush on any reactor that holds the partition's lock.

#pragma once

#include <deque>

#include "replica/manager/partition.h"

namespace castellan::store {

struct Context;
class Partitions;

class Flusher {
 public:
  Flusher(Context& context, Partitions& partitions) : context_(context), partitions_(partitions) {}

  // After an append, and before the partition's state hears of the new log end.
  void flush_if_due(Partition& partition);
  // All that the log has. Nobody waits for it, so such flushes take turns: what somebody does wait for queues behind
  // one of them at most, and only one holds descriptors.
  void flush(Partition& partition);
  // The log was truncated.
  void on_truncated(Partition& partition);
  // Records that wait for a flush are not committed.
  void limit_high_watermark(Partition& partition);
  // No flush of the partition begins until each hold is released.
  static void hold(Partition& partition) { ++partition.flush.holds; }
  void release(const TopicIdPartition& id);
  // No flush begins any more: closing the logs does the rest.
  void stop() { stopped_ = true; }

 private:
  void pass_to_reactor_0(Partition& partition);
  void start_next_required();
  void start_next_in_background();
  void start(Partition& partition, bool in_background = false);
  void finish(const LogId& log, const log::FlushTask& task, const Result<void>& result);
  void retry_later(Partition& partition);

  Context& context_;
  Partitions& partitions_;
  std::deque<TopicIdPartition> background_;
  std::deque<TopicIdPartition> required_;  // beyond those that may hold descriptors at a time
  size_t required_in_flight_ = 0;
  bool background_busy_ = false;
  bool stopped_ = false;
};

}  // namespace castellan::store
