// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery.h"

#include "common/base/check.h"
#include "log/leftovers.h"
#include "protocol/record/builder.h"

namespace castellan::log {

Result<void> Recovery::run() {
  TRY_VOID(log_.files_.make_directories(log_.directory_));
  TRY(evidence_, read_folder_evidence(log_.files_, log_.directory_, options_.clean_shutdown));
  log_.epochs_marked_stale_ = evidence_.has_stale_epochs;
  // If this open fails, the next one no longer sees the files that retention had renamed.
  if (evidence_.has_deleted_files) log_.mark_epochs_stale();
  TRY_VOID(remove_leftovers(log_.files_, log_.directory_));
  TRY_VOID(open_segments());
  TRY_VOID(load_epochs());
  TRY_VOID(check_for_lost_files());
  for (const int64_t base : transaction_indexes_) TRY_VOID(check_transaction_index(base));
  log_.damaged_ = options_.known_damage;
  log_.repairs_gaps_ = options_.repairs_gaps;
  if (options_.clean_shutdown) {
    TRY_VOID(walk_tail());
  } else {
    TRY_VOID(scan_unsynced());
  }
  TRY_VOID(place_positions());
  TRY_VOID(check_marked_segments());
  TRY_VOID(finish_producers());
  if (options_.rewrite_unsynced) TRY_VOID(log_.files_.remove(log_.path(failed_sync_mark)));
  // A mark that stays because the flush failed only costs the next open the same scan.
  if (!rescan_marks_.empty() && log_.flush()) {
    for (const int64_t base : rescan_marks_) TRY_VOID(log_.files_.remove(log_.path(segment_file_name(base, rescan_suffix))));
  }
  TRY_VOID(log_.usable());
  for (const int64_t base : evidence_.unindexed) {
    const auto segment = log_.segments_.find(base);
    if (segment != log_.segments_.end() && segment->second->size() > 0 && !scanned_ends_.contains(base)) log_.unindexed_.push_back(segment->second);
  }
  log_.let_go();
  return {};
}

// Step 2.
Result<void> Recovery::open_segments() {
  TRY(const auto entries, log_.files_.list(log_.directory_));
  for (const auto& entry : entries) {
    if (entry.name == failed_sync_mark) {
      options_.rewrite_unsynced = true;
      options_.clean_shutdown = false;
    }
    const auto offset = parse_segment_file_name(entry.name);
    if (!offset || entry.is_directory) continue;
    if (entry.name == segment_file_name(*offset, transaction_index_suffix)) transaction_indexes_.push_back(*offset);
    if (entry.name == segment_file_name(*offset, rescan_suffix)) {
      rescan_marks_.insert(*offset);
      options_.clean_shutdown = false;
      scan_from_ = std::min(scan_from_, *offset);
    }
    if (entry.name == segment_file_name(*offset, damaged_suffix)) damage_marks_.insert(*offset);
    if (entry.name == segment_file_name(*offset, unconfirmed_suffix)) unconfirmed_.insert(*offset);
    if (entry.name == segment_file_name(*offset, gap_suffix)) log_.marked_gaps_.insert(*offset);
    if (entry.name != segment_file_name(*offset, log_suffix)) continue;
    TRY(log_.segments_[*offset], Segment::open(log_.files_, log_.directory_, *offset, false, options_.now.milliseconds));
  }
  if (log_.segments_.empty()) {
    if (options_.had_records)
      log_.notice(Notice::Level::error, fmt::format("{} has held records, but none of its segment files is there any more", log_.directory_));
    for (const int64_t base : std::exchange(transaction_indexes_, {})) TRY_VOID(check_transaction_index(base));
    TRY_VOID(remove_orphan_indexes(log_.files_, log_.directory_, log_.notices_));
    TRY_VOID(add_segment(options_.log_start_offset));
  }
  log_.set_segment_limits();
  return {};
}

// Files that went while the node was down leave traces in those that stayed.
Result<void> Recovery::check_for_lost_files() {
  const auto& epochs = log_.leader_epochs_.entries();
  if (options_.only_replica) options_.known_end = std::max({options_.known_end, evidence_.end_offset, epochs.empty() ? 0 : epochs.back().start_offset});
  const int64_t first_base = log_.segments_.begin()->first;
  const int64_t known_start = std::max(options_.log_start_offset, epochs.empty() ? first_base : epochs.front().start_offset);
  const bool lost_start = known_start < first_base && !evidence_.has_deleted_files && !evidence_.has_stale_epochs && log_.config_.is_partition;
  if (lost_start)
    log_.notice(Notice::Level::error, fmt::format("{}: the segment files of offsets {} to {} are missing", log_.directory_, known_start, first_base - 1));
  if (options_.only_replica || !log_.config_.is_partition) return remove_orphan_indexes(log_.files_, log_.directory_, log_.notices_);
  return add_lost_segments(lost_start ? known_start : first_base);
}

// An empty segment is what a repair fills. At the front it also keeps the log start, or this replica's followers would delete those records too.
Result<void> Recovery::add_lost_segments(int64_t known_start) {
  const int64_t first_base = log_.segments_.begin()->first;
  std::set<int64_t> lost;
  for (const int64_t base : evidence_.orphans) {
    const auto after = log_.segments_.upper_bound(base);
    if (after == log_.segments_.end() || (base < first_base && known_start == first_base)) continue;
    if (after != log_.segments_.begin()) {
      TRY(const int64_t end_before, std::prev(after)->second->read_next_offset());
      if (end_before > base) continue;  // a compacted segment covers it
    }
    lost.insert(base);
  }
  if (known_start < first_base && (lost.empty() || known_start < *lost.begin())) {
    constexpr int64_t max_batch_offsets = 1 << 20;  // DeleteRecords may have left the log start inside a batch
    lost.insert(std::max<int64_t>(known_start - max_batch_offsets, 0));
  }
  for (const int64_t base : lost) {
    const auto next_lost = lost.upper_bound(base);
    log_.mark_gap(std::min(log_.segments_.upper_bound(base)->first, next_lost == lost.end() ? INT64_MAX : *next_lost));
  }
  // The next steps destroy the evidence, so the marks must be durable first.
  TRY_VOID(log_.write_marks());
  if (!lost.empty()) TRY_VOID(log_.files_.sync_directory(log_.directory_));
  TRY_VOID(remove_orphan_indexes(log_.files_, log_.directory_, log_.notices_));
  for (const int64_t base : lost) TRY_VOID(add_segment(base));
  if (known_start < first_base) options_.log_start_offset = known_start;
  log_.set_segment_limits();
  return {};
}

// Only a scan can rebuild it.
Result<void> Recovery::check_transaction_index(int64_t base) {
  const std::string path = log_.path(segment_file_name(base, transaction_index_suffix));
  if (!log_.segments_.contains(base)) {
    log_.notice(Notice::Level::warning, fmt::format("{} has no segment and is removed", path));
    return log_.files_.remove(path);
  }
  const auto read = TransactionIndex::read(log_.files_, path);
  if (read) return {};
  if (read.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(read.error());
  log_.notice(Notice::Level::warning, read.error().message + "; it is made anew from the log");
  options_.clean_shutdown = false;
  scan_from_ = std::min(scan_from_, base);
  return {};
}

Result<void> Recovery::add_segment(int64_t base) {
  TRY(log_.segments_[base], Segment::open(log_.files_, log_.directory_, base, true, options_.now.milliseconds));
  log_.directory_dirty_ = true;
  return {};
}

// Step 5: start, high watermark, recovery point, and the epochs between start and end.
Result<void> Recovery::place_positions() {
  const int64_t first_base = log_.segments_.begin()->first;
  log_.log_start_offset_ = std::max(options_.log_start_offset, first_base);
  if (log_.log_end_offset_ < log_.log_start_offset_) {
    log_.notice(Notice::Level::warning, fmt::format("{} ends at offset {}, before its start offset {}: it begins anew there", log_.directory_, log_.log_end_offset_,
                                                    log_.log_start_offset_));
    TRY_VOID(log_.truncate_fully_and_start_at(log_.log_start_offset_));
    bad_.clear();
    epochs_changed_ = false;
  }
  if (log_.log_end_offset_ < options_.known_end) TRY_VOID(go_on_at_known_end());
  if (log_.leader_epochs_.truncate_from_end(log_.log_end_offset_)) {
    epochs_changed_ = true;
    // The file may be newer than the checkpoint of the log start offset, and then omits the epochs before its own start.
    if (log_.leader_epochs_.entries().empty() && log_.log_start_offset_ < log_.log_end_offset_) TRY_VOID(read_epochs_from_batches());
  }
  epochs_changed_ |= log_.leader_epochs_.truncate_from_start(log_.log_start_offset_);
  if (epochs_changed_ || log_.epochs_marked_stale_) {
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
  TRY_VOID(load_marked_boundaries());
  for (auto segment = log_.segments_.begin(); segment != log_.segments_.end(); ++segment) {
    if (segment->second->size() == 0) log_.check_for_gap(segment, segment->first);
    else if (const auto end = scanned_ends_.find(segment->first); end != scanned_ends_.end()) log_.check_for_gap(segment, end->second);
  }
  std::erase_if(log_.damaged_, [this](const DamagedRange& range) { return range.first_offset > log_.log_end_offset_; });
  return {};
}

Result<void> Recovery::load_marked_boundaries() {
  const auto boundary_before = [this](int64_t next_base) -> Result<std::optional<SegmentBoundary>> {
    const auto next = log_.segments_.find(next_base);
    if (next == log_.segments_.end() || next == log_.segments_.begin() || next_base <= log_.log_start_offset_) return std::nullopt;
    TRY(int64_t end, std::prev(next)->second->read_next_offset());
    if (end == INT64_MAX) {
      TRY(end, find_damage(std::prev(next)));
    }
    return SegmentBoundary{std::min(end, next_base), next_base};
  };
  for (const int64_t next_base : std::set(log_.marked_gaps_)) {
    TRY(const auto boundary, boundary_before(next_base));
    if (boundary) log_.check_boundary(*boundary, true);
  }
  log_.remove_stale_gap_marks();
  for (const int64_t next_base : unconfirmed_) {
    TRY(const auto boundary, boundary_before(next_base));
    if (boundary) log_.unconfirmed_.push_back(*boundary);
    else log_.remove_mark(next_base, unconfirmed_suffix);
  }
  // It needs no mark: nothing is appended before the comparison, so the next open finds it again.
  if (gap_before_last_batch_ && bad_.empty() && gap_before_last_batch_->next_base > log_.log_start_offset_) log_.unconfirmed_.push_back(*gap_before_last_batch_);
  return {};
}

// Files went while the node was down, or were never synced when the machine stopped. Offsets that readers have seen are not used again.
Result<void> Recovery::go_on_at_known_end() {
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
  cut_ = true;
  return {};
}

void Log::rebuild_missing_indexes(const std::atomic<bool>& cancelled) {
  for (const auto& unindexed : std::exchange(unindexed_, {})) {
    const auto segment = unindexed.lock();
    if (!segment || cancelled) continue;
    const auto rebuilt = segment->rebuild_indexes(config_.index_interval_bytes, ScanDepth::timestamps);
    notice(Notice::Level::warning, fmt::format("an index of {} was missing: {}", segment->path(), rebuilt ? "it is rebuilt" : rebuilt.error().message));
    segment->let_go();
  }
}

Result<std::unique_ptr<Log>> Log::open(io::FileSystem& files, std::string directory, const LogConfig& config, const OpenOptions& options) {
  std::unique_ptr<Log> log(new Log(files, std::move(directory), config));
  TRY_VOID(Recovery(*log, options).run());
  return log;
}

}  // namespace castellan::log
