// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How RemoteLogManager reports a replica that keeps segments past local retention.

#include "broker/tier/remote_log_manager.h"
#include "log/segment.h"

namespace castellan::tier {

void RemoteLogManager::report_stall(Partition& partition, Replica& replica, int64_t expired_end) {
  const log::SegmentSet& local = partition.log()->segments();
  // A segment that has become due since the last pass has had no chance to leave.
  const int64_t overdue_end = std::min(expired_end, std::exchange(replica.expired_end, expired_end));
  const auto warning_due = std::exchange(replica.stall_warning_due, std::nullopt);
  if (overdue_end <= local.start_offset()) return metrics_.clear_overdue(partition.id());
  const Stall reason = stall_of(partition, replica);
  uint64_t bytes = 0;
  for (auto at = local.holding(local.start_offset()); at != local.end() && at->first < overdue_end; ++at) {
    // Replicas roll at different offsets, so a follower's last sealed segment may end in the leader's active one.
    if (reason != Stall::leader || local.end_of(at) < local.active_offset()) bytes += at->second->size();
  }
  metrics_.set_overdue(partition.topic(), partition.id(), reason, bytes);
  // These two also occur in a healthy cluster under load.
  if (reason == Stall::backlog || reason == Stall::leader) return;
  // Each start has a short stall, until the catalog is loaded and the owner is confirmed.
  constexpr std::chrono::minutes first_warning{1}, next_warning{10};
  const MonotonicTime now = context_.now().monotonic;
  const MonotonicTime due = warning_due.value_or(now + first_warning);
  replica.stall_warning_due = now < due ? due : now + next_warning;
  if (now < due) return;
  context_.lines.warn(fmt::format("{} keeps segments past local retention: {}", partition.name(),
                                  stall_texts[std::to_underlying(reason)].explanation));
}

// It follows the first local segment through the steps that remove it from the disk.
Stall RemoteLogManager::stall_of(Partition& partition, const Replica& replica) const {
  const TopicIdPartition id = partition.id();
  if (replica.catalog != Replica::Catalog::current) return Stall::catalog;
  if (!services_.owns_bucket()) return Stall::not_owner;
  if (const auto obstacle = first_snapshots_.obstacle(id)) return *obstacle;
  const log::SegmentSet& local = partition.log()->segments();
  const auto first = local.holding(local.start_offset());
  const int64_t end = local.end_of(first);
  if (services_.first_pending_upload(partition) >= end) return local_retention_.obstacle(partition);
  if (!partition.damage().empty() && partition.damage().front().first_offset < end) return Stall::damage;
  if (end > partition.last_stable_offset()) return Stall::uncommitted;
  if (services_.lacks_copy(partition)) return Stall::bad_copy;
  if (!partition.leads()) return Stall::leader;
  return local.is_sealed(first) ? uploads_.obstacle(id) : Stall::disk;
}

}  // namespace castellan::tier
