// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/deletions.h"

#include "common/logging/logger.h"
#include "remote/catalog/retention.h"

namespace castellan::tier {

namespace {

void report_postponed_deletion(Services& services, const catalog::RemoteSegment& segment, const Error& reason) {
  services.metrics.add(segment.topic, Count::delete_errors);
  services.context.lines.warn(fmt::format("{}-{}: a remote segment is deleted later: {}", segment.topic,
                                          segment.partition.index, reason.message));
}

}  // namespace

void Deletions::add(const TopicIdPartition& id, std::vector<SegmentPtr> segments, const catalog::History* kept) {
  constexpr size_t max_queued = 1024;
  if (segments.empty() || queues_.contains(id)) return;
  catalog::sort_for_deletion(segments);
  segments.resize(std::min(segments.size(), max_queued));
  for (const SegmentPtr& segment : segments) {
    Deletion& deletion = queues_[id].emplace_back(segment);
    if (!kept || segment->state != SegmentState::copy_started) continue;
    deletion.unverified_replacements = services_.segments_of(id).covering(
        *kept, std::max(segment->start_offset, kept->log_start), segment->end_offset);
  }
  waiting_.push_back(id);
  start_queues();
}

void Deletions::add_failed_upload(SegmentPtr segment) {
  const TopicIdPartition id = segment->partition;
  if (!queues_.contains(id)) return add(id, {std::move(segment)});
  std::erase_if(queues_[id], [&](const Deletion& queued) { return queued.segment->id == segment->id; });
  queues_[id].push_front({std::move(segment)});
}

void Deletions::cancel(const TopicIdPartition& id) {
  if (const auto found = queues_.find(id); found != queues_.end()) found->second.clear();
}

void Deletions::start_queues() {
  const auto limit = services_.context.server().values.integer("remote.log.manager.expiration.thread.pool.size");
  while (!waiting_.empty() && std::ssize(queues_) - std::ssize(waiting_) < limit) {
    const TopicIdPartition id = waiting_.front();
    waiting_.pop_front();
    delete_next(id);
  }
}

void Deletions::delete_next(const TopicIdPartition& id) {
  auto& queue = queues_.at(id);
  while (!queue.empty() && !services_.segments_of(id).find(queue.front().segment->id)) queue.pop_front();
  // An attempt that has finished meanwhile may be the only copy. The next visit decides again, and keeps the order.
  const auto has_finished = [this](const catalog::RemoteSegment& queued) {
    return queued.state == SegmentState::copy_started && services_.find(queued, SegmentState::copy_finished);
  };
  if (queue.empty() || has_finished(*queue.front().segment)) {
    queues_.erase(id);
    return services_.visit_after(id, {});
  }
  if (!queue.front().unverified_replacements.empty()) return verify_replacement(queue.front());
  const SegmentPtr segment = services_.segments_of(id).find(queue.front().segment->id);
  queue.pop_front();
  services_.metrics.add(segment->topic, Count::delete_requests);
  if (segment->state == SegmentState::delete_started) return remove_objects(segment);
  // The record may be committed although its request fails.
  services_.distrusted[id].insert(segment->id);
  services_.publish(*segment, SegmentState::delete_started, [this, segment](const Result<void>& published) {
    // The upload may have finished meanwhile, with custom metadata that names its objects.
    const SegmentPtr started = published ? services_.find(*segment, SegmentState::delete_started) : nullptr;
    if (started) remove_objects(started);
    else on_ended(segment, published);
  });
}

// The deletion stays in its queue meanwhile, so that cancel() applies to it.
void Deletions::verify_replacement(Deletion& deletion) {
  const SegmentPtr replacement = deletion.unverified_replacements.back();
  deletion.unverified_replacements.pop_back();
  services_.writer.verify(replacement, [this, replacement, attempt = deletion.segment](const Result<void>& verified) {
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

void Deletions::remove_objects(const SegmentPtr& segment) {
  services_.writer.remove(segment, [this, segment](const Result<void>& removed) {
    if (!removed) return on_ended(segment, removed);
    logging::server.info("{}-{}: remote segment {} with offsets {} to {} is deleted", segment->topic,
                         segment->partition.index, segment->id, segment->start_offset, segment->end_offset - 1);
    services_.reader.forget(segment->id);
    services_.publish(*segment, SegmentState::delete_finished, std::bind_front(&Deletions::on_ended, this, segment));
  });
}

void Deletions::on_ended(const SegmentPtr& segment, const Result<void>& result) {
  if (result) {
    delete_next(segment->partition);
  } else {
    report_postponed_deletion(services_, *segment, result.error());
    queues_.erase(segment->partition);
  }
  start_queues();
}

}  // namespace castellan::tier
