// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/deletions.h"

#include "common/logging/logger.h"
#include "remote/catalog/retention.h"

namespace castellan::tier {

namespace {

void report_postponed_deletion(Services& services, const catalog::RemoteSegment& segment, const Error& reason) {
  services.metrics.add(segment.topic, Count::delete_errors);
  services.context.lines.warn(fmt::format("{}-{}: remote segment deletion failed, retrying: {}", segment.topic,
                                          segment.partition.index, reason.message));
}

}  // namespace

Deletions::Deletions(Services& services)
    : services_(services), removals_([&context = services.context] {
        return context.server().values.integer("remote.log.manager.expiration.thread.pool.size");
      }) {}

void Deletions::add(const TopicIdPartition& id, std::vector<SegmentPtr> segments, const catalog::Headers& headers,
                    const catalog::History* kept) {
  constexpr size_t max_queued = 1024;
  if (segments.empty() || queues_.contains(id) || !services_.owns_bucket()) return;
  catalog::sort_for_deletion(segments);
  segments.resize(std::min(segments.size(), max_queued));
  for (const SegmentPtr& segment : segments) {
    Deletion& deletion = queues_[id].emplace_back(segment, headers);
    if (!kept || segment->state != SegmentState::copy_started) continue;
    deletion.unverified_replacements = services_.segments_of(id).covering(
        *kept, std::max(segment->start_offset, kept->log_start), segment->end_offset);
  }
  delete_next(id);
}

void Deletions::add_failed_upload(SegmentPtr segment) {
  const TopicIdPartition id = segment->partition;
  const catalog::Headers headers{.deletion = catalog::DeletionCause::garbage};
  if (!queues_.contains(id)) return add(id, {std::move(segment)}, headers);
  std::erase_if(queues_[id], [&](const Deletion& queued) { return queued.segment->id == segment->id; });
  queues_[id].push_front({std::move(segment), headers});
}

void Deletions::cancel(const TopicIdPartition& id) {
  if (const auto found = queues_.find(id); found != queues_.end()) found->second.clear();
}

void Deletions::delete_next(const TopicIdPartition& id) {
  auto& queue = queues_.at(id);
  while (!queue.empty() && !services_.segments_of(id).find(queue.front().segment->id)) queue.pop_front();
  // An attempt that has finished meanwhile may be the only copy. The next visit decides again.
  const auto has_finished = [this](const catalog::RemoteSegment& queued) {
    return queued.state == SegmentState::copy_started && services_.find(queued, SegmentState::copy_finished);
  };
  if (queue.empty() || !services_.owns_bucket() || has_finished(*queue.front().segment)) {
    queues_.erase(id);
    return services_.visit_after(id, {});
  }
  if (!queue.front().unverified_replacements.empty()) return verify_replacement(queue.front());
  const SegmentPtr segment = services_.segments_of(id).find(queue.front().segment->id);
  const catalog::Headers headers = queue.front().headers;
  queue.pop_front();
  services_.metrics.add(segment->topic, Count::delete_requests);
  const bool has_news =
      headers.deletion == catalog::DeletionCause::topic_deleted && !services_.segments_of(id).is_topic_deleted();
  if (segment->state == SegmentState::delete_started && !has_news) return remove_objects(segment, segment->state);
  // The record may be committed although its request fails.
  services_.distrusted[id].insert(segment->id);
  const auto on_published = [this, segment](const Result<void>& published) {
    // The upload may have finished meanwhile, with custom metadata that names its objects.
    const SegmentPtr started = published ? services_.find(*segment, SegmentState::delete_started) : nullptr;
    if (started) remove_objects(started, segment->state);
    else on_ended(segment, published);
  };
  services_.publish(*segment, SegmentState::delete_started, on_published, headers);
}

// The deletion stays in its queue meanwhile, so that cancel() applies to it.
void Deletions::verify_replacement(Deletion& deletion) {
  const SegmentPtr replacement = deletion.unverified_replacements.back();
  deletion.unverified_replacements.pop_back();
  services_.verifier.verify(replacement, [this, replacement, attempt = deletion.segment](const Result<void>& verified) {
    if (!verified && verified.error().code != ErrorCode::KAFKA_STORAGE_ERROR) {
      services_.distrusted[replacement->partition].insert(replacement->id);
      services_.visit_after(replacement->partition, {});
    } else if (!verified) {
      // The store may refuse only this object. An empty queue ends as a failure, or its visit would retry at once.
      auto& queue = queues_.at(attempt->partition);
      std::erase_if(queue, [&](const Deletion& one) { return one.segment == attempt; });
      if (!queue.empty()) {
        report_postponed_deletion(services_, *attempt, verified.error());
        return on_ended(attempt, {});
      }
    }
    on_ended(replacement, verified);
  });
}

void Deletions::remove_objects(const SegmentPtr& segment, SegmentState state_before) {
  CHECK(segment->state == SegmentState::delete_started, "segment {} is removed before its deletion is recorded",
        segment->id);
  const auto on_removed = [this, segment](const Result<void>& removed) {
    removals_.release();
    if (!removed) return on_ended(segment, removed);
    logging::server.info("{}-{}: remote segment {} with offsets {} to {} is deleted", segment->topic,
                         segment->partition.index, segment->id, segment->start_offset, segment->end_offset - 1);
    services_.reader.forget(segment->id);
    services_.publish(*segment, SegmentState::delete_finished, std::bind_front(&Deletions::on_ended, this, segment));
  };
  removals_.acquire([=, this] { services_.writer.remove(segment, state_before, on_removed); });
}

void Deletions::on_ended(const SegmentPtr& segment, const Result<void>& result) {
  if (result) return delete_next(segment->partition);
  report_postponed_deletion(services_, *segment, result.error());
  queues_.erase(segment->partition);
}

}  // namespace castellan::tier
