// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Tells the controller in which directory a replica really lies, where the metadata does not say so (KIP-858):
// gathered for a moment, sent together, tried again until the controller has taken it.
//
// Owner: Resignations. One loop.

#pragma once

#include <chrono>
#include <map>

#include "common/base/result.h"
#include "replica/manager/partitions/partition.h"

namespace castellan::wire {
struct AssignReplicasToDirsResponse;
}

namespace castellan::store {

struct Context;

class DirectoryAssignments {
 public:
  explicit DirectoryAssignments(Context& context) : context_(context) {}

  void report(const TopicIdPartition& partition, DirectoryId directory);
  // The partition went, or moved.
  void forget(const TopicIdPartition& partition) { waiting_.erase(partition); }
  // The controller has not confirmed a report yet.
  bool is_pending() const { return scheduled_; }

 private:
  void send_in(std::chrono::milliseconds delay);
  void send();
  void on_answer(const std::map<TopicIdPartition, DirectoryId>& sent, const Result<wire::AssignReplicasToDirsResponse>& response);

  Context& context_;
  std::map<TopicIdPartition, DirectoryId> waiting_;
  std::chrono::milliseconds backoff_{0};
  bool scheduled_ = false;
};

}  // namespace castellan::store
