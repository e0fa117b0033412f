// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Asks the controller for the in-sync replicas that leaders here want (KIP-497): gathered while a request is in flight,
// one request at a time, tried again until the controller has responded for each partition.
//
// Owner: Replication. One loop.

#pragma once

#include <map>

#include "common/base/result.h"
#include "replica/manager/partitions/partition.h"
#include "replica/state/partition_state.h"

namespace castellan::wire {
struct AlterPartitionResponse;
}

namespace castellan::store {
struct Context;
class Partition;
class ReplicaManager;
}  // namespace castellan::store

namespace castellan::fetcher {

struct Metrics;

class IsrChanges {
 public:
  IsrChanges(store::Context& context, store::ReplicaManager& partitions, Metrics& metrics)
      : context_(context), partitions_(partitions), metrics_(metrics) {}

  // Replaces what was asked for before and not sent yet.
  void ask(const TopicIdPartition& id, partition::AlterPartition wanted);
  void forget(const TopicIdPartition& id) { waiting_.erase(id); }
  // Counts and logs a change that has taken effect.
  void on_changed(const store::Partition& partition, int growth);

  // The controller has a later leader epoch than this broker's metadata, so another broker may lead the partition.
  std::function<void()> on_fenced_leader_epoch;

 private:
  using Sent = std::map<TopicIdPartition, partition::AlterPartition>;

  void send_soon();
  void send_in(Duration delay);
  void send();
  void on_response(const Sent& sent, const Result<wire::AlterPartitionResponse>& response);
  void on_result(const TopicIdPartition& id, const partition::AlterPartition& asked,
                 const partition::AlterPartitionResult& result);

  store::Context& context_;
  store::ReplicaManager& partitions_;
  Metrics& metrics_;
  Sent waiting_;
  bool busy_ = false;  // a request is in flight or will be sent
  Duration backoff_{};
};

}  // namespace castellan::fetcher
