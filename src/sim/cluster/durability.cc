// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/durability.h"

#include "sim/cluster/replica_files.h"

namespace castellan::sim::cluster {

void cut_power_and_check(Environment& environment, Cluster& cluster, BrokerMachine& broker) {
  // A repair swaps a segment, as compaction does, and only the next start completes a swap.
  if (environment.plan.damages_records()) return broker.lose_power();
  io::MemoryFileSystem& files = broker.disk().memory();
  std::map<std::string, std::vector<BatchPosition>> synced;  // by folder
  for (const TopicPartition& name : cluster.partitions()) {
    const log::Log* log = cluster.log_of(broker.id(), name);
    if (!log || log->failed() || log->config().cleanup_compact) continue;
    auto& batches = synced[log->folder().directory()] =
        find_batches(files, environment.flipped_headers, log->folder().directory());
    const int64_t start = std::max(log->log_start_offset(), log->segments().start_offset());
    std::erase_if(batches, [&](const BatchPosition& batch) {
      return !batch.intact || batch.base_offset < start || batch.base_offset >= log->recovery_point();
    });
  }
  broker.lose_power();
  for (const auto& [folder, batches] : synced) {
    std::set<int64_t> left;
    for (const BatchPosition& batch : find_batches(files, environment.flipped_headers, folder)) {
      if (batch.intact) left.insert(batch.base_offset);
    }
    for (const BatchPosition& batch : batches) {
      if (left.contains(batch.base_offset)) continue;
      environment.report.violate("durability",
                                 "broker {} has lost offset {} of {}, which was before the recovery point", broker.id(),
                                 batch.base_offset, batch.path);
    }
  }
}

}  // namespace castellan::sim::cluster
