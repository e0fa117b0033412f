// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/segment_upload.h"

#include "broker/tier/upload_source.h"
#include "common/logging/logger.h"
#include "replica/manager/partitions/cold_reads.h"

namespace castellan::tier {

SegmentUpload::SegmentUpload(Services& services, Slots& transfers, const Partition& partition, Options options,
                             Listener listener)
    : services_(services),
      transfers_(transfers),
      scope_(services.scope_of(partition)),
      options_(std::move(options)),
      listener_(std::move(listener)),
      segment_{.topic = partition.topic(), .partition = partition.id(), .id = services.context.prng.uuid()} {}

Partition* SegmentUpload::partition() const {
  Partition* same = *cancelled_ ? nullptr : scope_.find();
  if (!same || stage_ == Stage::describing) return same;
  return segment_.end_offset > same->log()->log_start_offset() ? same : nullptr;
}

void SegmentUpload::start() {
  const auto is_due = std::make_shared<Result<bool>>(false);
  store::look_up_without_waiting(
      services_.context,
      [self = shared_from_this(), is_due] {
        Partition* replica = self->partition();
        *is_due = replica ? self->describe(*replica) : false;
      },
      [self = shared_from_this(), is_due] { self->read_snapshot(*is_due); });
}

Result<bool> SegmentUpload::describe(Partition& replica) {
  // A segment that was sealed just now is committed a moment later, and nothing reports that.
  constexpr std::chrono::milliseconds commit_poll_interval{500};
  log::Log& log = *replica.log();
  const int64_t pending = services_.first_pending_upload(replica);
  const auto at = log.segments().holding(pending);
  if (!log.segments().is_sealed(at) || !(replica.leads() || services_.lacks_copy(replica))) return false;
  if (log.segments().end_of(at) > log.last_stable_offset() || log.has_unsynced_change()) {
    services_.visit_after(replica.id(), commit_poll_interval);
    return false;
  }
  if (at->first > options_.overdue_from) {
    TRY(const bool has_lagged, has_lagged_enough(replica, at, services_.context.now().wall));
    if (!has_lagged) return false;
  }
  TRY(source_, describe_upload(replica, at, options_.skips_uploaded ? pending : at->first, segment_));
  source_.cancelled = cancelled_;
  return true;
}

void SegmentUpload::read_snapshot(const Result<bool>& is_due) {
  if (!is_due) return end_with_error(is_due.error());
  Partition* replica = partition();
  if (!replica || !*is_due) return end(replica ? Outcome::not_due : Outcome::cancelled);
  const auto extent = [](const catalog::RemoteSegment& one) {
    return std::tie(one.start_offset, one.end_offset, one.size);
  };
  if (options_.failed_attempt && extent(*options_.failed_attempt) == extent(segment_))
    segment_.id = options_.failed_attempt->id;
  enter(Stage::reading_snapshot);
  auto task = replica->log()->local().begin_snapshot(segment_.end_offset);
  // A crash or an election can bring back a lower log start, and the copy must serve that too.
  task.log_start = replica->state().low_watermark(replica->stored_log_start());
  services_.read_snapshot(*replica, std::move(task), std::bind_front(&SegmentUpload::announce, shared_from_this()));
}

void SegmentUpload::announce(Result<log::SnapshotTask::Snapshot> snapshot) {
  if (!snapshot) return end_with_error(snapshot.error());
  const Partition* replica = partition();
  if (!replica) return end(Outcome::cancelled);
  source_.producer_snapshot = std::move(snapshot->bytes);
  if (is_trial()) return queue({});
  enter(Stage::announcing);
  services_.publish(segment_, SegmentState::copy_started, std::bind_front(&SegmentUpload::queue, shared_from_this()),
                    {log_start_of(*replica)});
}

void SegmentUpload::queue(const Result<void>& announced) {
  if (!announced) return end_with_error(announced.error());
  enter(Stage::queued);
  transfers_.acquire(std::bind_front(&SegmentUpload::write, shared_from_this()));
}

void SegmentUpload::write() {
  enter(Stage::writing);
  const SegmentPtr started = services_.find(segment_, SegmentState::copy_started);
  if (!started || *cancelled_ || !services_.owns_bucket()) return end(started ? Outcome::cancelled : Outcome::deleted);
  services_.writer.upload(started, std::move(source_), std::bind_front(&SegmentUpload::on_written, shared_from_this()));
}

void SegmentUpload::on_written(Result<std::optional<Bytes>> custom_metadata) {
  if (is_deleted()) return end_as_deleted();
  if (!custom_metadata) return end_with_error(custom_metadata.error());
  const Partition* replica = partition();
  // Apache Kafka would lose sight of a longer segment that another broker has finished meanwhile.
  if (!replica || services_.first_pending_upload(*replica) >= segment_.end_offset) return end(Outcome::cancelled);
  if (is_trial()) return end(Outcome::trial_passed);
  const auto limit = services_.context.server().values.integer("remote.log.metadata.custom.metadata.max.bytes");
  if (*custom_metadata && std::ssize(**custom_metadata) > limit) {
    services_.context.lines.warn(
        fmt::format("{}: the custom metadata of its remote segments is left out, because it has more than {} bytes. "
                    "Raise remote.log.metadata.custom.metadata.max.bytes",
                    segment_.topic, limit));
  } else {
    segment_.custom_metadata = std::move(*custom_metadata);
  }
  if (services_.lacks_copy(*replica)) services_.verifier.on_replaced(segment_);
  enter(Stage::finishing);
  finish();
}

void SegmentUpload::finish() {
  CHECK(stage_ == Stage::finishing && !is_trial(), "segment {} finishes without its own objects", segment_.id);
  services_.publish(segment_, SegmentState::copy_finished,
                    std::bind_front(&SegmentUpload::on_finished, shared_from_this()));
}

void SegmentUpload::on_finished(const Result<void>& published) {
  store::Context& context = services_.context;
  if (is_deleted()) return end_as_deleted();
  if (!published && !services_.find(segment_, SegmentState::copy_finished)) {
    context.lines.warn(fmt::format("{}: {}", segment_.topic, published.error().message));
    const Duration pause = context.server().milliseconds("remote.log.manager.task.retry.backoff.ms");
    services_.after(pause, std::bind_front(&SegmentUpload::finish, shared_from_this()));
    return;
  }
  logging::server.info("{}-{}: offsets {} to {} are uploaded as remote segment {}", segment_.topic,
                       segment_.partition.index, segment_.start_offset, segment_.end_offset - 1, segment_.id);
  repeat_overlapping();
  end(Outcome::finished);
}

// Apache Kafka finds a segment by the last start at or below an offset. An upload that fills a gap therefore hides the
// rest of a segment that it overlaps, until that segment's record is repeated.
void SegmentUpload::repeat_overlapping() {
  const Partition* replica = scope_.find();
  if (!replica) return;
  const auto next =
      services_.segments_of(replica->id()).holding(services_.trusted_history(*replica), segment_.end_offset);
  if (next && next->segment->start_offset < segment_.end_offset)
    services_.publish(*next->segment, SegmentState::copy_finished, [](const Result<void>& /*published*/) {});
}

bool SegmentUpload::is_deleted() const {
  const SegmentPtr known = services_.segments_of(segment_.partition).find(segment_.id);
  return known ? known->state == SegmentState::delete_started : services_.metadata.is_loaded(segment_.partition);
}

// Another broker has deleted the segment, perhaps before its last object arrived.
void SegmentUpload::end_as_deleted() {
  services_.writer.remove(std::make_shared<catalog::RemoteSegment>(segment_), SegmentState::copy_started,
                          [](const Result<void>& /*removed*/) {});
  end(Outcome::deleted);
}

void SegmentUpload::end_with_error(const Error& error) {
  Partition* replica = partition();
  if (!replica) return end(Outcome::cancelled);
  failure_ = {stage_ == Stage::writing ? Stall::store : Stall::disk, error};
  if (stage_ == Stage::announcing) {
    failure_.reason = Stall::catalog;
  } else if (error.code == ErrorCode::CORRUPT_MESSAGE || error.code == ErrorCode::INVALID_RECORD) {
    failure_.reason = Stall::damage;
    if (error.code == ErrorCode::CORRUPT_MESSAGE) services_.partitions.suspect_damage(*replica);
  }
  end(Outcome::failed);
}

void SegmentUpload::end(Outcome outcome) {
  outcome_ = outcome;
  enter(Stage::ended);
}

void SegmentUpload::enter(Stage stage) {
  CHECK(stage > stage_, "the upload of segment {} repeats stage {}", segment_.id, std::to_underlying(stage));
  if (std::exchange(stage_, stage) == Stage::writing) transfers_.release();
  listener_(*this);
}

}  // namespace castellan::tier
