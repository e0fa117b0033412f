// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/log_start.h"

#include "common/base/planted_fault.h"
#include "common/logging/logger.h"
#include "log/segment.h"
#include "remote/catalog/log_start.h"
#include "remote/catalog/retention.h"
#include "replica/manager/recovery/gap_copying.h"

namespace castellan::tier {

namespace {

std::optional<int32_t> epoch_in(const catalog::RemoteSegment& segment, int64_t offset) {
  const auto after = std::ranges::upper_bound(segment.epochs, offset, {}, &log::EpochEntry::start_offset);
  if (after == segment.epochs.begin() || offset >= segment.end_offset) return std::nullopt;
  return std::prev(after)->epoch;
}

// The segment with the offset before `known`. Of several histories, the latest one that fits has replaced the others.
SegmentPtr segment_before(const catalog::PartitionCatalog& segments, log::EpochEntry known) {
  SegmentPtr best;
  int32_t best_epoch = -1;
  for (const SegmentPtr& segment : segments.finished_holding(known.start_offset - 1)) {
    const int32_t epoch = epoch_in(*segment, known.start_offset - 1).value_or(-1);
    if (epoch > known.epoch || epoch <= best_epoch) continue;
    if (known.epoch != INT32_MAX && epoch_in(*segment, known.start_offset).value_or(known.epoch) != known.epoch)
      continue;
    best = segment;
    best_epoch = epoch;
  }
  return best;
}

// It fails until the download has succeeded.
Result<void> restore_epochs(Services& services, Partition& partition) {
  log::Log& log = *partition.log();
  const auto& entries = log.leader_epochs().entries();
  const log::EpochEntry known = entries.empty() ? log::EpochEntry{INT32_MAX, log.local().start_offset()} : entries[0];
  // The repair of a gap at the local start may need the remote tier, and thus the epochs of those offsets.
  const int64_t local_start = log.local().start_offset();
  const int64_t unknown_end = std::min(planted(Fault::retention_before_catalog_loaded) ? INT64_MAX : known.start_offset,
                                       store::end_of_gap_at(partition, local_start).value_or(local_start));
  if (unknown_end <= log.log_start_offset()) return {};
  const catalog::PartitionCatalog& segments = services.segments_of(partition.id());
  if (!segments.has_finished_between(log.log_start_offset(), unknown_end)) {
    // The checkpoint is from before the topic was tiered, when the first segment showed the log start.
    return raise_log_start(services, partition, std::min(unknown_end, local_start),
                           "neither its leader epochs nor the remote tier begin earlier");
  }
  const SegmentPtr source = segment_before(segments, known);
  if (!source) return {};
  const auto indexes = services.reader.indexes(source);
  if (!indexes) {
    if (indexes.error().code != ErrorCode::OPERATION_NOT_ATTEMPTED) {
      services.context.lines.complain(
          fmt::format("{} lacks the leader epochs of its remote tier: {}", partition.name(), indexes.error().message));
    }
    return unexpected(indexes.error());
  }
  log.local().restore_epochs((*indexes)->leader_epochs);
  if (entries.empty() || entries.front().start_offset >= known.start_offset) return {};
  logging::server.warn("{}: the leader epochs before offset {} are restored from the remote tier", partition.name(),
                       known.start_offset);
  services.partitions.flusher().flush(partition);
  partition.waiting.look();
  TRY_VOID(expect_online(partition));
  // That segment's writer may have lacked the earlier epochs too.
  return restore_epochs(services, partition);
}

// Warns if only a timestamp in the future keeps the first remote segment, and with it all later ones.
void warn_of_future_timestamp(Services& services, const Partition& partition, const catalog::RemoteSegment& first) {
  const int64_t now_ms = services.context.now().wall.milliseconds, retention_ms = partition.config().retention_ms;
  if (retention_ms < 0 || first.max_timestamp <= now_ms || first.event_timestamp >= now_ms - retention_ms) return;
  services.context.lines.warn(
      fmt::format("the remote segment of {} at offset {} has a timestamp in the future, {}, so retention.ms deletes "
                  "neither it nor a later segment yet. Check the producers' clocks, and lower "
                  "message.timestamp.after.max.ms. kafka-delete-records.sh deletes the records now",
                  partition.name(), first.start_offset, first.max_timestamp));
}

}  // namespace

Result<void> raise_log_start(Services& services, Partition& partition, int64_t offset, std::string_view why) {
  log::Log& log = *partition.log();
  offset = std::min(offset, log.high_watermark());
  if (offset <= log.log_start_offset()) return {};
  if (const auto raised = log.advance_log_start(offset); !raised) {
    services.partitions.on_storage_error(partition, raised.error());
    return expect_online(partition);
  }
  logging::server.info("{} starts at offset {} now: {}", partition.name(), offset, why);
  partition.waiting.look();
  services.partitions.store_log_start(partition, [](const Result<void>& /*stored*/) {});
  return expect_online(partition);
}

Result<void> reconcile_log_start(Services& services, Partition& partition) {
  if (!partition.config().remote.is_enabled) return {};
  TRY_VOID(restore_epochs(services, partition));
  log::Log& log = *partition.log();
  const catalog::PartitionCatalog& segments = services.segments_of(partition.id());
  const int64_t recorded = catalog::recorded_start(segments, history_of(log), log.local().start_offset());
  const int64_t deleted = catalog::start_after_deletions(segments, history_of(log), log.local().start_offset());
  return raise_log_start(services, partition, std::max(recorded, deleted),
                         "a leader has deleted the records before it");
}

// The writer of a valid segment had this log's history up to the segment's end. So its epochs describe this log too.
Result<void> adopt_uploaded_epochs(Services& services, Partition& partition) {
  log::Log& log = *partition.log();
  const catalog::PartitionCatalog& segments = services.segments_of(partition.id());
  const int64_t end = segments.covered_end(history_of(log));
  if (segments.finished_holding(end).empty()) return {};
  const SegmentPtr source = segments.first_valid_from(history_of(log), end);
  if (!source || source->end_offset > log.high_watermark()) return {};
  const auto indexes = services.reader.indexes(source);
  if (!indexes) return {};

  auto epochs = log::LeaderEpochCache::of((*indexes)->leader_epochs, source->end_offset);
  const auto last = epochs.latest();
  if (!last || last->epoch != epoch_in(*source, source->end_offset - 1)) return {};
  for (const log::EpochEntry& own : log.leader_epochs().entries()) {
    if (own.epoch > last->epoch) epochs.assign(own.epoch, own.start_offset);
  }
  epochs.truncate_from_start(log.log_start_offset());
  if (segments.covered_end({epochs, log.log_start_offset(), log.log_end_offset()}) <= end) return {};
  log.epoch_file().replace(std::move(epochs));
  logging::server.info("{}: the leader epochs before offset {} are taken from the remote tier", partition.name(),
                       source->end_offset);
  partition.waiting.look();
  services.partitions.flusher().flush(partition);
  return expect_online(partition);
}

Result<void> apply_total_retention(Services& services, Partition& partition) {
  CHECK(partition.leads(), "a follower applies the retention of {}", partition.name());
  const config::TopicConfig& config = partition.config();
  if (!config.delete_) return {};
  const log::SegmentSet& local = partition.log()->segments();
  catalog::RetentionInput input{.retention_ms = config.retention_ms,
                                .retention_bytes = config.retention_bytes,
                                .now = services.context.now().wall,
                                .local_start = local.start_offset()};
  const catalog::History history = services.trusted_history(partition);
  const catalog::PartitionCatalog& segments = services.segments_of(partition.id());
  // A local segment that is uploaded in part does not count, so that no byte counts twice.
  for (auto at = local.lower_bound(segments.uploaded_end(history)); at != local.end(); ++at)
    input.local_bytes_not_uploaded += at->second->size();
  const int64_t retained_start = catalog::retained_start(segments, history, input);
  if (const auto first = segments.next_from(history, retained_start))
    warn_of_future_timestamp(services, partition, *first->segment);
  return raise_log_start(services, partition, retained_start, "the remote segments before it have expired");
}

void record_log_start(Services& services, const Partition& leader) {
  const catalog::PartitionCatalog& segments = services.segments_of(leader.id());
  const catalog::History history = services.trusted_history(leader);
  if (!segments.has_finished_between(0, history.log_start)) return;
  if (catalog::recorded_start(segments, history) >= history.log_start) return;
  // A repeated record of an earlier segment could hide a later one from Apache Kafka.
  if (const auto last = segments.holding(history, segments.uploaded_end(history) - 1))
    services.metadata.publish(*last->segment, [](const Result<void>& /*published*/) {}, {log_start_of(leader)});
}

int64_t count_missing_offsets(const Services& services, const Partition& partition) {
  const log::Log& log = *partition.log();
  return services.segments_of(partition.id()).missing_offsets(history_of(log), log.segments().start_offset());
}

}  // namespace castellan::tier
