// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a change of the metadata or of the settings does to a replica. Only this class adds replicas to the table, and
// removes them while the broker runs. ImageApplier decides the order.
//
// Owner: ReplicaManager. Reactor 0. A replica that cannot follow a change goes offline.

#pragma once

#include <tuple>

#include "common/config/server_config.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

class ReplicaUpdates {
 public:
  ReplicaUpdates(Context& context, ReplicaManager& partitions, ReplicaListener& listener, PartitionTable& table,
                 DuePartitions& due)
      : context_(context),
        partitions_(partitions),
        logs_(partitions.logs()),
        listener_(listener),
        table_(table),
        due_(due) {}

  // Adds the replica if it is new. `old`: the partition was in the metadata before this process started.
  void update(const image::Topic& topic, int32_t index, const image::Partition& metadata, bool old);
  // No worker may be opening its log.
  void remove(const TopicIdPartition& id);
  void apply_config(Partition& partition);
  // Each leader learns which of its followers may be in the ISR.
  void on_brokers_changed();

 private:
  void apply_metadata(Partition& partition, const image::Partition& metadata);

  Context& context_;
  ReplicaManager& partitions_;
  LogManager& logs_;
  ReplicaListener& listener_;
  PartitionTable& table_;
  DuePartitions& due_;
  // The last result of apply_config, which the topic's next partition uses again.
  struct {
    std::tuple<TopicId, Offset, config::ServerConfigPtr> source;
    config::TopicConfig config;
  } last_config_;
};

}  // namespace castellan::store
