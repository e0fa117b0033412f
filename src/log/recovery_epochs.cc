// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The leader epochs of a log that is opened. The batches overrule the checkpoint, which may be older or newer than
// they are. But a batch's checksum does not cover its epoch, and a wrong epoch makes replicas truncate committed
// records. So one batch does not overrule what other evidence confirms.

#include <ranges>

#include "common/base/planted_fault.h"
#include "log/recovery.h"

namespace castellan::log {

// Step 3. Epochs that cannot be read are in the batches too.
Result<void> Recovery::load_epochs() {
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
  return read_epochs_from_batches();
}

Result<void> Recovery::read_epochs_from_batches() {
  ScannedEpochs epochs;
  for (const auto& [base, segment] : log_.segments_) {
    if (unconfirmed_.contains(base) || (!options_.clean_shutdown && base >= options_.recovery_point)) {
      note_scanned_epoch(epochs, std::nullopt);
      epochs = {};
    }
    TRY(const auto file, segment->file());
    SegmentScanner scanner = segment->scan(*file, 0, ScanDepth::headers);
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      note_scanned_epoch(epochs, batch);
    }
    segment->let_go();
  }
  note_scanned_epoch(epochs, std::nullopt);
  return {};
}

void Recovery::note_epoch(EpochEntry batch) {
  drop_epochs_that_are_not_there(batch);
  if (batch.epoch <= log_.leader_epochs_.epoch_for_offset(batch.start_offset).value_or(-1)) return;
  // The file begins at the log start, which may lie inside the first segment.
  if (const auto& entries = log_.leader_epochs_.entries();
      !entries.empty() && batch.start_offset < entries.front().start_offset && batch.epoch <= entries.front().epoch)
    return;
  const auto latest = log_.leader_epochs_.latest();
  if (planted(Fault::empty_epoch_kept) && latest && latest->start_offset == batch.start_offset) return;
  // The file is older than the batch. What it says from here on goes, and the batches that follow say it again.
  epochs_changed_ |= log_.leader_epochs_.assign(batch.epoch, batch.start_offset);
}

// The file may know epochs that the log never got to disk: after a truncation and a power cut the old records can be
// back, where the file has the epochs of those that were written over them.
void Recovery::drop_epochs_that_are_not_there(EpochEntry batch) {
  for (;;) {
    const auto& entries = log_.leader_epochs_.entries();
    const auto after = std::ranges::upper_bound(entries, batch.start_offset, {}, &EpochEntry::start_offset);
    if (batch.epoch < 0 || after == entries.begin() || std::prev(after)->epoch <= batch.epoch) return;
    epochs_changed_ |= log_.leader_epochs_.truncate_from_end(std::prev(after)->start_offset);
  }
}

// A clean shutdown has synced the checkpoint. Not every checkpoint has a checksum, so two batches overrule it.
Result<void> Recovery::restore_epochs_if_one_batch_differs(const LeaderEpochCache& stored) {
  std::optional<EpochEntry> differing;
  // The last segment may have only one batch.
  for (const auto& [base, segment] : log_.segments_ | std::views::reverse | std::views::take(2)) {
    TRY(const auto file, segment->file());
    SegmentScanner scanner = segment->scan(*file, 0, ScanDepth::headers);
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch) break;
      const int32_t epoch = batch->leader_epoch();
      // The checkpoint begins at the log start offset, which may lie inside a batch.
      if (epoch < 0 || stored.epoch_for_offset(batch->last_offset()).value_or(epoch) == epoch) continue;
      if (differing) return {};
      differing = {epoch, batch->base_offset()};
    }
  }
  if (!differing) return {};
  report_damaged_epoch(*differing);
  log_.leader_epochs_ = stored;
  epochs_changed_ = false;
  return {};
}

// `scanned` must not span an unsynced boundary between segments: a crash can bring back the truncated end of the first.
void Recovery::note_scanned_epoch(ScannedEpochs& scanned, const std::optional<record::BatchView>& next) {
  const auto upcoming = next ? std::optional(EpochEntry{next->leader_epoch(), next->base_offset()}) : std::nullopt;
  const auto batch = std::exchange(scanned.pending, upcoming);
  if (!batch) return;
  const auto known = log_.leader_epochs_.epoch_for_offset(batch->start_offset);
  if (known == batch->epoch) scanned.confirmed = known;
  if (!known || known == batch->epoch || batch->epoch == record::no_leader_epoch) return note_epoch(*batch);
  // Two logs that have the same epoch at one offset agree before it.
  const bool next_agrees = next && log_.leader_epochs_.epoch_for_offset(next->base_offset()) == next->leader_epoch();
  const bool falls_alone =
      scanned.confirmed == known && batch->epoch < known && (!next || next->leader_epoch() >= known);
  if (next_agrees || falls_alone || falls_below_synced_epoch(*batch, upcoming)) report_damaged_epoch(*batch);
  else note_epoch(*batch);
}

// Epochs never fall after a synced batch. The checkpoint is no evidence for the batch's own offset, even below the
// recovery point: both files may be older than a truncation.
bool Recovery::falls_below_synced_epoch(EpochEntry batch, std::optional<EpochEntry> next) const {
  if (!log_.config_.is_partition) return false;
  const int64_t synced_end = options_.recovery_point;
  // An earlier crash may have brought back truncated batches before it, and a flush has passed over them since.
  if (batch.start_offset < synced_end && unconfirmed_.contains(batch.start_offset)) return false;
  const auto before = log_.leader_epochs_.epoch_for_offset(std::min(batch.start_offset, synced_end) - 1);
  return before && batch.epoch < *before && (!next || next->epoch >= *before);
}

void Recovery::report_damaged_epoch(EpochEntry batch) {
  log_.notice(Notice::Level::warning,
              fmt::format("{}: the batch at offset {} has leader epoch {}, which the rest of the log contradicts. "
                          "That epoch is ignored",
                          log_.directory_, batch.start_offset, batch.epoch));
}

}  // namespace castellan::log
