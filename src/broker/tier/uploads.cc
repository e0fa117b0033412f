// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/uploads.h"

#include "common/base/saturating.h"
#include "common/logging/logger.h"
#include "log/segment.h"
#include "replica/manager/partitions/cold_reads.h"

namespace castellan::tier {

namespace {

constexpr std::chrono::milliseconds quota_poll_interval{100};
// A segment that was sealed just now is committed a moment later, and nothing reports that.
constexpr std::chrono::milliseconds commit_poll_interval{500};
constexpr int failures_of_an_outage = 3;
// Uploads must also go on with a store that refuses only deletions.
constexpr std::chrono::minutes outage_retry_interval{10};

// As in Apache Kafka, a segment without timestamps has the time of its file.
Result<int64_t> largest_timestamp_of(log::Log& log, log::Segment& segment) {
  TRY(const int64_t largest, segment.load_largest_timestamp());
  return largest >= 0 ? largest : log.folder().files().modified_ms(segment.path());
}

// No repair covers damage below the log start, so the upload begins behind it. The result is an offset and its
// position. It is only a claim, which SegmentEncoder checks.
std::pair<int64_t, uint64_t> upload_start(const log::Log& log, const log::Segment& segment) {
  std::pair<int64_t, uint64_t> start{segment.base_offset(), 0};
  for (const log::DamagedRange& range : log.integrity().damaged_ranges()) {
    if (range.length > 0 && range.file == segment.path() && range.end_offset <= log.log_start_offset())
      start = {range.end_offset, range.position + range.length};
  }
  return start;
}

}  // namespace

Uploads::Uploads(Services& services, Deletions& deletions, Uploader uploader)
    : services_(services),
      deletions_(deletions),
      uploader_(std::move(uploader)),
      rate_(static_cast<int>(services.context.server().values.integer("remote.log.manager.copy.quota.window.num")),
            std::chrono::seconds(
                services.context.server().values.integer("remote.log.manager.copy.quota.window.size.seconds"))) {}

std::optional<Uuid> Uploads::running(const TopicIdPartition& id) const {
  const auto found = running_.find(id);
  return found == running_.end() ? std::nullopt : std::optional(found->second->segment.id);
}

void Uploads::cancel(const TopicIdPartition& id) {
  if (const auto found = running_.find(id); found != running_.end()) *found->second->cancelled = true;
  if (const auto leader = leaders_.extract(id); leader && leader.mapped().is_waiting) std::erase(waiting_, id);
}

void Uploads::start(Partition& partition, int64_t overdue_from) {
  const TopicIdPartition& id = partition.id();
  Leader& leader = leaders_[id];
  leader.overdue_from = overdue_from;
  if (leader.is_waiting || running_.contains(id)) return;
  if (services_.first_pending_upload(partition) >= partition.log()->segments().active_offset()) return;
  // During an outage, each attempt would add a segment to the catalog. The end of its deletion brings a visit.
  const bool is_outage = leader.failures >= failures_of_an_outage && leader.failed_attempt;
  const SegmentPtr undeleted = is_outage ? services_.segments_of(id).find(*leader.failed_attempt) : nullptr;
  // A failed deletion drops the rest of its queue, and an attempt that nothing covers is not garbage.
  if (undeleted && undeleted->state == SegmentState::copy_started) deletions_.add_failed_upload(undeleted);
  const MonotonicTime retry_at = undeleted ? leader.retry_at + outage_retry_interval : leader.retry_at;
  if (const MonotonicTime now = services_.context.now().monotonic; now < retry_at)
    return services_.visit_after(id, retry_at - now);
  leader.is_waiting = true;
  waiting_.push_back(id);
  start_waiting();
}

void Uploads::start_waiting() {
  store::Context& context = services_.context;
  const config::Values& values = context.server().values;
  while (!awaits_quota_ && !waiting_.empty() &&
         std::ssize(running_) < values.integer("remote.log.manager.copier.thread.pool.size")) {
    const MonotonicTime now = context.now().monotonic;
    if (rate_.per_second(now) > static_cast<double>(values.integer("remote.log.manager.copy.max.bytes.per.second"))) {
      awaits_quota_ = true;
      context.deadlines.add(now + quota_poll_interval, [this] {
        awaits_quota_ = false;
        if (!services_.is_stopped) start_waiting();
      });
      return;
    }
    const TopicIdPartition id = waiting_.front();
    waiting_.pop_front();
    leaders_.at(id).is_waiting = false;
    if (Partition* partition = uploader_(id)) begin(*partition);
  }
}

void Uploads::begin(Partition& partition) {
  const auto upload = running_[partition.id()] = std::make_shared<Upload>();
  upload->log = partition.log_id();
  upload->segment = {.topic = partition.topic(), .partition = partition.id(), .id = services_.context.prng.uuid()};
  const auto is_due = std::make_shared<Result<bool>>(false);
  const auto current = [this, upload] {
    return services_.is_stopped || *upload->cancelled ? nullptr : services_.partitions.still_with(upload->log);
  };
  store::look_up_without_waiting(
      services_.context,
      [this, upload, is_due, current] {
        Partition* same = current();
        *is_due = same ? describe(*same, *upload) : false;
      },
      [this, upload, is_due, current] {
        if (!*is_due) return fail_upload(upload, is_due->error());
        Partition* same = current();
        if (!same || !**is_due) return end(*upload);
        rate_.add(services_.context.now().monotonic, upload->segment.size);
        services_.metrics.add(upload->segment.topic, Count::copy_requests);
        auto task = same->log()->local().begin_snapshot(upload->segment.end_offset);
        // A crash or an election can bring back a lower log start, and the copy must serve that too.
        task.log_start = same->state().low_watermark(same->stored_log_start());
        services_.read_snapshot(*same, std::move(task), std::bind_front(&Uploads::publish_start, this, upload));
      });
}

Result<bool> Uploads::describe(Partition& partition, Upload& upload) {
  log::Log& log = *partition.log();
  const auto at = log.segments().holding(services_.first_pending_upload(partition));
  if (!log.segments().is_sealed(at)) return false;
  const int64_t end = log.segments().end_of(at);
  if (end > log.last_stable_offset() || log.has_unsynced_change()) {
    services_.visit_after(partition.id(), commit_poll_interval);
    return false;
  }
  TRY(const bool has_lagged, has_lagged_enough(partition, at));
  if (!has_lagged) return false;
  // Damage can also hide a marker, on which the transaction indexes and producer snapshots of later segments depend.
  if (const auto damage = partition.damage(); !damage.empty() && damage.front().first_offset < end)
    return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "it must be repaired or salvaged first: {}", damage.front().text());

  log::LeaderEpochCache epochs = log.leader_epochs();
  epochs.truncate_from_end(end);
  log::Segment& segment = *at->second;
  const log::SealedSegment* entry = log.integrity().manifest().find(at->first);
  TRY(auto file, segment.file());
  TRY(const auto* aborted, segment.aborted());
  const auto [start, position] = upload_start(log, segment);
  upload.source = {.file = std::move(file),
                   .position = position,
                   .size = segment.size() - position,
                   .digest = entry && position == 0 ? entry->digest : std::nullopt,
                   .index_interval_bytes = log.config().index_interval_bytes,
                   .leader_epochs = epochs.entries(),
                   .aborted = *aborted,
                   .cancelled = upload.cancelled};
  epochs.truncate_from_start(start);
  // The first epoch may begin inside the segment, if the replica has copied a compacted log.
  if (epochs.entries().empty())
    return fail(ErrorCode::INVALID_RECORD, "{} has records without a leader epoch", segment.path());
  TRY(upload.segment.max_timestamp, largest_timestamp_of(log, segment));
  upload.segment.start_offset = start;
  upload.segment.end_offset = end;
  upload.segment.epochs = epochs.entries();
  upload.segment.size = static_cast<int32_t>(upload.source.size);
  upload.segment.has_no_transaction_index = aborted->empty();
  return true;
}

// KIP-1241: either limit makes a segment due.
Result<bool> Uploads::has_lagged_enough(Partition& partition, log::SegmentSet::Iterator at) {
  const config::RemoteLogConfig& config = partition.config().remote;
  if (config.copy_lag_ms == 0 || config.copy_lag_bytes == 0) return true;
  if (at->first <= leaders_.at(partition.id()).overdue_from) return true;
  log::Log& log = *partition.log();
  int64_t bytes_behind = 0;
  for (auto later = std::next(at); later != log.segments().end(); ++later)
    bytes_behind += static_cast<int64_t>(later->second->size());
  if (config.copy_lag_bytes > 0 && bytes_behind >= config.copy_lag_bytes) return true;
  if (config.copy_lag_ms < 0) return false;
  TRY(const int64_t largest, largest_timestamp_of(log, *at->second));
  const int64_t age = saturating_subtract(services_.context.now().wall.milliseconds, largest);
  return age < 0 || age >= config.copy_lag_ms;
}

void Uploads::publish_start(const UploadPtr& upload, Result<log::SnapshotTask::Snapshot> snapshot) {
  if (!snapshot) return fail_upload(upload, snapshot.error());
  if (*upload->cancelled) return end(*upload);
  upload->source.producer_snapshot = std::move(snapshot->bytes);
  services_.publish(upload->segment, SegmentState::copy_started, [this, upload](const Result<void>& published) {
    if (published) write_objects(upload);
    else fail_upload(upload, published.error());
  });
}

void Uploads::write_objects(const UploadPtr& upload) {
  const SegmentPtr started = services_.find(upload->segment, SegmentState::copy_started);
  if (!started) return fail_upload(upload, {ErrorCode::OPERATION_NOT_ATTEMPTED, "another leader has deleted it"});
  const auto on_written = [this, upload](Result<std::optional<Bytes>> custom_metadata) {
    if (!custom_metadata) return fail_upload(upload, custom_metadata.error());
    if (*upload->cancelled) return fail_upload(upload, {ErrorCode::OPERATION_NOT_ATTEMPTED, "it was cancelled"});
    // Apache Kafka would lose sight of a longer segment that a former leader has finished meanwhile.
    if (Partition* partition = services_.partitions.still_with(upload->log);
        partition && services_.first_pending_upload(*partition) >= upload->segment.end_offset) {
      *upload->cancelled = true;
      return fail_upload(upload, {ErrorCode::OPERATION_NOT_ATTEMPTED, "it is not needed any more"});
    }
    const auto limit = services_.context.server().values.integer("remote.log.metadata.custom.metadata.max.bytes");
    if (*custom_metadata && std::ssize(**custom_metadata) > limit) {
      services_.context.lines.warn(
          fmt::format("{}: the custom metadata of its remote segments is left out, because it has more than {} bytes. "
                      "Raise remote.log.metadata.custom.metadata.max.bytes",
                      upload->segment.topic, limit));
    } else {
      upload->segment.custom_metadata = std::move(*custom_metadata);
    }
    publish_finish(upload);
  };
  services_.writer.upload(started, std::exchange(upload->source, {}), on_written);
}

void Uploads::publish_finish(const UploadPtr& upload) {
  services_.publish(upload->segment, SegmentState::copy_finished, [this, upload](const Result<void>& published) {
    const catalog::RemoteSegment& segment = upload->segment;
    if (services_.find(segment, SegmentState::copy_finished)) {
      logging::server.info("{}-{}: offsets {} to {} are uploaded as remote segment {}", segment.topic,
                           segment.partition.index, segment.start_offset, segment.end_offset - 1, segment.id);
      services_.metrics.add(segment.topic, Count::copy_bytes, static_cast<uint64_t>(segment.size));
      if (const auto leader = leaders_.find(segment.partition); leader != leaders_.end()) leader->second.failures = 0;
      repeat_overlapping(*upload);
    } else if (!services_.find(segment, SegmentState::copy_started)) {
      // Another broker has deleted the segment, perhaps before its last object arrived.
      services_.writer.remove(std::make_shared<catalog::RemoteSegment>(segment), [](const Result<void>& /*done*/) {});
    } else {
      if (!published) services_.context.lines.warn(fmt::format("{}: {}", segment.topic, published.error().message));
      services_.context.deadlines.add(services_.context.now().monotonic + backoff(1), [this, upload] {
        if (!services_.is_stopped) publish_finish(upload);
      });
      return;
    }
    services_.visit_after(segment.partition, {});
    end(*upload);
  });
}

// Apache Kafka finds a segment by the last start at or below an offset. An upload that fills a gap therefore hides the
// rest of a segment that it overlaps, until that segment's record is repeated.
void Uploads::repeat_overlapping(const Upload& upload) {
  const Partition* partition = services_.partitions.still_with(upload.log);
  if (!partition) return;
  const int64_t end = upload.segment.end_offset;
  const auto next = services_.segments_of(partition->id()).holding(services_.trusted_history(*partition), end);
  if (next && next->segment->start_offset < end)
    services_.publish(*next->segment, SegmentState::copy_finished, [](const Result<void>& /*published*/) {});
}

void Uploads::fail_upload(const UploadPtr& upload, const Error& error) {
  if (services_.is_stopped) return;
  const catalog::RemoteSegment& segment = upload->segment;
  if (SegmentPtr started = services_.find(segment, SegmentState::copy_started)) {
    deletions_.add_failed_upload(std::move(started));
  } else if (segment.end_offset > 0 && !upload->source.file) {
    // Another broker has deleted the segment while its objects were written.
    services_.writer.remove(std::make_shared<catalog::RemoteSegment>(segment), [](const Result<void>& /*done*/) {});
  }
  Duration delay{};
  if (const auto leader = leaders_.find(segment.partition); leader != leaders_.end() && !*upload->cancelled) {
    services_.metrics.add(segment.topic, Count::copy_errors);
    services_.context.lines.complain(
        fmt::format("{}-{}: a segment is uploaded later: {}", segment.topic, segment.partition.index, error.message));
    leader->second.failed_attempt = segment.id;
    delay = backoff(++leader->second.failures);
    leader->second.retry_at = services_.context.now().monotonic + delay;
    Partition* partition = services_.partitions.still_with(upload->log);
    if (partition && error.code == ErrorCode::CORRUPT_MESSAGE) services_.partitions.suspect_damage(*partition);
  }
  services_.visit_after(segment.partition, delay);
  end(*upload);
}

void Uploads::end(const Upload& upload) {
  const TopicIdPartition id = upload.segment.partition;
  // The visit that followed the cancellation has found this upload running.
  if (*upload.cancelled) services_.visit_after(id, {});
  running_.erase(id);
  services_.context.loop.post([this] {
    if (!services_.is_stopped) start_waiting();
  });
}

Duration Uploads::backoff(int failures) {
  const config::ServerConfig& server = services_.context.server();
  constexpr int max_doublings = 16;
  const auto longest = std::min(server.milliseconds("remote.log.manager.task.retry.backoff.max.ms"),
                                server.milliseconds("remote.log.manager.task.interval.ms"));
  const auto first = std::min(server.milliseconds("remote.log.manager.task.retry.backoff.ms"), longest);
  return std::min<Duration>(first * (1 << std::min(failures - 1, max_doublings)), longest);
}

}  // namespace castellan::tier
