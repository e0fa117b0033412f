// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/recovery/epoch_recovery.h"

#include <algorithm>

#include "common/base/planted_fault.h"
#include "log/segment.h"

namespace castellan::log {

Result<void> EpochRecovery::load() {
  auto stored = LeaderEpochCache::read(log_.folder.files(), log_.folder.path(leader_epochs_name));
  if (!stored && stored.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(std::move(stored).error());
  const std::string path = log_.folder.path(leader_epochs_name);
  // The file is renamed before it is synced.
  if (!stored && plan_.survived != Survived::everything)
    return rebuild(Notice::Level::info, path + " is incomplete after an unclean shutdown");
  if (!stored) return rebuild(Notice::Level::warning, stored.error().message);
  stored_ = cache_ = std::move(*stored);
  const bool has_records = log_.segments.count() > 1 || log_.segments.active().size() > 0;
  if (cache_.entries().empty()) return has_records ? rebuild(Notice::Level::debug, {}) : Result<void>{};
  // The flush that stored the manifest had synced the checkpoint.
  const ManifestContent& recorded = log_.manifest.content();
  if (!recorded.epochs.empty() && recorded.synced_end > log_.segments.start_offset() &&
      cache_.latest()->epoch < recorded.epochs.back().epoch)
    return rebuild(Notice::Level::warning, path + " is older than the manifest");
  // No batch in the active segment can show that the checkpoint is as old as the manifest.
  const bool has_unrecorded_segments = plan_.contiguous_from.value_or(INT64_MAX) < log_.segments.active_offset();
  if (has_unrecorded_segments && log_.segments.count() > 1 && !plan_.scan_from && log_.segments.active().size() == 0)
    return check_last_batches();
  return {};
}

Result<void> EpochRecovery::rebuild(Notice::Level level, const std::string& why) {
  if (!why.empty()) log_.folder.notice(level, why + "; the epochs are read from the log");
  has_changed_ = true;
  // The epochs of the remote tier are in no local batch.
  cache_.truncate_from_end(log_.segments.first_offset());
  const ManifestContent& manifest = log_.manifest.content();
  for (const EpochEntry& entry : manifest.epochs) cache_.assign(entry.epoch, entry.start_offset);
  return read_from_batches(manifest.epochs.empty() ? 0 : manifest.synced_end);
}

Result<void> EpochRecovery::read_from_batches(int64_t from_offset, int64_t end_offset) {
  for (auto at = log_.segments.holding(from_offset); at != log_.segments.end() && at->first < end_offset; ++at) {
    // A crash of Apache Kafka or of an earlier release can bring back the truncated end of the segment before.
    if (plan_.survived != Survived::everything && at->first >= plan_.recovery_point) note_scanned(std::nullopt);
    Segment& segment = *at->second;
    TRY(const auto file, segment.file());
    TRY_VOID(segment.scan(*file, 0, ScanDepth::headers).for_each([this](const auto& batch) { note_scanned(batch); }));
    segment.let_go();
  }
  note_scanned(std::nullopt);
  return {};
}

// The file may be newer than the checkpoint of the log start offset, and then omits the epochs before its own start.
Result<void> EpochRecovery::read_before_first_entry() {
  const std::vector<EpochEntry> later = cache_.entries();
  const int64_t end = later.empty() ? INT64_MAX : later.front().start_offset;
  const int64_t start = log_.segments.start_offset();
  if (end <= start) return {};
  if (!later.empty()) {
    // Messages of an old format have no epochs, and every recovery would read them all.
    Segment& segment = *log_.segments.holding(start)->second;
    TRY(const auto file, segment.file());
    SegmentScanner scanner = segment.scan(*file, 0, ScanDepth::headers);
    TRY(const auto first, scanner.next());
    const bool is_explained = first && (first->leader_epoch() < 0 || first->base_offset() >= end);
    segment.let_go();
    if (is_explained) return {};
  }
  cache_ = {};
  TRY_VOID(read_from_batches(start, end));
  cache_.truncate_from_end(end);
  for (const EpochEntry& entry : later) cache_.assign(entry.epoch, entry.start_offset);
  return {};
}

void EpochRecovery::note(EpochEntry batch) {
  drop_epochs_that_are_not_there(batch);
  if (batch.epoch <= cache_.epoch_for_offset(batch.start_offset).value_or(-1)) return;
  // The file begins at the log start, which may lie inside the first segment.
  if (const auto& entries = cache_.entries();
      !entries.empty() && batch.start_offset < entries.front().start_offset && batch.epoch <= entries.front().epoch)
    return;
  const auto latest = cache_.latest();
  if (planted(Fault::empty_epoch_kept) && latest && latest->start_offset == batch.start_offset) return;
  // The file is older than the batch. What it says from here on goes, and the batches that follow say it again.
  has_changed_ |= cache_.assign(batch.epoch, batch.start_offset);
}

// The file may know epochs that the log never got to disk: after a truncation and a power cut the old records can be
// back, where the file has the epochs of those that were written over them.
void EpochRecovery::drop_epochs_that_are_not_there(EpochEntry batch) {
  for (;;) {
    const auto& entries = cache_.entries();
    const auto after = std::ranges::upper_bound(entries, batch.start_offset, {}, &EpochEntry::start_offset);
    if (batch.epoch < 0 || after == entries.begin() || std::prev(after)->epoch <= batch.epoch) return;
    has_changed_ |= cache_.truncate_from_end(std::prev(after)->start_offset);
  }
}

void EpochRecovery::note_tail(std::span<const EpochEntry> batches) {
  if (has_changed_) return;  // load() has read these batches too.
  for (const EpochEntry& batch : batches) note(batch);
}

Result<void> EpochRecovery::check_last_batch(EpochEntry last) {
  if (has_changed_ || cache_.epoch_for_offset(last.start_offset).value_or(last.epoch) == last.epoch) return {};
  return check_last_batches();
}

// One batch may have a damaged epoch. Two in a row show that the checkpoint belongs to another state of the log.
Result<void> EpochRecovery::check_last_batches() {
  int in_a_row = 0;
  auto at = log_.segments.last();
  for (int with_batches = 0; at != log_.segments.begin(); --at) {
    if (at->second->size() > 0 && ++with_batches == 2) break;
  }
  for (; at != log_.segments.end(); ++at) {
    TRY(const auto file, at->second->file());
    TRY_VOID(at->second->scan(*file, 0, ScanDepth::headers).for_each([&](const record::BatchView& batch) {
      const int32_t epoch = batch.leader_epoch();
      const bool differs = epoch >= 0 && cache_.epoch_for_offset(batch.last_offset()).value_or(epoch) != epoch;
      in_a_row = differs ? in_a_row + 1 : 0;
    }));
  }
  if (in_a_row < 2) return {};
  return rebuild(Notice::Level::warning, log_.folder.path(leader_epochs_name) + " contradicts the last batches");
}

void EpochRecovery::note_scanned(const std::optional<record::BatchView>& next) {
  const auto upcoming = next ? std::optional(EpochEntry{next->leader_epoch(), next->base_offset()}) : std::nullopt;
  const auto batch = std::exchange(pending_, upcoming);
  if (!batch) return;
  const auto known = cache_.epoch_for_offset(batch->start_offset);
  if (known == batch->epoch) confirmed_ = known;
  const bool was_confirmed = confirmed_ == known;
  if (!next) confirmed_.reset();
  if (!known || known == batch->epoch || batch->epoch == record::no_leader_epoch) return note(*batch);
  // Two logs that have the same epoch at one offset agree before it.
  const bool next_agrees = next && cache_.epoch_for_offset(next->base_offset()) == next->leader_epoch();
  const bool falls_alone = was_confirmed && batch->epoch < known && (!next || next->leader_epoch() >= known);
  if (next_agrees || falls_alone || falls_below_synced_epoch(*batch, upcoming)) report_damaged(*batch);
  else note(*batch);
}

// Epochs never fall after a synced batch. The checkpoint is no evidence for the batch's own offset, even below the
// recovery point: both files may be older than a truncation.
bool EpochRecovery::falls_below_synced_epoch(EpochEntry batch, std::optional<EpochEntry> next) const {
  if (!log_.config.is_partition) return false;
  const auto before = cache_.epoch_for_offset(std::min(batch.start_offset, plan_.recovery_point) - 1);
  return before && batch.epoch < *before && (!next || next->epoch >= *before);
}

void EpochRecovery::report_damaged(EpochEntry batch) {
  log_.folder.notice(Notice::Level::warning,
                     fmt::format("{}: the batch at offset {} has leader epoch {}, which the rest of the log "
                                 "contradicts. That epoch is ignored",
                                 log_.folder.directory(), batch.start_offset, batch.epoch));
}

// A running partition leaves those to its next flush, and so does its recovery.
bool EpochRecovery::lacks_only_unsynced_epochs() const {
  if (!log_.config.is_partition || !plan_.scan_from || !stored_) return false;
  const auto [stored, found] = std::ranges::mismatch(stored_->entries(), cache_.entries());
  return stored == stored_->entries().end() &&
         (found == cache_.entries().end() || found->start_offset >= plan_.recovery_point);
}

Result<bool> EpochRecovery::finish(int64_t start_offset, int64_t end_offset) {
  // After retention has deleted all records, only the entry at the log end shows an election how old this log is.
  const bool is_emptied = log_.config.is_partition && end_offset > 0 && start_offset == end_offset;
  const bool was_truncated = cache_.truncate_from_end(is_emptied ? end_offset + 1 : end_offset);
  has_changed_ |= was_truncated;
  const bool may_omit_epochs =
      cache_.entries().empty() ? was_truncated : log_.config.is_tiered || (log_.config.is_partition && plan_.scan_from);
  if (may_omit_epochs && start_offset < end_offset) TRY_VOID(read_before_first_entry());
  has_changed_ |= cache_.truncate_from_start(start_offset);
  log_.epochs.replace(cache_, !has_changed_);
  if (!lacks_only_unsynced_epochs()) TRY_VOID(log_.epochs.write_if_possible());
  return has_changed_;
}

}  // namespace castellan::log
