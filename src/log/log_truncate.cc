// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What leaves a log at its end: truncation to an offset, starting anew, and the whole folder's way out.

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "log/log.h"
#include "log/segment.h"
#include "log/topic_partition.h"

namespace castellan::log {

Result<bool> Log::truncate_to(int64_t offset) {
  TRY_VOID(usable());
  CHECK(offset >= 0, "{}: cannot truncate to {}", directory_, offset);
  if (offset >= log_end_offset_) return false;
  for (const DamagedRange& range : damaged_)
    if (range.is_gap() && range.first_offset < offset && offset < range.end_offset) offset = std::max(range.first_offset, std::min(offset, log_start_offset_));
  if (segments_.begin()->first > offset || offset < log_start_offset_) {
    TRY_VOID(truncate_fully_and_start_at(offset));
    return true;
  }
  TRY_VOID(finish_pending_swap());
  ++truncations_;
  unchanged_since_clean_stop_ = false;
  scrub_segment_.reset();
  recovery_point_ = std::min(recovery_point_, offset);
  int64_t end = offset;
  const auto cut = [&]() -> Result<void> {
    const auto holding = segment_holding(offset);
    TRY_VOID(remove_segments(std::next(holding), segments_.end(), {}, true));
    set_segment_limits();
    std::vector<BadBytes> bad;
    TRY(const auto place, holding->second->find(offset, bad));
    uint64_t position = place ? place->position : holding->second->size();
    // A batch goes whole, and the log ends where it began: what its first records held is to be written anew.
    if (place) end = std::min(end, std::max(place->base_offset, log_start_offset_));
    // Inside damage: all of it goes.
    const int64_t end_outside_damage = end;
    for (const BadBytes& range : bad) {
      if (range.next_offset > offset || (range.good_follows && range.resumed_offset <= offset)) continue;
      position = std::min(position, range.position);
      end = std::min(end, std::max(range.next_offset, log_start_offset_));
    }
    recovery_point_ = std::min(recovery_point_, end);
    if (position < holding->second->size()) TRY_VOID(holding->second->truncate(position, end));
    // A scan that starts at the damage knows only the segment's base offset. The log must not end before the batches that it keeps.
    if (end < end_outside_damage) {
      TRY(const int64_t kept_end, holding->second->read_next_offset());
      if (kept_end <= end_outside_damage) end = std::max(end, kept_end);
    }
    // The base offset of the batch that went may have been wrong. The batch before it tells where the log ends.
    if (place && config_.is_partition) {
      TRY(const int64_t kept_end, holding->second->read_next_offset());
      end = std::min(end, std::max(kept_end, log_start_offset_));
      recovery_point_ = std::min(recovery_point_, end);
    }
    std::vector<AbortedTransaction> kept;
    TRY(const auto* aborted, holding->second->aborted());
    std::ranges::copy_if(*aborted, std::back_inserter(kept), [end](const auto& entry) { return entry.last_offset < end; });
    if (kept.size() != aborted->size()) TRY_VOID(holding->second->write_aborted(std::move(kept)));
    log_end_offset_ = end;
    if (leader_epochs_.truncate_from_end(end)) TRY_VOID(epochs_changed());
    TRY_VOID(remove_producer_snapshots([end](int64_t at) { return at > end; }));
    std::erase_if(damaged_, [end](const DamagedRange& range) { return range.first_offset >= end; });
    return planted(Fault::sequences_survive_cut) ? Result<void>{} : load_producers({});
  };
  TRY_VOID(or_fail(cut()));
  remove_stale_gap_marks();
  for (; !unconfirmed_.empty() && unconfirmed_.back().next_base > end; unconfirmed_.pop_back()) remove_mark(unconfirmed_.back().next_base, unconfirmed_suffix);
  set_high_watermark(high_watermark_);
  return true;
}

uint64_t Log::truncation_replay_bytes(int64_t offset) {
  if (offset >= log_end_offset_ || offset < log_start_offset_) return 0;
  uint64_t bytes = 0;
  for (auto segment = segment_holding(offset);; --segment) {
    bytes += segment->second->size();
    if (segment == segments_.begin() || files_.exists(path(segment_file_name(segment->first, snapshot_suffix)))) return bytes;
  }
}

Result<void> Log::truncate_fully_and_start_at(int64_t offset) {
  TRY_VOID(usable());
  TRY_VOID(finish_pending_swap());
  recovery_point_ = std::min({recovery_point_, segments_.begin()->first, offset});
  ++truncations_;
  unchanged_since_clean_stop_ = false;
  const auto cut = [&]() -> Result<void> {
    TRY_VOID(remove_segments(segments_.begin(), segments_.end(), {}, true));
    TRY(auto segment, Segment::open(files_, directory_, offset, true, 0));
    if (segment->size() > 0) TRY_VOID(segment->truncate(0, offset));
    segments_[offset] = std::move(segment);
    directory_dirty_ = true;
    leader_epochs_.clear();
    TRY_VOID(epochs_changed());
    TRY_VOID(write_epochs_if_possible());
    return remove_producer_snapshots([](int64_t) { return true; });
  };
  TRY_VOID(or_fail(cut()));
  producers_.clear();
  damaged_.clear();
  confirm_boundaries();
  remove_stale_gap_marks();
  log_start_offset_ = log_end_offset_ = high_watermark_ = offset;
  return {};
}

Result<std::string> Log::rename_for_deletion(const Uuid& unique) {
  const auto folder = parse_folder_name(io::base_name(directory_));
  if (!folder) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{} is no partition's folder", directory_);
  const std::string renamed = io::join(io::parent(directory_), folder_name(folder->partition, FolderKind::deleted, unique));
  TRY_VOID(files_.rename(directory_, renamed));
  failed_ = Error{ErrorCode::KAFKA_STORAGE_ERROR, fmt::format("{} was renamed to {}", directory_, renamed)};
  return renamed;
}

}  // namespace castellan::log
