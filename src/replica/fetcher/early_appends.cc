// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/fetcher/early_appends.h"

#include "replica/fetcher/epoch_starts.h"
#include "replica/manager/maintenance/write_group.h"
#include "replica/manager/replica_manager.h"

namespace castellan::fetcher {
namespace {

bool is_permitted(const store::Partition& partition, const void* fetcher) {
  const store::FetchPermit& permit = partition.fetch_permit();
  if (permit.fetcher != fetcher || partition.offline() || partition.leads()) return false;
  const log::Log& log = *partition.log();
  const auto latest = log.leader_epochs().latest();
  return permit.log_number == partition.log_id().number && permit.leader_epoch == partition.leader_epoch() &&
         permit.offset == log.log_end_offset() && permit.last_fetched_epoch == (latest ? latest->epoch : -1);
}

// An empty log may have to start elsewhere. A log that must be flushed holds up the fetcher's next request.
bool is_ordinary(const store::Partition& partition, NodeId self) {
  const log::Log& log = *partition.log();
  return !partition.appends_on_reactor_0() && log.log_end_offset() > log.log_start_offset() &&
         !partition.is_being_added(self) && !partition.flushes_appends() && !partition.awaits_disk() &&
         !partition.replica().awaits_checkpoints();
}

}  // namespace

// A leader that has learned of a later epoch meanwhile may have truncated its log: what has that epoch is fetched under
// it.
Result<log::AppendResult> append_fetched(store::Context& context, store::Partition& partition,
                                         const wire::FetchResponse::PartitionData& data) {
  const BytesView batches = log::confirmed_batches(data.records.view, true);
  return context.write_group->append(partition, batches, [&] {
    return partition.log()->append_as_follower(batches, context.clock.wall(), partition.leader_epoch() + 1);
  });
}

EarlyAppends append_early(store::PartitionAccess& access, store::ReplicaManager& partitions, const void* fetcher,
                          const wire::FetchResponse& response) {
  EarlyAppends done;
  if (response.error_code != 0) return done;
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      const bool diverges = data.diverging_epoch.epoch >= 0 || data.diverging_epoch.end_offset >= 0;
      if (data.error_code != 0 || diverges || data.records.view.empty()) continue;
      const auto found = access.hosted({TopicId{topic.topic_id}, data.partition_index});
      if (!found) continue;
      const auto partition = access.lock(found);
      if (!is_permitted(*partition, fetcher) || !is_ordinary(*partition, access.context().node_id)) continue;
      log::Log& log = *partition->log();
      if (log.log_end_offset() <= data.log_start_offset) continue;  // The log may have to be emptied first.
      if (find_epoch_gap(log, data.records.view)) continue;
      partition->step(store::Replica::MatchedLeader{partition->leader_epoch()});
      const auto appended = append_fetched(access.context(), *partition, data);
      if (!appended) {
        // The fetcher tries again and deals with the error. This one must not go unnoticed if that attempt succeeds.
        if (appended.error().code == ErrorCode::KAFKA_STORAGE_ERROR)
          partitions.on_append_error(*partition, appended.error());
        continue;
      }
      if (appended->bytes == 0) continue;
      partitions.after_fetch(*partition, data.high_watermark);
      done.ends[partition->id()] = {partition->log_id().number, partition->leader_epoch(), log.log_end_offset()};
      done.bytes += appended->bytes;
    }
  }
  access.context().write_group->finish();  // The fetcher can then send its next request at once.
  return done;
}

}  // namespace castellan::fetcher
