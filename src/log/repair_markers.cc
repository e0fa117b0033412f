// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The transaction markers of offsets that a repair cannot get. The repaired log must hold the marker of every ended
// transaction whose records it has, because a replay, the cleaner and other replicas rely on the batches alone.

#include <algorithm>

#include "log/repair.h"
#include "log/segment.h"
#include "protocol/record/builder.h"
#include "protocol/record/control.h"

namespace castellan::log {

namespace {

constexpr uint64_t max_marker_bytes = 96;  // 78, and more with a delete horizon
constexpr uint64_t move_block_bytes = 1 << 20;

}  // namespace

Result<TransactionEvidence> Log::transaction_evidence(SegmentMap::const_iterator segment) {
  TransactionEvidence evidence{.active_size = active().size()};
  for (auto at = segments_.cbegin(); at != segments_.cend(); ++at) {
    evidence.segments.push_back({at->second->path(), at->first, end_of(at)});
    if (at->first < segment->first) continue;
    TRY(const auto* aborted, at->second->aborted());
    evidence.aborted.insert(evidence.aborted.end(), aborted->begin(), aborted->end());
  }
  for (const auto& [id, state] : producers_.all()) {
    if (state.current_transaction_first_offset >= 0) evidence.open[id] = state.current_transaction_first_offset;
  }
  std::ranges::copy_if(damaged_, std::back_inserter(evidence.later_damage),
                       [&](const DamagedRange& range) { return range.first_offset >= end_of(segment); });
  return evidence;
}

Bytes RepairTask::placed_at(int64_t offset, Bytes batch) const {
  record::set_base_offset(batch, offset);
  record::set_leader_epoch(batch, epochs_.epoch_for_offset(offset).value_or(record::no_leader_epoch));
  return batch;
}

// Nobody supplies the offsets up to `end`. The transaction index knows the abort markers among them.
Result<void> RepairTask::pass_missing_offsets(int64_t end, bool is_given_up) {
  if (next_offset_ >= end || skipped_ > 0) return {};
  const auto& aborted = transactions_.aborted;
  for (auto entry = std::ranges::lower_bound(aborted, next_offset_, {}, &AbortedTransaction::last_offset);
       entry != aborted.end() && entry->last_offset < end; ++entry) {
    const ProducerState& producer = producers_[entry->producer_id];
    const Bytes marker =
        placed_at(entry->last_offset,
                  record::end_transaction_batch(modified_ms_, entry->producer_id, std::max<int16_t>(producer.epoch, 0),
                                                {false, std::max(producer.coordinator_epoch, 0)}));
    TRY_VOID(note_missing(entry->last_offset, is_given_up));
    TRY_VOID(take(record::BatchView(marker), false));
  }
  return note_missing(end, is_given_up);
}

Result<void> RepairTask::note_missing(int64_t end, bool is_given_up) {
  const DamagedRange& range = ranges_[range_];
  const int64_t first = std::max(next_offset_, log_start_offset_);
  if (first >= end) return {};
  const uint64_t position = (copy_ ? copy_->size() : 0) + range.position - std::min(copied_, range.position);
  const bool ends_salvaged_range = is_given_up && end == range.end_offset;
  missing_.push_back({first, end, position, ends_salvaged_range, may_have_lost_bytes(range)});
  return {};
}

// The leader has none of that transaction's records any more, but this replica may.
Result<void> RepairTask::take_emptied_marker(const record::BatchView& emptied, bool compare_epochs) {
  const int64_t offset = emptied.base_offset();
  const bool commit = !std::ranges::binary_search(transactions_.aborted, offset, {}, &AbortedTransaction::last_offset);
  if (commit && may_have_lost_bytes(ranges_[range_]))
    unknown_outcomes_.push_back({emptied.producer_id(), offset, UnknownOutcome::Assumed::committed});
  Bytes marker =
      record::end_transaction_batch(modified_ms_, emptied.producer_id(), emptied.producer_epoch(), {.commit = commit});
  record::set_base_offset(marker, offset);
  record::set_leader_epoch(marker, emptied.leader_epoch());
  return take(record::BatchView(marker), compare_epochs);
}

// It follows the lengths of the damaged batches, because a record's value may look like a marker too.
Result<void> RepairTask::take_recovered_markers() {
  const DamagedRange& range = ranges_[range_];
  const uint64_t end = range.position + range.length;
  for (uint64_t position = range.position; position + record::batch_header_size <= end;) {
    Bytes damaged(std::min(end - position, max_marker_bytes));
    TRY_VOID(source_->read_at(position, damaged));
    const bool is_last = position + damaged.size() == end;
    const uint64_t size = is_last ? damaged.size() : record::BatchView(damaged).size();
    if (size < record::batch_header_size) break;
    position += size;
    const auto marker = size <= damaged.size() ? recover_marker(BytesView(damaged).first(size)) : std::nullopt;
    if (!marker || next_offset_ >= range.end_offset) continue;
    const int64_t stored = record::BatchView(*marker).base_offset();
    const int64_t offset = next_offset_ <= stored && stored < range.end_offset ? stored : next_offset_;
    TRY_VOID(pass_missing_offsets(offset, true));
    const Bytes placed = placed_at(offset, *marker);
    TRY_VOID(take(record::BatchView(placed), false));
  }
  return {};
}

// This comes last, because a later batch of the leader may be the marker that a transaction seemed to lack.
Result<LostMarkers> RepairTask::search_markers() {
  if (improved_) {
    TRY_VOID(complete_copy());
    std::ranges::find(transactions_.segments, source_path_, &TransactionEvidence::SegmentFile::path)->path =
        copy_->path();
  }
  return find_lost_markers(*files_, transactions_, ranges_, missing_);
}

Result<void> RepairTask::fill_missing_offsets(const LostMarkers& lost) {
  has_transactions_ |= !lost.commits.empty();
  for (auto missing = missing_.rbegin(); missing != missing_.rend(); ++missing) {
    Bytes batches;
    const auto add = [&](int64_t offset, Bytes batch) {
      std::ranges::copy(placed_at(offset, std::move(batch)), std::back_inserter(batches));
    };
    const auto end = lost.commits.lower_bound(missing->end_offset);
    for (auto commit = lost.commits.lower_bound(missing->first_offset); commit != end; ++commit) {
      const auto [id, epoch] = commit->second;
      add(commit->first, record::end_transaction_batch(modified_ms_, id, epoch, {.commit = true}));
    }
    // An empty batch tells readers and other replicas that the offsets before it are not lost.
    if (const int64_t last = missing->end_offset - 1; missing->ends_salvaged_range && !lost.commits.contains(last))
      add(last, record::BatchBuilder({.base_offset = last}).finish(last));
    if (!batches.empty()) TRY_VOID(insert(missing->position, batches));
  }
  return {};
}

Result<void> RepairTask::insert(uint64_t position, BytesView bytes) {
  uint64_t end = copy_->size();
  TRY_VOID(write(bytes));  // makes the room
  TRY(const auto file, copy_->file());
  for (Bytes block; end > position; end -= block.size()) {
    block.resize(std::min(move_block_bytes, end - position));
    TRY_VOID(file->read_at(end - block.size(), block));
    TRY_VOID(file->write_at(end - block.size() + bytes.size(), block));
  }
  return file->write_at(position, bytes);
}

}  // namespace castellan::log
