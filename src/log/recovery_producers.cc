// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The producers' states of a log that is opened or truncated: from a snapshot and the batches behind it.

#include "log/recovery.h"
#include "protocol/record/control.h"
#include "protocol/record/reader.h"

namespace castellan::log {

// Loads the newest snapshot that is not beyond `first`'s base and replays the batches up to there.
Result<void> Recovery::replay_up_to(Log::SegmentMap::iterator first) {
  TRY(int64_t at, load_snapshot(first->first));
  if (!rescan_marks_.empty()) TRY_VOID(end_transactions_without_batches(at));
  for (auto segment = log_.segment_holding(at); segment != first && segment != log_.segments_.end(); ++segment)
    TRY_VOID(replay_segment(segment, at));
  return {};
}

// The snapshot at `end` may be old. A transaction whose batches have been removed since may have lost its marker too,
// and would stay open for ever.
Result<void> Recovery::end_transactions_without_batches(int64_t end) {
  std::map<int64_t, ProducerState> unseen;  // by producer id
  for (const auto& [id, state] : log_.producers_.all()) {
    if (state.current_transaction_first_offset >= 0) unseen[id] = state;
  }
  for (auto at = log_.segment_holding(log_.producers_.first_undecided_offset().value_or(end));
       !unseen.empty() && at != log_.segments_.end() && at->first < end; ++at) {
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
  }
  for (const auto& [id, state] : unseen)
    log_.producers_.end_transaction(id, state.epoch, {true, state.coordinator_epoch}, end - 1, state.last_timestamp);
  return {};
}

Result<void> Recovery::replay_segment(Log::SegmentMap::iterator at, int64_t from_offset) {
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
  replayed_end_ = std::max(at->first, from_offset);
  for (;;) {
    const int64_t expected = scanner.next_offset();
    TRY(const auto batch, scanner.next());
    TRY_VOID(replay_missing(segment, scanner, batch, nullptr));
    if (!batch) break;
    log_.was_compacted_ |= position == 0 && scanner.bad().empty() && batch->base_offset() > expected;
    if (batch->base_offset() >= from_offset) replay(*batch, nullptr);
  }
  for (const BadBytes& bad : scanner.bad()) log_.add_damage(at, bad);
  if (position < segment.size() && log_.producers_.first_undecided_offset() && at->first >= options_.log_start_offset)
    log_.check_for_gap(at, scanner.next_offset());
  segment.let_go();
  return check_cancelled();
}

void Recovery::replay(const record::BatchView& batch, std::vector<AbortedTransaction>* aborted) {
  replayed_end_ = batch.next_offset();
  if (!batch.has_producer_id()) return;
  ProducerStates& producers = log_.producers_;
  if (!batch.is_control()) {
    producers.update(batch);
    return;
  }
  record::RecordReader reader(batch);
  record::Record record;
  const auto some = reader.next(record);
  if (!some || !*some) return;
  const auto marker = record::parse_end_transaction_marker(record);
  if (!marker) return;
  const auto completed = producers.end_transaction(batch.producer_id(), batch.producer_epoch(), *marker,
                                                   batch.base_offset(), record.timestamp);
  if (completed && completed->aborted && aborted)
    aborted->push_back({completed->producer_id, completed->first_offset, completed->last_offset,
                        producers.last_stable_offset_after(*completed)});
}

// For the offsets before `next`, or at the segment's end, that the scanner has not returned. Only the transaction index
// knows the abort markers among them, and nothing knows the commit markers.
Result<void> Recovery::replay_missing(Segment& segment, const SegmentScanner& scanner,
                                      const std::optional<record::BatchView>& next,
                                      std::vector<AbortedTransaction>* aborted) {
  const bool is_sealed = segment.limit_offset() != INT64_MAX;
  const int64_t end = next ? next->base_offset() : is_sealed ? segment.limit_offset() : options_.recovery_point;
  if (end <= replayed_end_) return {};
  missed_end_ = end;
  const bool is_damaged =
      !scanner.bad().empty() && scanner.bad().back().end == (next ? scanner.position() : segment.size());
  if (!is_damaged && (next || !is_sealed)) return {};
  ProducerStates& producers = log_.producers_;
  // A transaction that has missed its marker seems to last until its producer's next one. Readers and the cleaner
  // distrust it only while the damage is known, so no open may forget that.
  if (is_damaged && producers.first_undecided_offset()) log_.set_mark(segment.base_offset(), damaged_suffix);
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
    if (aborted) aborted->push_back(entry);
  }
  return {};
}

// Puts the newest readable snapshot with an offset <= limit into producers_ and returns its offset, or the first offset
// of the log.
Result<int64_t> Recovery::load_snapshot(int64_t limit) {
  log_.producers_.clear();
  TRY(const auto entries, log_.files_.list(log_.directory_));
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    const auto offset = parse_segment_file_name(entry->name);
    if (!offset || *offset > limit || entry->name != segment_file_name(*offset, snapshot_suffix)) continue;
    if (*offset < log_.segments_.begin()->first) continue;
    // A clean shutdown leaves one inside a segment. The cleaner may since have removed the markers of its transactions.
    if (!log_.segments_.contains(*offset) && *offset < log_.segment_holding(limit)->first) continue;
    TRY(const Bytes bytes, log_.files_.read_file(log_.path(entry->name), uint64_t{1} << 30));
    const auto decoded =
        log_.producers_.decode_snapshot(bytes, options_.now.milliseconds, log_.config_.producer_id_expiration_ms);
    if (decoded) return *offset;
    log_.producers_.clear();
    log_.notice(Notice::Level::warning, fmt::format("{}: {}; it is removed, the producers' states come from the log",
                                                    log_.path(entry->name), decoded.error().message));
    TRY_VOID(log_.files_.remove(log_.path(entry->name)));
  }
  return log_.segments_.begin()->first;
}

Result<void> Recovery::finish_producers() {
  if (options_.clean_shutdown) TRY_VOID(log_.load_producers(options_.now));
  log_.producers_.expire(options_.now.milliseconds, log_.config_.producer_id_expiration_ms);
  log_.producers_.on_high_watermark(log_.high_watermark_);
  // Snapshots that belong to no segment go, but for the newest.
  const int64_t end = log_.log_end_offset_;
  TRY_VOID(log_.remove_producer_snapshots(
      [&](int64_t at) { return at > end || (at < end && !log_.segments_.contains(at)); }));
  return {};
}

Result<void> Log::load_producers(WallTime now) {
  const OpenOptions options{.recovery_point = log_end_offset_, .now = now};
  Recovery recovery(*this, options);
  TRY(const int64_t at, recovery.load_snapshot(log_end_offset_));
  for (auto segment = segment_holding(at); segment != segments_.end(); ++segment)
    TRY_VOID(recovery.replay_segment(segment, at));
  return {};
}

}  // namespace castellan::log
