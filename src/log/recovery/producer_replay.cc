// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery/producer_replay.h"

#include <ranges>

#include "log/segment.h"
#include "protocol/record/control.h"
#include "protocol/record/old_format.h"
#include "protocol/record/reader.h"

namespace castellan::log {

std::optional<AbortedTransaction> replay_batch(ProducerStates& producers, const record::BatchView& batch) {
  if (record::is_old(batch) || !batch.has_producer_id()) return std::nullopt;
  if (!batch.is_control()) {
    producers.update(batch);
    return std::nullopt;
  }
  record::RecordReader reader(batch);
  record::Record record;
  if (!reader.next(record).value_or(false)) return std::nullopt;  // The cleaner has emptied it with its transaction.
  const auto marker = record::parse_end_transaction_marker(record);
  if (!marker) return std::nullopt;
  const auto completed = producers.end_transaction(batch.producer_id(), batch.producer_epoch(), *marker,
                                                   batch.base_offset(), record.timestamp);
  if (!completed || !completed->aborted) return std::nullopt;
  return AbortedTransaction{completed->producer_id, completed->first_offset, completed->last_offset,
                            producers.last_stable_offset_after(*completed)};
}

Result<void> ProducerReplay::check_cancelled() const {
  if (!cancelled_ || !*cancelled_) return {};
  return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the recovery of {} was cancelled", log_.folder.directory());
}

Result<void> ProducerReplay::replay_all(bool is_tail_intact) {
  TRY(const int64_t from, load_snapshot(log_.segments.end_offset()));
  if (is_tail_intact && from == log_.segments.end_offset()) return {};
  for (auto at = log_.segments.holding(from); at != log_.segments.end(); ++at) TRY_VOID(replay_segment(at, from));
  return {};
}

Result<void> ProducerReplay::replay_up_to(SegmentSet::Iterator first, bool is_repaired) {
  TRY(const int64_t from, load_snapshot(first->first));
  if (is_repaired) TRY_VOID(end_transactions_without_batches(from));
  for (auto at = log_.segments.holding(from); at != first; ++at) TRY_VOID(replay_segment(at, from));
  return {};
}

// Loads the newest readable snapshot at or below `limit`. Returns its offset, or the first offset of the log.
Result<int64_t> ProducerReplay::load_snapshot(int64_t limit) {
  LogFolder& folder = log_.folder;
  const SegmentSet& segments = log_.segments;
  log_.producers.clear();
  TRY(const auto offsets, log_.snapshots.offsets());
  for (const int64_t offset : offsets | std::views::reverse) {
    if (offset > limit || offset < segments.first_offset()) continue;
    // A clean shutdown leaves one inside a segment. The cleaner may since have removed the markers of its transactions.
    if (!segments.contains(offset) && offset < segments.holding(limit)->first) continue;
    const std::string path = folder.path(segment_file_name(offset, snapshot_suffix));
    TRY(const Bytes bytes, folder.files().read_file(path, max_snapshot_bytes));
    const auto decoded =
        log_.producers.decode_snapshot(bytes, now_.milliseconds, log_.config.producer_id_expiration_ms);
    if (decoded) return offset;
    log_.producers.clear();
    folder.notice(Notice::Level::warning, fmt::format("{}: {}; it is removed, the producers' states come from the log",
                                                      path, decoded.error().message));
    TRY_VOID(log_.snapshots.remove(offset));
  }
  return segments.first_offset();
}

// The snapshot at `end` may be old. A transaction whose batches have been removed since may have lost its marker too,
// and would never end.
Result<void> ProducerReplay::end_transactions_without_batches(int64_t end) {
  std::map<int64_t, ProducerState> unseen;  // by producer id
  // The batches of a transaction that begins below this offset may be in the remote tier.
  const int64_t lowest = log_.log_start_offset() < log_.segments.first_offset() ? log_.segments.first_offset() : 0;
  for (const auto& [id, state] : log_.producers.all()) {
    if (state.current_transaction_first_offset >= lowest) unseen[id] = state;
  }
  for (auto at = log_.segments.holding(log_.producers.first_undecided_offset().value_or(end));
       !unseen.empty() && at != log_.segments.end() && at->first < end; ++at) {
    TRY_VOID(check_cancelled());
    TRY(const auto file, at->second->file());
    SegmentScanner scanner = at->second->scan(*file, 0, ScanDepth::transactions);
    while (!unseen.empty()) {
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      const auto open = unseen.find(batch->producer_id());
      if (open != unseen.end() && batch->base_offset() >= open->second.current_transaction_first_offset)
        unseen.erase(open);
    }
    at->second->let_go();
    // The damage may hide a batch that consumers get from the remote tier.
    if (log_.config.is_tiered && !scanner.bad().empty()) return {};
  }
  for (const auto& [id, state] : unseen)
    log_.producers.end_transaction(id, state.epoch, {true, state.coordinator_epoch}, end - 1, state.last_timestamp);
  return {};
}

Result<void> ProducerReplay::replay_segment(SegmentSet::Iterator at, int64_t from_offset) {
  Segment& segment = *at->second;
  TRY(const auto file, segment.file());
  uint64_t position = 0;
  if (from_offset > at->first) {
    std::vector<BadBytes> passed;
    TRY(const auto place, segment.find(from_offset, passed));
    position = place ? place->position : segment.size();
    for (const BadBytes& bad : passed) {
      if (!bad.good_follows || bad.resumed_offset > from_offset) position = std::min(position, bad.position);
    }
  }
  // A damaged sequence would make a producer's next batch pass for a duplicate.
  SegmentScanner scanner = segment.scan(*file, position, ScanDepth::checksums);
  begin_segment(std::max(at->first, from_offset));
  for (bool more = true; more;) {
    TRY(const auto batch, scanner.next());
    if (!batch || batch->base_offset() >= from_offset) TRY_VOID(take(segment, scanner, batch));
    more = batch.has_value();
  }
  for (const BadBytes& bad : scanner.bad()) log_.integrity.add(at, bad);
  segment.let_go();
  return check_cancelled();
}

void ProducerReplay::begin_segment(int64_t offset, std::vector<AbortedTransaction> aborted) {
  replayed_end_ = offset;
  aborted_ = std::move(aborted);
}

Result<void> ProducerReplay::take(Segment& segment, const SegmentScanner& scanner,
                                  const std::optional<record::BatchView>& next) {
  TRY_VOID(replay_missing(segment, scanner, next));
  if (!next) return {};
  replayed_end_ = next->next_offset();
  if (const auto aborted = replay_batch(log_.producers, *next)) aborted_.push_back(*aborted);
  return {};
}

// For the offsets before `next`, or at the segment's end, that the scanner has not returned. Only the transaction index
// knows the abort markers among them, and nothing knows the commit markers.
Result<void> ProducerReplay::replay_missing(Segment& segment, const SegmentScanner& scanner,
                                            const std::optional<record::BatchView>& next) {
  const bool is_sealed = segment.limit_offset() != INT64_MAX;
  const int64_t end = next ? next->base_offset() : is_sealed ? segment.limit_offset() : known_end_;
  if (end <= replayed_end_) return {};
  missed_end_ = end;
  const bool is_damaged =
      !scanner.bad().empty() && scanner.bad().back().end == (next ? scanner.position() : segment.size());
  if (!is_damaged && (next || !is_sealed)) return {};
  ProducerStates& producers = log_.producers;
  const auto entries = segment.aborted();
  if (!entries)
    return entries.error().code == ErrorCode::CORRUPT_MESSAGE ? Result<void>{} : unexpected(entries.error());
  for (AbortedTransaction entry : **entries) {
    if (entry.last_offset < replayed_end_ || entry.last_offset >= end) continue;
    entry.first_offset = std::max(entry.first_offset, replayed_end_);
    if (const ProducerState* state = producers.find(entry.producer_id)) {
      const auto completed = producers.end_transaction(
          entry.producer_id, state->epoch, {false, state->coordinator_epoch}, entry.last_offset, state->last_timestamp);
      if (completed) entry.first_offset = completed->first_offset;
    }
    entry.last_stable_offset =
        std::min(entry.last_stable_offset, producers.first_undecided_offset().value_or(INT64_MAX));
    aborted_.push_back(entry);
  }
  return {};
}

Result<void> ProducerReplay::end_segment(Segment& segment, const std::set<int64_t>& repaired, bool always) {
  const auto old = segment.aborted();
  if (!old && old.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(old.error());
  // A scan that has missed a marker takes the producer's earlier transaction for a part of this one.
  for (AbortedTransaction& entry : aborted_) {
    if (!old || entry.first_offset >= missed_end_) continue;
    // But the old entry may have missed a first batch that a repair has just brought back.
    if (repaired.contains(log_.segments.holding(entry.first_offset)->first)) continue;
    const auto known = std::ranges::lower_bound(**old, entry.last_offset, {}, &AbortedTransaction::last_offset);
    if (known != (*old)->end() && known->last_offset == entry.last_offset && known->producer_id == entry.producer_id)
      entry.first_offset = std::max(entry.first_offset, known->first_offset);
  }
  if (old && **old == aborted_ && !always) return {};
  return segment.write_aborted(std::exchange(aborted_, {}));
}

}  // namespace castellan::log
