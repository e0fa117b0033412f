// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the rest of the broker hears about its replicas. Each call comes after the change, inside the handler that made
// it, and on reactor 0 unless it says otherwise. The default is to ignore it.

#pragma once

#include <string>

#include "replica/manager/partitions/partition.h"

namespace castellan::store {

class ReplicaListener {
 public:
  virtual ~ReplicaListener() = default;

  // This broker begins or ceases to lead a partition of an internal topic.
  virtual void on_leadership(Partition& /*partition*/, bool /*leads*/) {}
  // The high watermark of such a partition has moved. On any reactor, with the partition's lock.
  virtual void on_committed(Partition& /*partition*/) {}
  // The partition has another leader, leader epoch or log.
  virtual void on_new_leader(Partition& /*partition*/) {}
  // Its topic begins or ceases to be compacted, to sync its appends, or to use the remote tier.
  virtual void on_reconfigured(Partition& /*partition*/) {}
  // The leader wants another ISR, so the controller must be asked.
  virtual void on_isr_wanted(Partition& /*partition*/, const partition::AlterPartition& /*wanted*/) {}
  // That ISR is in force. The response of the controller or the metadata has shown it, whichever came first.
  virtual void on_isr_changed(Partition& /*partition*/, int /*growth*/) {}

  // It serves again, or for the first time after a recovery.
  virtual void on_online(Partition& /*partition*/) {}
  // It is deleted, or is about to go offline.
  virtual void on_removed(const TopicIdPartition& /*id*/) {}
  // Its log was truncated at the end.
  virtual void on_truncated(Partition& /*partition*/) {}
  // A flush has ended, or has failed.
  virtual void on_flushed(Partition& /*partition*/) {}
  // The checkpoint of its log start was written.
  virtual void on_log_start_stored(Partition& /*partition*/) {}
  // Its log has other damaged ranges than before.
  virtual void on_damaged(Partition& /*partition*/) {}
  // Its log has bytes that nobody has checked for damage.
  virtual void on_unverified(Partition& /*partition*/) {}

  // A disk is full, so retention should not wait for its interval.
  virtual void on_disk_full() {}
  // A log directory went offline, and the controller should hear of it soon.
  virtual void on_directory_failed(const std::string& /*path*/) {}
  // No log directory is left, so the node must stop.
  virtual void on_all_directories_failed(const std::string& /*reason*/) {}
};

}  // namespace castellan::store
