// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair.h"

#include "log/integrity/repair_compacted_log.h"
#include "log/integrity/repair_segment.h"

namespace castellan::log {

std::string damaged_bytes_path(const DamagedRange& range) {
  return io::join(io::parent(range.file), fmt::format("damaged-offset-{}-byte-{}", range.first_offset, range.position));
}

Result<void> keep_damaged_bytes(io::FileSystem& files, const DamagedRange& range) {
  if (files.exists(damaged_bytes_path(range))) return {};
  TRY(const auto segment, files.open(range.file, io::OpenMode::read_only));
  Bytes bytes(range.length);
  TRY_VOID(segment->read_at(range.position, bytes));
  return files.replace_file(damaged_bytes_path(range), bytes);
}

RepairTask::RepairTask(Log& log, DamagedRange cause, std::vector<VerifyTask> originals, uint64_t roll_bytes,
                       uint64_t max_bytes)
    : folder_(log.folder().files(), log.folder().directory(), true),
      cause_(std::move(cause)),
      log_start_offset_(log.segments().start_offset()),
      old_epochs_(log.leader_epochs()),
      originals_(std::move(originals)),
      damage_(log.integrity().damaged_ranges()),
      copy_(folder_, next_, roll_bytes, max_bytes) {}

Result<std::unique_ptr<RepairTask>> RepairTask::begin(Log& log, DamagedRange range, WallTime now, Purpose purpose,
                                                      uint64_t max_bytes) {
  if (log.failed()) return unexpected(*log.failed());
  TRY_VOID(log.cleaner().finish_pending_swap());
  const SegmentSet& segments = log.segments();
  const auto at = std::ranges::find_if(segments, [&](const auto& one) { return one.second->path() == range.file; });
  if (at == segments.end()) return fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "{} is not in the log", range.file);
  if (log.log_end_offset() == at->first) return fail(ErrorCode::CORRUPT_MESSAGE, "{} holds no offset", range.file);
  if (!segments.is_sealed(at)) TRY_VOID(log.roll(now));
  const SealedSegment* entry = log.integrity().manifest().find(at->first);
  const auto digest = entry && purpose == Purpose::repair ? entry->digest : std::nullopt;
  const bool is_compacted = purpose != Purpose::salvage && log.integrity().was_compacted();
  if (is_compacted && !digest) {
    TRY_VOID(log.roll(now));
    return std::make_unique<CompactedLogRepair>(log, std::move(range), max_bytes);
  }
  SegmentRepair::Options options{.is_compacted = is_compacted, .max_bytes = max_bytes};
  if (is_compacted || range.kind == DamagedRange::Kind::headers) options.digest = digest;
  // A gap of unknown size may stand for many segments, which one file could not hold.
  if (purpose == Purpose::repair && entry && entry->size == SealedSegment::unknown_size)
    options.roll_bytes = log.config().segment_bytes;
  return std::make_unique<SegmentRepair>(log, at, std::move(range), now, options);
}

bool RepairTask::is_current(const Log& log) const {
  const SegmentSet& segments = log.segments();
  if (log.failed() || originals_.first().from.truncations != segments.truncations()) return false;
  if (log.leader_epochs().epoch_for_offset(INT64_MAX) != old_epochs_.epoch_for_offset(INT64_MAX)) return false;
  return has_same_originals(segments);
}

Result<void> RepairTask::begin_copy() {
  // A copy is written all the same if the disk returns good bytes again, or if the bad ones stand for no offset.
  const auto needs_no_batch = [&](const DamagedRange& range) { return !range.overlaps(log_start_offset_, INT64_MAX); };
  improved_ = damage_.empty() || std::erase_if(damage_, needs_no_batch) > 0;
  return advance();
}

const DamagedRange* RepairTask::next_damage() const {
  const auto found = std::ranges::upper_bound(damage_, next_, {}, &DamagedRange::end_offset);
  return found == damage_.end() ? nullptr : &*found;
}

Result<void> RepairTask::advance() {
  TRY_VOID(take_originals(std::min(log_start_offset_, end_)));
  return take_originals(next_fetch_offset());
}

Result<void> RepairTask::take_originals(int64_t end_offset) {
  for (; next_ < end_offset; originals_.pop()) {
    TRY(const auto batch, originals_.peek());
    if (!batch || !precedes(*batch, end_offset)) break;
    if (batch->base_offset() < copy_.end_offset() || batch->next_offset() <= next_) continue;
    TRY(const Bytes bytes, originals_.read());
    TRY_VOID(copy_.append(*batch, bytes));
    on_original_copied(*batch);
    next_ = batch->next_offset();
    last_epoch_ = epochs_.epoch_for_offset(batch->last_offset()).value_or(-1);
  }
  next_ = std::max(next_, end_offset);
  return {};
}

Result<void> RepairTask::take_fetched(const record::BatchView& batch, int64_t max_end, bool compare_epochs) {
  const DamagedRange* range = next_damage();
  // The same epoch at the same offset is the same batch on every replica.
  const int64_t first_offset = std::max(batch.base_offset(), log_start_offset_);
  const auto epoch = epochs_.epoch_for_offset(first_offset);
  if (batch.base_offset() < copy_.end_offset() || batch.next_offset() > max_end ||
      (compare_epochs && first_offset < originals_.end_offset() && epoch != batch.leader_epoch())) {
    return fail(ErrorCode::INVALID_RECORD, "the batch of offsets {} to {} and epoch {} does not fit offset {} of {}",
                batch.base_offset(), batch.last_offset(), batch.leader_epoch(), next_, folder_.directory());
  }
  TRY_VOID(copy_.append(batch, batch.bytes()));
  on_fetched_copied(batch);
  improved_ |= range && range->first_offset < batch.next_offset();
  next_ = batch.next_offset();
  last_epoch_ = batch.leader_epoch();
  skipped_ = 0;
  if (last_epoch_ > epoch.value_or(record::no_leader_epoch)) epochs_.insert({last_epoch_, first_offset});
  return {};
}

Result<void> RepairTask::add(BytesView batches, bool compare_epochs, int64_t committed_end) {
  const auto [end, max_end] = begin_response(committed_end);
  record::BatchScanner scanner(batches);
  for (bool first = true; next_ < end; first = false) {
    const auto batch = scanner.next().value_or(std::nullopt);
    const bool is_intact = batch && batch->crc_valid();
    if (!is_intact && first) return keep();
    if (!is_intact) break;
    // What a salvage puts in the place of lost offsets has no records of a client.
    TRY_VOID(pass(std::min(batch->base_offset(), end), batch->records_count() <= 0 || batch->is_control()));
    if (next_ < end) TRY_VOID(take_fetched(*batch, max_end, compare_epochs));
  }
  end_ = std::max(end_, copy_.end_offset());
  return advance();
}

Result<void> RepairTask::resume_behind_gap() {
  last_epoch_ = epochs_.epoch_for_offset(next_ - 1).value_or(-1);
  return advance();
}

Result<void> RepairTask::keep() {
  const int64_t from = next_;
  const int64_t step_end = from + std::max<int64_t>(skipped_, 1);
  const DamagedRange* range = next_damage();
  const int64_t readable_end =
      range && range->kind != DamagedRange::Kind::headers ? range->first_offset : originals_.end_offset();
  if (from >= originals_.end_offset()) {
    end_ = from;
  } else if (from < readable_end) {
    TRY_VOID(take_originals(std::min(step_end, readable_end)));
  } else {
    TRY_VOID(copy_.append_placeholder());
    next_ = from + 1 < range->end_offset ? std::min(step_end, range->end_offset - 1) : range->end_offset;
  }
  skipped_ += next_ - from;
  return advance();
}

Result<void> RepairTask::finish() {
  originals_.close();
  if (!improved_) return {};
  TRY(auto remaining, copy_.finish(end_));
  for (const DamagedRange& old : std::exchange(damage_, std::move(remaining))) {
    const auto overlaps = [&](const DamagedRange& left) { return left.overlaps(old.first_offset, old.end_offset); };
    if (old.length > 0 && std::ranges::any_of(damage_, overlaps)) TRY_VOID(keep_damaged_bytes(folder_.files(), old));
  }
  return {};
}

// A crash before the manifest is changed costs another repair. In the other order it would hide a lost segment.
Result<void> RepairTask::install_copy(Installation installation) {
  if (epochs_.entries() != old_epochs_.entries())
    TRY_VOID(epochs_.write(folder_.files(), folder_.path(leader_epochs_name), true));
  if (installation != Installation::rename)
    TRY_VOID(folder_.files().open(folder_.path(segment_file_name(base_offset(), rescan_suffix)), io::OpenMode::create));
  Manifest manifest(folder_);
  TRY(const auto names, folder_.files().list(folder_.directory()));
  TRY_VOID(manifest.load(names));
  TRY_VOID(installation == Installation::swap ? copy_.replace_all(names) : copy_.replace_segment());
  return manifest.forget(base_offset(), end_);
}

}  // namespace castellan::log
