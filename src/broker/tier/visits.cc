// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What RemoteLogManager does at a visit of one partition.

#include "broker/tier/log_start.h"
#include "broker/tier/remote_log_manager.h"
#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "log/segment.h"
#include "remote/catalog/retention.h"
#include "replica/manager/partitions/cold_reads.h"

namespace castellan::tier {

namespace {

constexpr std::chrono::milliseconds visit_retry_interval{500};

std::pair<uint64_t, int32_t> term_of(const Partition& partition) {
  return {partition.log_id().number, partition.leader_epoch()};
}

// No upload can replace a segment whose offsets have left the disk, and its failure may have been a bad download.
void forget_irreplaceable_distrust(Services& services, const Partition& leader) {
  const auto distrusted = services.distrusted.find(leader.id());
  if (distrusted == services.distrusted.end()) return;
  const catalog::PartitionCatalog& segments = services.segments_of(leader.id());
  const catalog::History history = services.trusted_history(leader);
  std::vector<Uuid> irreplaceable;
  for (const Uuid& id : distrusted->second) {
    const SegmentPtr segment = segments.find(id);
    if (!segment || segment->state != SegmentState::copy_finished) continue;
    const bool has_left_disk = segment->end_offset <= leader.log()->segments().start_offset();
    if (has_left_disk && !catalog::is_covered(segments, history, *segment)) irreplaceable.push_back(id);
  }
  for (const Uuid& id : irreplaceable) distrusted->second.erase(id);
}

// The operator can still restore those records, but their offsets are being given out again.
void warn_of_abandoned_segments(const Services& services, const Partition& replica) {
  const int64_t end = replica.log()->log_end_offset();
  if (!replica.leads() || !replica.config().remote.is_enabled || store::awaits_archive(replica)) return;
  if (!services.segments_of(replica.id()).has_finished_between(end, INT64_MAX)) return;
  logging::server.warn(
      "{} leads with a log that ends at offset {}, and does not serve the later records of the remote tier. "
      "`castellan restore replica` brings them back",
      replica.name(), end);
}

}  // namespace

void RemoteLogManager::visit(const TopicIdPartition& id) {
  const catalog::PartitionCatalog& segments = services_.segments_of(id);
  if (deleted_topics_.is_deleted_here(id) && metadata_.is_loaded(id) && !deletions_.has_queue(id)) {
    if (!segments.empty()) descriptions_.on_segments_deleted(id.topic);
    deletions_.add(id, segments.all(), {.deletion = catalog::DeletionCause::topic_deleted});
  }
  Partition* partition = online(id);
  if (!partition || !partition->leads()) metrics_.clear(id);
  if (!partition) {
    metrics_.set_blocked(id, std::nullopt);
    // The next pass comes back to a replica that is offline or stalled.
    if (services_.partitions.table().find(id)) replicas_.try_emplace(id);
    else forget(id);
    return;
  }
  if (!partition->config().remote.is_enabled && segments.count() == 0) return forget(id);
  if (partition->config().remote.is_enabled) store_log_start(*partition);
  replicas_[id].leads = partition->leads();
  descriptions_.on_visit(*partition, surroundings_.has_lease());
  report_block(*partition, replicas_[id]);
  if (store::awaits_archive(*partition) && !context_.image().topics.by_name(catalog::metadata_topic))
    return empty_leaders_.visit(*partition);
  if (store::awaits_archive(*partition)) {
    const bool was_loading = replicas_[id].catalog == Replica::Catalog::loading;
    if (was_loading && replicas_[id].reports_stall) {
      context_.lines.warn(fmt::format("{} may lack uploaded records, and serves nothing while it waits for {}-{}",
                                      partition->name(), catalog::metadata_topic, metadata_.index_of(id)));
    }
    if (!catch_up(*partition, replicas_[id])) empty_leaders_.visit_without_catalog(*partition);
  }
  if (!catch_up(*partition, replicas_[id]) && !replicas_[id].reports_stall) return;

  // The age of a segment is in its index, which may be cold.
  const auto expired_end = std::make_shared<Result<int64_t>>(-1);
  const auto current = [this, id, term = term_of(*partition)] {
    Partition* same = online(id);
    return same != nullptr && term_of(*same) == term && replicas_.contains(id) ? same : nullptr;
  };
  store::look_up_without_waiting(
      context_,
      [this, current, expired_end] {
        Partition* same = current();
        *expired_end = same && same->config().remote.is_enabled ? local_retention_.expired_end(*same) : -1;
      },
      [this, id, current, expired_end] {
        Partition* same = current();
        if (!same) return;
        if (!*expired_end)
          context_.lines.complain(fmt::format("local retention of {}: {}", same->name(), expired_end->error().message));
        Replica& replica = replicas_.at(id);
        if (std::exchange(replica.reports_stall, false)) report_stall(*same, replica, expired_end->value_or(-1));
        if (!catch_up(*same, replica)) return;
        if (store::awaits_archive(*same)) return empty_leaders_.visit(*same);
        if (!visit_replica(*same, replica, expired_end->value_or(-1))) visit_after(id, visit_retry_interval);
      });
}

bool RemoteLogManager::catch_up(Partition& partition, Replica& replica) {
  if (std::exchange(replica.term, term_of(partition)) != term_of(partition))
    replica.catalog = Replica::Catalog::outdated;
  // The metadata topic is read again after it has lost records.
  if (replica.catalog == Replica::Catalog::current && !metadata_.is_loaded(partition.id()))
    replica.catalog = Replica::Catalog::outdated;
  if (replica.catalog != Replica::Catalog::outdated) return replica.catalog == Replica::Catalog::current;
  replica.catalog = Replica::Catalog::loading;
  metadata_.catch_up(partition.id(), [this, id = partition.id(), term = replica.term] {
    const auto found = replicas_.find(id);
    if (found == replicas_.end() || found->second.term != term) return;
    found->second.catalog = Replica::Catalog::current;
    if (Partition* loaded = online(id)) {
      warn_of_abandoned_segments(services_, *loaded);
      loaded->waiting.look();
    }
    visit_after(id, {});
  });
  if (planted(Fault::retention_before_catalog_loaded) && partition.leads())
    std::ignore = reconcile_log_start(services_, partition);
  return false;
}

Result<void> RemoteLogManager::visit_replica(Partition& partition, Replica& replica, int64_t expired_end) {
  CHECK(replica.catalog == Replica::Catalog::current && replica.term == term_of(partition),
        "{} is visited with an outdated catalog", partition.name());
  const bool is_in_pass = replica.is_in_pass;
  log::Log& log = *partition.log();
  replica.flushed_segment = log.segments().holding(log.recovery_point())->first;
  TRY_VOID(reconcile_log_start(services_, partition));
  if (is_in_pass) TRY_VOID(adopt_uploaded_epochs(services_, partition));
  TRY_VOID(first_snapshots_.check(partition));
  auto visited = partition.leads() ? visit_leader(partition, replica) : visit_follower(partition, replica, expired_end);
  replica.is_in_pass = false;
  if (!visited) return visited;
  // Otherwise a limit of 0 would roll the log after each append.
  if (is_in_pass && expired_end == log.log_end_offset()) TRY_VOID(roll(partition));
  if (!first_snapshots_.obstacle(partition.id())) local_retention_.start(partition, expired_end);
  return {};
}

Result<void> RemoteLogManager::visit_leader(Partition& partition, Replica& replica) {
  const TopicIdPartition id = partition.id();
  const config::RemoteLogConfig config = partition.config().remote;
  const catalog::PartitionCatalog& segments = services_.segments_of(id);
  // A broker without its lease may be a former leader with outdated settings.
  const bool may_delete = surroundings_.has_lease();
  if (!may_delete) visit_after(id, visit_retry_interval);
  if (replica.is_in_pass) forget_irreplaceable_distrust(services_, partition);
  // Each record of the catalog brings a visit, so what looks at the whole remote log waits for the pass.
  if (may_delete && config.is_enabled && replica.is_in_pass && !ownership_.is_second_cluster())
    TRY_VOID(apply_total_retention(services_, partition));
  if (config.is_enabled) owner_deletions_.on_visit(partition, replica.is_in_pass);
  const bool deletes_all = !config.is_enabled && config.deletes_on_disable;
  const catalog::History history = services_.trusted_history(partition);
  std::vector<SegmentPtr> garbage;
  if (replica.is_in_pass || !deletions_.has_queue(id))
    garbage = deletes_all ? segments.all() : catalog::garbage(segments, history, uploads_.running(id));
  const auto cause = deletes_all ? catalog::DeletionCause::tiering_disabled : catalog::DeletionCause::garbage;
  if (may_delete && deletes_all && !garbage.empty()) descriptions_.on_segments_deleted(id.topic);
  if (may_delete) deletions_.add(id, garbage, {log_start_of(partition), cause}, deletes_all ? nullptr : &history);
  if (may_delete && replica.is_in_pass && garbage.empty()) record_log_start(services_, partition);
  if (config.copies()) {
    const int64_t needed = replica.prefix_requests ? replica.prefix_requests->needed_segment : -1;
    const int64_t overdue_from = std::max(track_upload_lag(partition, replica), needed);
    if (overdue_from == partition.log()->segments().active_offset()) TRY_VOID(roll(partition));
    TRY_VOID(uploads_.start(partition, overdue_from));
  } else {
    replica.first_appends.clear();
  }
  if (replica.is_in_pass) note_levels(partition, replica, garbage);
  return {};
}

Result<void> RemoteLogManager::visit_follower(Partition& partition, Replica& replica, int64_t expired_end) {
  constexpr int passes_for_the_leader = 2;
  const TopicIdPartition id = partition.id();
  const log::SegmentSet& local = partition.log()->segments();
  replica.first_appends.clear();
  replica.visited_at.reset();
  replica.prefix_requests.reset();
  const int64_t pending = services_.first_pending_upload(partition);
  // The leader replaces a bad copy only if it still has those records, and if its own deletion is due.
  const bool needs_copy = pending < expired_end && services_.lacks_copy(partition);
  if (needs_copy && replica.missing_copy.offset < local.start_offset()) replica.missing_copy = {.offset = pending};
  if (needs_copy && replica.missing_copy.passes >= passes_for_the_leader)
    TRY_VOID(uploads_.start(partition, INT64_MAX));
  if (!replica.is_in_pass) return {};
  if (needs_copy) ++replica.missing_copy.passes;
  // The failure may have been a bad download, so a follower that has no other copy verifies it again.
  if (!uploads_.is_busy(id) && pending < local.end_of(local.begin())) services_.distrusted.erase(id);
  // The leader rolls by that bound. One long segment here would span thousands of its uploads.
  const bool bounds_lag = context_.server().milliseconds("castellan.remote.upload.lag.max.ms").count() >= 0;
  if (bounds_lag && pending > std::max(local.active_offset(), local.start_offset())) TRY_VOID(roll(partition));
  return {};
}

int64_t RemoteLogManager::track_upload_lag(Partition& partition, Replica& replica) {
  const log::SegmentSet& local = partition.log()->segments();
  const MonotonicTime now = context_.now().monotonic;
  const MonotonicTime last_visit = std::exchange(replica.visited_at, now).value_or(now);
  const auto limit = context_.server().milliseconds("castellan.remote.upload.lag.max.ms");
  const int64_t pending = services_.first_pending_upload(partition);
  std::map<int64_t, MonotonicTime> first_appends;
  int64_t overdue_from = -1;
  for (auto at = local.holding(pending); at != local.end() && pending < local.end_offset(); ++at) {
    if (at->second->size() == 0) continue;
    const auto known = replica.first_appends.find(at->first);
    const MonotonicTime since = known == replica.first_appends.end() ? last_visit : known->second;
    first_appends[at->first] = since;
    if (limit.count() >= 0 && now - since >= limit) overdue_from = at->first;
  }
  replica.first_appends = std::move(first_appends);
  return overdue_from;
}

void RemoteLogManager::note_levels(const Partition& partition, const Replica& replica,
                                   std::span<const SegmentPtr> garbage) {
  const log::SegmentSet& local = partition.log()->segments();
  const auto size = catalog::remote_size(services_.segments_of(partition.id()), services_.trusted_history(partition));
  Levels levels{.delete_lag_segments = std::ssize(garbage),
                .remote_bytes = static_cast<int64_t>(size.bytes),
                .remote_segments = size.segments,
                .missing_offsets = count_missing_offsets(services_, partition)};
  for (const SegmentPtr& segment : garbage) levels.delete_lag_bytes += segment->size;
  for (const auto& [base, since] : replica.first_appends) {
    const auto lag = std::chrono::duration_cast<std::chrono::seconds>(context_.now().monotonic - since);
    levels.upload_lag_seconds = std::max<int64_t>(levels.upload_lag_seconds, lag.count());
    if (base == local.active_offset()) continue;
    ++levels.copy_lag_segments;
    levels.copy_lag_bytes += static_cast<int64_t>(local.holding(base)->second->size());
  }
  metrics_.set(partition.topic(), partition.id(), levels);
  if (levels.missing_offsets == 0) return;
  adoption_.fill_gaps(partition);
  context_.lines.complain(
      fmt::format("{} has {} offsets between its log start {} and its local start {} in neither tier", partition.name(),
                  levels.missing_offsets, partition.log()->log_start_offset(), local.start_offset()));
}

// The files of a tiered log do not show its start, so the checkpoint always has an entry for it.
void RemoteLogManager::store_log_start(Partition& partition) {
  if (partition.stored_log_start() < partition.log()->log_start_offset())
    services_.partitions.store_log_start(partition, [](const Result<void>& /*stored*/) {});
}

Result<void> RemoteLogManager::roll(Partition& partition) {
  log::Log& log = *partition.log();
  if (log.segments().active().size() == 0 || log.has_unsynced_change()) return {};
  if (const auto rolled = log.roll(context_.now().wall); !rolled) {
    context_.lines.complain(fmt::format("{} cannot roll a new segment: {}", partition.name(), rolled.error().message));
    services_.partitions.on_storage_error(partition, rolled.error());
  } else {
    services_.partitions.flusher().flush(partition);
  }
  return expect_online(partition);
}

Partition* RemoteLogManager::uploader(const TopicIdPartition& id) {
  Partition* partition = online(id);
  const auto found = replicas_.find(id);
  if (!partition || found == replicas_.end() || !partition->config().remote.copies() || first_snapshots_.obstacle(id))
    return nullptr;
  const bool is_current = found->second.term == term_of(*partition) && metadata_.is_loaded(id) &&
                          found->second.catalog == Replica::Catalog::current;
  return is_current ? partition : nullptr;
}

}  // namespace castellan::tier
