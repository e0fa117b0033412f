// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Opening a log: leftovers of a crash are put right, then what the files say is taken, checked or made anew;
// doc/formats/log-directory.md has what each kind of damage ends in.
//
//   leftovers -> segments -> epochs -> the end of the log, or all behind the recovery point -> producers -> start and high watermark
//
// The rule for bytes that are no batch: when nothing good follows them in the last segment they are a torn write and are cut,
// with a notice; when something good follows, or when they lie below the recovery point (what was synced once cannot tear), they are damage:
// nothing behind is dropped and the range is known.

#include "base/check.h"
#include "base/planted_fault.h"
#include "log/folder_evidence.h"
#include "log/leftovers.h"
#include "log/log.h"
#include "log/segment.h"
#include "record/builder.h"
#include "record/control.h"
#include "record/reader.h"

namespace castellan::log {

class Recovery {
 public:
  Recovery(Log& log, const OpenOptions& options) : log_(log), options_(options) {}

  Result<void> run() {
    TRY_VOID(log_.files_.make_directories(log_.directory_));
    TRY(evidence_, read_folder_evidence(log_.files_, log_.directory_));
    TRY_VOID(remove_leftovers(log_.files_, log_.directory_, log_.notices_));
    TRY_VOID(open_segments());
    TRY_VOID(load_epochs());
    check_for_lost_files();
    log_.damaged_ = options_.known_damage;
    if (options_.clean_shutdown) {
      TRY_VOID(walk_tail());
    } else {
      TRY_VOID(scan_unsynced());
    }
    TRY_VOID(place_positions());
    TRY_VOID(finish_producers());
    if (options_.rewrite_unsynced) TRY_VOID(log_.files_.remove(log_.path(failed_sync_mark)));
    // A mark that stays because the flush failed only costs the next open the same scan.
    if (!rescan_marks_.empty() && log_.flush()) {
      for (const std::string& mark : rescan_marks_) TRY_VOID(log_.files_.remove(mark));
    }
    TRY_VOID(log_.usable());
    log_.let_go();
    return {};
  }

 private:
  // Step 2.
  Result<void> open_segments() {
    TRY(const auto entries, log_.files_.list(log_.directory_));
    for (const auto& entry : entries) {
      if (entry.name == failed_sync_mark) {
        options_.rewrite_unsynced = true;
        options_.clean_shutdown = false;
      }
      const auto offset = parse_segment_file_name(entry.name);
      if (!offset || entry.is_directory) continue;
      if (entry.name == segment_file_name(*offset, transaction_index_suffix)) TRY_VOID(check_transaction_index(*offset));
      if (entry.name == segment_file_name(*offset, rescan_suffix)) {
        rescan_marks_.push_back(log_.path(entry.name));
        options_.clean_shutdown = false;
        scan_from_ = std::min(scan_from_, *offset);
      }
      if (entry.name != segment_file_name(*offset, log_suffix)) continue;
      TRY(log_.segments_[*offset], Segment::open(log_.files_, log_.directory_, *offset, false, options_.now.milliseconds));
    }
    if (log_.segments_.empty()) {
      if (options_.had_records)
        log_.notice(Notice::Level::error, fmt::format("{} has held records, but none of its segment files is there any more", log_.directory_));
      TRY_VOID(add_segment(options_.log_start_offset));
    }
    log_.set_segment_limits();
    return {};
  }

  // Files that went while the node was down leave traces in those that stayed.
  void check_for_lost_files() {
    const auto& epochs = log_.leader_epochs_.entries();
    if (options_.only_replica) options_.known_end = std::max({options_.known_end, evidence_.end_offset, epochs.empty() ? 0 : epochs.back().start_offset});
    const int64_t first_base = log_.segments_.begin()->first;
    const int64_t known_start = std::max(options_.log_start_offset, epochs.empty() ? first_base : epochs.front().start_offset);
    if (known_start >= first_base || evidence_.has_deleted_files || !log_.config_.removes_files_later) return;
    log_.notice(Notice::Level::error, fmt::format("{}: the segment files of offsets {} to {} are missing; the log starts at offset {} now", log_.directory_,
                                                  known_start, first_base - 1, first_base));
  }

  // Only a scan can make it anew.
  Result<void> check_transaction_index(int64_t base) {
    const auto read = TransactionIndex::read(log_.files_, log_.path(segment_file_name(base, transaction_index_suffix)));
    if (read) return {};
    if (read.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(read.error());
    log_.notice(Notice::Level::warning, read.error().message + "; it is made anew from the log");
    options_.clean_shutdown = false;
    scan_from_ = std::min(scan_from_, base);
    return {};
  }

  Result<void> add_segment(int64_t base) {
    TRY(log_.segments_[base], Segment::open(log_.files_, log_.directory_, base, true, options_.now.milliseconds));
    log_.directory_dirty_ = true;
    return {};
  }

  // Step 3. Epochs that cannot be read are in the batches too.
  Result<void> load_epochs() {
    const std::string path = log_.path(leader_epochs_name);
    auto cache = LeaderEpochCache::read(log_.files_, path);
    if (!cache && cache.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(std::move(cache).error());
    const bool has_records = log_.segments_.size() > 1 || log_.segments_.begin()->second->size() > 0;
    if (cache && !(cache->entries().empty() && has_records)) {
      log_.leader_epochs_ = std::move(*cache);
      return {};
    }
    epochs_changed_ = true;
    if (!cache) log_.notice(Notice::Level::warning, cache.error().message + "; the epochs are read from the log");
    for (const auto& [base, segment] : log_.segments_) {
      TRY(const auto file, segment->file());
      SegmentScanner scanner = segment->scan(*file, 0, ScanDepth::headers);
      for (;;) {
        TRY(const auto batch, scanner.next());
        if (!batch) break;
        note_epoch(*batch);
      }
      segment->let_go();
    }
    return {};
  }

  void note_epoch(const record::BatchView& batch) {
    drop_epochs_that_are_not_there(batch);
    if (batch.leader_epoch() <= log_.leader_epochs_.epoch_for_offset(batch.base_offset()).value_or(-1)) return;
    const auto latest = log_.leader_epochs_.latest();
    if (planted(Fault::empty_epoch_kept) && latest && latest->start_offset == batch.base_offset()) return;
    // The file is older than the batch. What it says from here on goes, and the batches that follow say it again.
    epochs_changed_ |= log_.leader_epochs_.assign(batch.leader_epoch(), batch.base_offset());
  }

  // The file may know epochs that the log never got to disk: after a truncation and a power cut the old records can be back, where the file has the
  // epochs of those that were written over them.
  void drop_epochs_that_are_not_there(const record::BatchView& batch) {
    for (;;) {
      const auto& entries = log_.leader_epochs_.entries();
      const auto after = std::ranges::upper_bound(entries, batch.base_offset(), {}, &EpochEntry::start_offset);
      if (batch.leader_epoch() < 0 || after == entries.begin() || std::prev(after)->epoch <= batch.leader_epoch()) return;
      epochs_changed_ |= log_.leader_epochs_.truncate_from_end(std::prev(after)->start_offset);
    }
  }

  static BatchPlace place_of(const SegmentScanner& scanner, const record::BatchView& batch) {
    return {scanner.position(), static_cast<uint32_t>(batch.size()), batch.base_offset(), batch.last_offset(), batch.max_timestamp()};
  }

  // Where the segment's index ends, when there really is the batch that its last entry means.
  Result<std::optional<OffsetIndex::Entry>> trusted_index_end(Segment& segment) {
    TRY(const auto indexed, segment.trusted_index_end());
    if (!indexed || indexed->position == 0) return indexed;
    TRY(const auto file, segment.file());
    SegmentScanner probe = segment.scan(*file, indexed->position, ScanDepth::headers);
    TRY(const auto batch, probe.next());
    if (!batch || probe.position() != indexed->position || batch->last_offset() != indexed->offset) return std::nullopt;
    return indexed;
  }

  // Step 4 after a clean stop: only the batches behind the last index entry are walked, by their headers.
  Result<void> walk_tail() {
    const auto last = std::prev(log_.segments_.end());
    Segment& segment = *last->second;
    log_.log_end_offset_ = last->first;
    if (segment.size() == 0) return {};
    TRY(const auto file, segment.file());
    TRY(const auto trusted, trusted_index_end(segment));
    if (!trusted) {
      log_.notice(Notice::Level::warning, fmt::format("the indexes of {} make no sense and are made anew", segment.path()));
      TRY_VOID(segment.begin_rebuild());
    }
    const OffsetIndex::Entry indexed = trusted.value_or(OffsetIndex::Entry{last->first - 1, 0});
    SegmentScanner scanner = segment.scan(*file, indexed.position, ScanDepth::headers);
    int64_t next_offset = last->first;
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      if (batch->last_offset() <= indexed.offset) segment.count_indexed_batch(place_of(scanner, *batch));
      else TRY_VOID(segment.index_batch(place_of(scanner, *batch), log_.config_.index_interval_bytes));
      note_epoch(*batch);
      next_offset = batch->next_offset();
    }
    return settle(last, scanner.bad(), next_offset);
  }

  // Step 4 after a crash: each segment that reaches beyond the recovery point is read whole.
  Result<void> scan_unsynced() {
    auto first = scan_from_ < options_.recovery_point ? log_.segment_holding(scan_from_) : log_.first_unsynced_segment(options_.recovery_point);
    if (!rescan_marks_.empty()) TRY_VOID(log_.remove_producer_snapshots([this](int64_t at) { return at > scan_from_; }));
    // The process that ended may have left names and epochs in the page cache only.
    log_.directory_dirty_ = true;
    log_.epochs_unwritten_ = !log_.leader_epochs_.entries().empty();
    TRY_VOID(replay_up_to(first));
    for (auto segment = first; segment != log_.segments_.end(); ++segment) {
      TRY_VOID(scan(segment));
      segment->second->let_go();
    }
    return {};
  }

  Result<void> check_cancelled() const {
    if (options_.cancelled && *options_.cancelled) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "the recovery of {} was cancelled", log_.directory_);
    return {};
  }

  // A marker may lie in damaged bytes, and then only the old index knows that its transaction was aborted.
  Result<void> store_aborted(Segment& segment, std::vector<AbortedTransaction> scanned, const std::vector<BadBytes>& bad) const {
    const auto old = segment.aborted();
    if (!old && old.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(old.error());
    if (old && !bad.empty()) {
      const int64_t end_offset = segment.limit_offset() == INT64_MAX ? options_.recovery_point : segment.limit_offset();
      const auto is_lost = [&](const AbortedTransaction& entry) {
        return std::ranges::any_of(bad, [&](const BadBytes& range) {
          return entry.last_offset >= range.next_offset && entry.last_offset < (range.good_follows ? range.resumed_offset : end_offset);
        });
      };
      std::ranges::copy_if(**old, std::back_inserter(scanned), is_lost);
      std::ranges::sort(scanned, {}, &AbortedTransaction::last_offset);
    }
    if (old && **old == scanned && !options_.rewrite_unsynced) return {};
    return segment.write_aborted(std::move(scanned));
  }

  Result<void> scan(Log::SegmentMap::iterator at) {
    Segment& segment = *at->second;
    TRY(const auto file, segment.file());
    const bool is_last = std::next(at) == log_.segments_.end();
    if (options_.rewrite_unsynced) TRY_VOID(segment.rewrite());
    TRY_VOID(segment.begin_rebuild());
    if (!is_last) segment.time_index().file().hold_back();
    SegmentScanner scanner = segment.scan(*file, 0, ScanDepth::checksums);
    std::vector<AbortedTransaction> aborted;
    int64_t next_offset = at->first;
    while (true) {
      TRY_VOID(check_cancelled());
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      TRY_VOID(segment.index_batch(place_of(scanner, *batch), log_.config_.index_interval_bytes));
      const int32_t epoch_before = std::exchange(scanned_epoch_, batch->leader_epoch());
      if (scanner.position() == 0 && epoch_before >= 0 && epoch_before != scanned_epoch_ && !file_confirms_epoch_start(*batch)) doubt_seam(at->first, at->first);
      segment.verified().add(scanner.position(), scanner.end_position());
      note_epoch(*batch);
      replay(*batch, &aborted);
      next_offset = batch->next_offset();
    }
    TRY_VOID(store_aborted(segment, std::move(aborted), scanner.bad()));
    producers_at_ = next_offset;
    if (!is_last) TRY_VOID(segment.seal());
    if (!is_last && !rescan_marks_.empty()) {
      TRY_VOID(log_.take_producer_snapshot(std::next(at)->first));
      log_.unsynced_snapshots_.clear();  // there may be thousands, and a lost one only costs time
    }
    log_.log_end_offset_ = next_offset;
    if (is_last) {
      TRY_VOID(settle(at, scanner.bad(), next_offset));
    } else {
      const int64_t next_base = std::next(at)->first;
      // Bad bytes are repaired where they are (log/repair.h).
      const bool ends_in_damage = !scanner.bad().empty() && !scanner.bad().back().good_follows;
      if (next_offset != next_base && !ends_in_damage) doubt_seam(next_offset, next_base);
      if (next_offset < next_base && scanner.bad().empty() && !log_.config_.cleanup_compact)
        log_.notice(Notice::Level::warning, fmt::format("offsets {} to {} are missing behind the end of {}: it was not synced when the machine stopped", next_offset,
                                                        next_base - 1, segment.path()));
      damage_.insert(damage_.end(), scanner.bad().size(), at->first);
      bad_.insert(bad_.end(), scanner.bad().begin(), scanner.bad().end());
    }
    return {};
  }

  // A file that knows of this batch was written after every truncation before it. If it agrees with all earlier batches, none of them is a
  // truncated one that has come back.
  bool file_confirms_epoch_start(const record::BatchView& batch) const {
    const auto& entries = log_.leader_epochs_.entries();
    const auto entry = std::ranges::find(entries, batch.leader_epoch(), &EpochEntry::epoch);
    return !epochs_changed_ && entry != entries.end() && entry->start_offset == batch.base_offset();
  }

  // From the last batch before it: a cut there takes all behind it, and the leader checks what is left by its epoch.
  void doubt_seam(int64_t end, int64_t next_base) {
    if (log_.doubtful_from_ || next_base <= options_.recovery_point) return;
    log_.doubtful_from_ = std::max({end - 1, options_.log_start_offset, log_.segments_.begin()->first});
  }

  // The end of the last segment is known: bad bytes there are a tear or damage.
  Result<void> settle(Log::SegmentMap::iterator last, const std::vector<BadBytes>& bad, int64_t next_offset) {
    Segment& segment = *last->second;
    log_.log_end_offset_ = next_offset;
    for (const BadBytes& range : bad) {
      if (range.good_follows) {
        damage_.push_back(last->first);
        bad_.push_back(range);
      } else if (next_offset < options_.recovery_point) {
        // It was whole once. What was there is gone, but its offsets were given out: the log goes on behind them, in a new segment.
        damage_.push_back(last->first);
        bad_.push_back(range);
        TRY_VOID(segment.seal());
        log_.log_end_offset_ = options_.recovery_point;
        TRY_VOID(add_segment(options_.recovery_point));
      } else {
        log_.notice(Notice::Level::warning, fmt::format("{} has a torn tail: cut at byte {} from offset {} on, {} bytes ({})", segment.path(), range.position, next_offset,
                                                        range.end - range.position, range.reason));
        cut_ = true;
        if (!planted(Fault::torn_tail_kept)) TRY_VOID(segment.truncate(range.position, next_offset));
      }
    }
    return {};
  }

  // Step 5: start, high watermark, recovery point, and the epochs between start and end.
  Result<void> place_positions() {
    const int64_t first_base = log_.segments_.begin()->first;
    log_.log_start_offset_ = std::max(options_.log_start_offset, first_base);
    if (log_.log_end_offset_ < log_.log_start_offset_) {
      log_.notice(Notice::Level::warning, fmt::format("{} ends at offset {}, before its start offset {}: it begins anew there", log_.directory_, log_.log_end_offset_,
                                                      log_.log_start_offset_));
      TRY_VOID(log_.truncate_fully_and_start_at(log_.log_start_offset_));
      bad_.clear();
      producers_at_ = log_.log_end_offset_;
      epochs_changed_ = false;
    }
    if (log_.log_end_offset_ < options_.known_end) TRY_VOID(go_on_at_known_end());
    epochs_changed_ |= log_.leader_epochs_.truncate_from_end(log_.log_end_offset_);
    epochs_changed_ |= log_.leader_epochs_.truncate_from_start(log_.log_start_offset_);
    if (epochs_changed_) {
      log_.epochs_unwritten_ = true;
      TRY_VOID(log_.write_epochs_if_possible());
    }
    log_.high_watermark_ = std::clamp(options_.high_watermark < 0 ? log_.log_start_offset_ : options_.high_watermark, log_.log_start_offset_, log_.log_end_offset_);
    // What was found by a scan may still be in the page cache only, but for a clean stop.
    log_.recovery_point_ = options_.clean_shutdown && !filled_ ? log_.log_end_offset_ : std::min({options_.recovery_point, scan_from_, filled_.value_or(log_.log_end_offset_)});
    log_.unchanged_since_clean_stop_ = options_.clean_shutdown && !cut_ && log_.truncations_ == 0;
    log_.set_segment_limits();
    log_.last_flush_ms_ = options_.now.milliseconds;
    for (size_t i = 0; i < bad_.size(); ++i) log_.add_damage(log_.segments_.find(damage_[i]), bad_[i]);
    std::erase_if(log_.damaged_, [this](const DamagedRange& range) { return range.first_offset > log_.log_end_offset_; });
    return {};
  }

  // Files went while the node was down, or were never synced when the machine stopped. Offsets that readers have seen are not used again.
  Result<void> go_on_at_known_end() {
    const int64_t lost = log_.log_end_offset_;
    log_.notice(Notice::Level::error, fmt::format("{}: the records from offset {} to {} are gone, their files are not there any more; it goes on at offset {}",
                                                  log_.directory_, lost, options_.known_end - 1, options_.known_end));
    if (lost == log_.log_start_offset_) {
      TRY_VOID(log_.truncate_fully_and_start_at(options_.known_end));
      bad_.clear();
      epochs_changed_ = false;
    } else {
      // Consumers and new replicas learn from an empty batch, as compaction leaves them, that nothing comes before the log's end.
      const int64_t last = options_.known_end - 1;
      epochs_changed_ |= log_.leader_epochs_.truncate_from_end(options_.known_end);
      const int32_t epoch = log_.leader_epochs_.epoch_for_offset(last).value_or(record::no_leader_epoch);
      const Bytes empty = record::BatchBuilder({.base_offset = last, .leader_epoch = epoch}).finish(last);
      filled_ = lost;
      if (options_.clean_shutdown) TRY_VOID(log_.load_producers(options_.now));  // a roll writes their snapshot
      if (auto filled = log_.append_as_follower(empty, options_.now); !filled) {
        if (log_.failed_ || !io::is_no_space(filled.error())) return unexpected(std::move(filled).error());
        TRY_VOID(log_.active().seal());
        log_.log_end_offset_ = options_.known_end;
        TRY_VOID(add_segment(options_.known_end));
      }
    }
    producers_at_ = options_.known_end;
    cut_ = true;
    return {};
  }

  // --- producers

  // Loads the newest snapshot that is not beyond `first`'s base and replays the batches up to there.
  Result<void> replay_up_to(Log::SegmentMap::iterator first) {
    TRY(int64_t at, load_snapshot(first->first));
    for (auto segment = log_.segment_holding(at); segment != first && segment != log_.segments_.end(); ++segment) TRY_VOID(replay_segment(segment, at));
    producers_at_ = first->first;
    return {};
  }

  Result<void> replay_segment(Log::SegmentMap::iterator at, int64_t from_offset) {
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

  void replay(const record::BatchView& batch, std::vector<AbortedTransaction>* aborted) {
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
    const auto completed = producers.end_transaction(batch.producer_id(), batch.producer_epoch(), *marker, batch.base_offset(), record.timestamp);
    if (completed && completed->aborted && aborted)
      aborted->push_back({completed->producer_id, completed->first_offset, completed->last_offset, producers.last_stable_offset_after(*completed)});
  }

  // Puts the newest readable snapshot with an offset <= limit into producers_ and answers its offset, or the first offset of the log.
  Result<int64_t> load_snapshot(int64_t limit) {
    log_.producers_.clear();
    TRY(const auto entries, log_.files_.list(log_.directory_));
    for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
      const auto offset = parse_segment_file_name(entry->name);
      if (!offset || *offset > limit || entry->name != segment_file_name(*offset, snapshot_suffix)) continue;
      if (*offset < log_.segments_.begin()->first) continue;
      TRY(const Bytes bytes, log_.files_.read_file(log_.path(entry->name), uint64_t{1} << 30));
      const auto decoded = log_.producers_.decode_snapshot(bytes, options_.now.milliseconds, log_.config_.producer_id_expiration_ms);
      if (decoded) return *offset;
      log_.producers_.clear();
      log_.notice(Notice::Level::warning, fmt::format("{}: {}; it is removed, the producers' states come from the log", log_.path(entry->name), decoded.error().message));
      TRY_VOID(log_.files_.remove(log_.path(entry->name)));
    }
    return log_.segments_.begin()->first;
  }

  Result<void> finish_producers() {
    if (options_.clean_shutdown) TRY_VOID(log_.load_producers(options_.now));
    log_.producers_.expire(options_.now.milliseconds, log_.config_.producer_id_expiration_ms);
    log_.producers_.on_high_watermark(log_.high_watermark_);
    // Snapshots that belong to no segment go, but for the newest.
    const int64_t end = log_.log_end_offset_;
    TRY_VOID(log_.remove_producer_snapshots([&](int64_t at) { return at > end || (at < end && !log_.segments_.contains(at)); }));
    return {};
  }

  friend class Log;

  Log& log_;
  OpenOptions options_;
  FolderEvidence evidence_;
  std::vector<std::string> rescan_marks_;
  std::optional<int64_t> filled_;  // where the log ended before it was continued at known_end
  int64_t scan_from_ = INT64_MAX;
  bool epochs_changed_ = false;
  bool cut_ = false;
  int32_t scanned_epoch_ = -1;  // of the last batch
  int64_t producers_at_ = 0;
  std::vector<int64_t> damage_;  // the segment of each of bad_
  std::vector<BadBytes> bad_;
};

Result<std::unique_ptr<Log>> Log::open(io::FileSystem& files, std::string directory, const LogConfig& config, const OpenOptions& options) {
  std::unique_ptr<Log> log(new Log(files, std::move(directory), config));
  TRY_VOID(Recovery(*log, options).run());
  return log;
}

Result<void> Log::load_producers(WallTime now) {
  const OpenOptions options{.now = now};
  Recovery recovery(*this, options);
  TRY(const int64_t at, recovery.load_snapshot(log_end_offset_));
  for (auto segment = segment_holding(at); segment != segments_.end(); ++segment) TRY_VOID(recovery.replay_segment(segment, at));
  return {};
}

}  // namespace castellan::log
