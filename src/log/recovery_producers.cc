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
  for (auto segment = log_.segment_holding(at); segment != first && segment != log_.segments_.end(); ++segment)
    TRY_VOID(replay_segment(segment, at));
  return {};
}

Result<void> Recovery::replay_segment(Log::SegmentMap::iterator at, int64_t from_offset) {
  Segment& segment = *at->second;
  TRY(const auto file, segment.file());
  uint64_t position = 0;
  if (from_offset > at->first) {
    std::vector<BadBytes> ignored;
    TRY(const auto place, segment.find(from_offset, ignored));
    if (!place) return {};
    position = place->position;
  }
  SegmentScanner scanner = segment.scan(*file, position, ScanDepth::headers);
  for (;;) {
    TRY(const auto batch, scanner.next());
    if (!batch) break;
    if (batch->base_offset() >= from_offset) replay(*batch, nullptr);
  }
  segment.let_go();
  return check_cancelled();
}

void Recovery::replay(const record::BatchView& batch, std::vector<AbortedTransaction>* aborted) {
  if (batch.base_offset() > std::exchange(replayed_end_, batch.next_offset())) missed_end_ = batch.base_offset();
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
  const OpenOptions options{.now = now};
  Recovery recovery(*this, options);
  TRY(const int64_t at, recovery.load_snapshot(log_end_offset_));
  for (auto segment = segment_holding(at); segment != segments_.end(); ++segment)
    TRY_VOID(recovery.replay_segment(segment, at));
  return {};
}

}  // namespace castellan::log
