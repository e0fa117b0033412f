// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A share consumer's commits, and what became of its acknowledgements.

#include "client/records/share_consumer.h"

namespace castellan::client::records {

bool ShareConsumer::has_processed(const Session& session) {
  return std::ranges::any_of(session.slots, [](const auto& entry) { return entry.second.processed > 0; });
}

bool ShareConsumer::has_unsettled_records() const {
  return std::ranges::any_of(
      sessions_, [](const auto& entry) { return !entry.second.in_flight.empty() || has_processed(entry.second); });
}

void ShareConsumer::commit() {
  committing_ = true;
  work_until(settings_.api_timeout, [this] { return !has_unsettled_records(); });
  committing_ = false;
}

void ShareConsumer::acknowledge_renewed(const TopicPartition& partition, int64_t offset, Acknowledgement how) {
  const PartitionMetadata* known = metadata_.partition(partition);
  if (known == nullptr) return;  // its lock runs out, and it is delivered again
  Session& session = sessions_[known->leader];
  const auto slot = session.slots.find({metadata_.topic(partition.topic)->id, partition.index});
  if (slot != session.slots.end()) acknowledge(slot->second, offset, offset, how);
}

void ShareConsumer::note_outcome(Session& session, const PartitionId& id, ErrorCode error) {
  const auto sent = session.in_flight.extract(id);
  if (!sent) return;
  std::vector<AcknowledgedRange> ranges;
  const TopicPartition partition{topic_name(id.first), id.second};
  for (const Run& run : sent.mapped()) {
    const auto how = static_cast<Acknowledgement>(run.value);
    if (how != Acknowledgement::gap) ranges.push_back({partition, run.first, run.last, how});
  }
  if (ranges.empty()) return;
  if (error != ErrorCode::NONE)
    network_.warn(fmt::format("Records could not be acknowledged and may be delivered again: {}", error_name(error)));
  if (on_acknowledged_) on_acknowledged_(ranges, error);
}

void ShareConsumer::note_outcomes(Session& session, ErrorCode error) {
  while (!session.in_flight.empty()) note_outcome(session, PartitionId(session.in_flight.begin()->first), error);
}

}  // namespace castellan::client::records
