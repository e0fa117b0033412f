// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/uploads.h"

#include "common/base/backoff.h"

namespace castellan::tier {

namespace {

bool waits_for_catalog(const SegmentUpload& upload) {
  return upload.stage() == SegmentUpload::Stage::announcing || upload.stage() == SegmentUpload::Stage::finishing;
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
  return found == running_.end() ? std::nullopt : std::optional(found->second->segment().id);
}

bool Uploads::is_busy(const TopicIdPartition& id) const {
  const auto replica = replicas_.find(id);
  return running_.contains(id) || (replica != replicas_.end() && replica->second.is_waiting);
}

Stall Uploads::obstacle(const TopicIdPartition& id) const {
  const auto upload = running_.find(id);
  if (upload != running_.end() && waits_for_catalog(*upload->second)) return Stall::catalog;
  const auto replica = replicas_.find(id);
  return replica == replicas_.end() ? Stall::backlog : replica->second.obstacle;
}

void Uploads::cancel(const TopicIdPartition& id) {
  if (const auto found = running_.find(id); found != running_.end()) found->second->cancel();
  const auto replica = replicas_.extract(id);
  if (!replica) return;
  if (replica.mapped().is_waiting) waiting_.remove(id);
  const SegmentPtr& attempt = replica.mapped().next.failed_attempt;
  if (attempt && !running_.contains(id)) delete_attempt(*attempt);
}

Result<void> Uploads::start(Partition& partition, int64_t overdue_from) {
  const TopicIdPartition& id = partition.id();
  Replica& replica = replicas_[id];
  replica.next.overdue_from = overdue_from;
  if (is_busy(id) || services_.first_pending_upload(partition) >= partition.log()->segments().active_offset())
    return {};
  if (const MonotonicTime now = services_.context.now().monotonic; now < replica.retry_at) {
    services_.visit_after(id, replica.retry_at - now);
    return {};
  }
  replica.is_waiting = true;
  waiting_.push_back(id);
  start_waiting();
  return expect_online(partition);
}

int64_t Uploads::max_transfers() const {
  return services_.context.server().values.integer("remote.log.manager.copier.thread.pool.size");
}

// Uploads that wait for a metadata partition count only against the others that need the same one.
void Uploads::start_waiting() {
  if (waiting_.empty()) return;
  const int64_t limit = max_transfers();
  int64_t active = 0;
  std::map<int32_t, int64_t> publishing;
  for (const auto& [id, upload] : running_)
    ++(waits_for_catalog(*upload) ? publishing[services_.metadata.index_of(id)] : active);
  std::vector<TopicIdPartition> admitted;
  for (auto at = waiting_.begin(); at != waiting_.end() && active + std::ssize(admitted) < limit; ++at) {
    if (publishing[services_.metadata.index_of(*at)] < limit) admitted.push_back(*at);
  }
  for (const TopicIdPartition& id : admitted) {
    if (exceeds_quota()) return;
    waiting_.erase(std::ranges::find(waiting_, id));
    replicas_.at(id).is_waiting = false;
    if (Partition* partition = services_.owns_bucket() ? uploader_(id) : nullptr) begin(*partition);
    else services_.post([this] { start_waiting(); });
  }
}

bool Uploads::exceeds_quota() {
  constexpr std::chrono::milliseconds poll_interval{100};
  if (awaits_quota_) return true;
  store::Context& context = services_.context;
  const MonotonicTime now = context.now().monotonic;
  const int64_t quota = context.server().values.integer("remote.log.manager.copy.max.bytes.per.second");
  if (rate_.per_second(now) <= static_cast<double>(quota)) return false;
  awaits_quota_ = true;
  services_.after(poll_interval, [this] {
    awaits_quota_ = false;
    start_waiting();
  });
  return true;
}

void Uploads::begin(Partition& partition) {
  SegmentUpload::Options& options = replicas_.at(partition.id()).next;
  if (options.failed_attempt)
    options.failed_attempt = services_.find(*options.failed_attempt, SegmentState::copy_started);
  const auto upload = std::make_shared<SegmentUpload>(
      services_, transfers_, partition, options, services_.completions.bind(std::bind_front(&Uploads::on_stage, this)));
  const bool is_only = running_.emplace(partition.id(), upload).second;
  CHECK(is_only, "{} has two uploads", partition.name());
  upload->start();
}

void Uploads::on_stage(const SegmentUpload& upload) {
  if (upload.stage() == SegmentUpload::Stage::reading_snapshot) {
    rate_.add(services_.context.now().monotonic, upload.segment().size);
    services_.metrics.add(upload.segment().topic, Count::copy_requests);
  } else if (upload.stage() == SegmentUpload::Stage::ended) {
    on_ended(upload);
  }
  if (!waiting_.empty()) services_.post([this] { start_waiting(); });
}

void Uploads::on_ended(const SegmentUpload& upload) {
  using enum SegmentUpload::Outcome;
  constexpr std::chrono::hours max_pause_after_deletion{1};
  const catalog::RemoteSegment& segment = upload.segment();
  const size_t erased = running_.erase(segment.partition);
  CHECK(erased == 1, "the upload of segment {} ends twice", segment.id);
  CHECK(!is_busy(segment.partition), "an upload was queued beside that of segment {}", segment.id);
  if (upload.outcome() == not_due) return;
  services_.visit_after(segment.partition, {});
  Replica removed;
  const auto found = replicas_.find(segment.partition);
  Replica& replica = found == replicas_.end() ? removed : found->second;
  if (upload.outcome() == failed) return on_failed(upload, replica);
  if (upload.outcome() == finished) {
    services_.metrics.add(segment.topic, Count::copy_bytes, static_cast<uint64_t>(segment.size));
    replica = {};
    return;
  }
  replica.next.failed_attempt = nullptr;
  delete_attempt(segment);
  // The leader deletes a follower's attempt if it can read the earlier copy. Each such round adds three records.
  if (upload.outcome() == deleted)
    replica.retry_at = services_.context.now().monotonic + backoff(++replica.deletions, max_pause_after_deletion);
}

void Uploads::on_failed(const SegmentUpload& upload, Replica& replica) {
  store::Context& context = services_.context;
  const catalog::RemoteSegment& segment = upload.segment();
  services_.metrics.add(segment.topic, Count::copy_errors);
  context.lines.complain(fmt::format("{}-{}: segment upload failed, retrying: {}", segment.topic,
                                     segment.partition.index, upload.failure().error.message));
  replica.obstacle = upload.failure().reason;
  // A gap fails the check of a part, and the digest of the whole file may accept it.
  if (replica.obstacle == Stall::damage) replica.next.skips_uploaded = false;
  if (++replica.failures == 1) delete_attempt(segment);
  else if (SegmentPtr kept = services_.find(segment, SegmentState::copy_started)) replica.next.failed_attempt = kept;
  const auto longest = std::min(context.server().milliseconds("remote.log.manager.task.retry.backoff.max.ms"),
                                context.server().milliseconds("remote.log.manager.task.interval.ms"));
  replica.retry_at = context.now().monotonic + backoff(replica.failures, longest);
}

void Uploads::delete_attempt(const catalog::RemoteSegment& segment) {
  if (SegmentPtr started = services_.find(segment, SegmentState::copy_started))
    deletions_.add_failed_upload(std::move(started));
}

Duration Uploads::backoff(int failures, Duration longest) const {
  const auto first = services_.context.server().milliseconds("remote.log.manager.task.retry.backoff.ms");
  return exponential_backoff(failures - 1, first, longest);
}

}  // namespace castellan::tier
