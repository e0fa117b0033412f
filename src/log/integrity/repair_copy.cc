// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair_copy.h"

#include <ranges>

namespace castellan::log {

static constexpr std::string_view repair_suffix = ".repair.cleaned";

// Each segment begins where the batches of the one before it end, so together they cover every old segment.
Result<void> RepairCopy::roll() {
  if (!segments_.empty()) {
    segments_.back()->set_limit_offset(end_offset_);
    segments_.back()->let_go();
  }
  for (const std::string_view suffix : {log_suffix, index_suffix, time_index_suffix})
    TRY_VOID(files_.remove(folder_.path(segment_file_name(end_offset_, suffix).append(repair_suffix))));
  TRY(auto segment, Segment::open(files_, folder_.directory(), end_offset_, true, 0, std::string(repair_suffix)));
  segments_.push_back(std::move(segment));
  return {};
}

Result<void> RepairCopy::check_fits(uint64_t bytes) const {
  return bytes <= remaining_bytes_ ? Result<void>{} : fail(ErrorCode::RECORD_LIST_TOO_LARGE, "the copy is too large");
}

Result<void> RepairCopy::write(BytesView bytes) {
  TRY_VOID(check_fits(bytes.size()));
  if (segments_.empty()) TRY_VOID(roll());
  Segment& segment = *segments_.back();
  if (segment.size() + bytes.size() > INT32_MAX)
    return fail(ErrorCode::INVALID_RECORD, "{} would grow beyond the 2 GiB that a segment may have", segment.path());
  TRY(const auto file, segment.file());
  TRY_VOID(file->write_at(segment.size(), bytes));
  segment.set_size(segment.size() + bytes.size());
  remaining_bytes_ -= bytes.size();
  return {};
}

Result<void> RepairCopy::append(BytesView bytes, int64_t next_offset) {
  const uint64_t size = segments_.empty() ? 0 : segments_.back()->size();
  const bool is_full = size > 0 && std::cmp_greater(size + bytes.size(), config_.segment_bytes);
  if (segments_.empty() || (rolls_ && is_full && !ends_in_placeholder_)) TRY_VOID(roll());
  if (next_offset - 1 - segments_.back()->base_offset() > INT32_MAX) {
    end_offset_ = record::BatchView(bytes).base_offset();
    TRY_VOID(roll());
  }
  digest_ = extend_digest(digest_, record::BatchView(bytes));
  end_offset_ = next_offset;
  ends_in_placeholder_ = false;
  return write(bytes);
}

Result<void> RepairCopy::append_placeholder() {
  return std::exchange(ends_in_placeholder_, true) ? Result<void>{} : write(Bytes(record::batch_header_size));
}

Result<std::vector<DamagedRange>> RepairCopy::finish(int64_t end_offset) {
  if (segments_.empty()) TRY_VOID(roll());
  segments_.back()->set_limit_offset(end_offset);
  std::vector<DamagedRange> damage;
  for (const auto& segment : segments_) {
    TRY(const auto bad, segment->rebuild_indexes(config_.index_interval_bytes, ScanDepth::checksums));
    const std::string path = folder_.path(segment_file_name(segment->base_offset(), log_suffix));
    for (const BadBytes& bytes : bad) damage.push_back(DamagedRange::of(bytes, path, segment->limit_offset()));
    std::vector<std::shared_ptr<io::File>> files;
    TRY_VOID(segment->files_to_sync(files, true));
    for (const auto& file : files) TRY_VOID(file->sync());
    segment->let_go();
  }
  return damage;
}

// No index may ever stand beside the other version of the segment. A missing one is rebuilt.
Result<void> RepairCopy::replace_segment(const std::string& path) {
  Segment& copy = *segments_.front();
  TRY(const int64_t modified_ms, files_.modified_ms(path));
  TRY_VOID(files_.set_modified_ms(copy.path(), modified_ms));
  const auto final_path = [&](auto suffix) { return folder_.path(segment_file_name(copy.base_offset(), suffix)); };
  for (const std::string_view suffix : {index_suffix, time_index_suffix}) TRY_VOID(files_.remove(final_path(suffix)));
  TRY_VOID(files_.sync_directory(folder_.directory()));
  TRY_VOID(files_.rename(copy.path(), path));
  for (const std::string_view suffix : {index_suffix, time_index_suffix}) {
    if (!files_.rename(copy.path_of(suffix), final_path(suffix))) break;
  }
  return {};
}

// A .swap file counts only if no .cleaned file lies before it. So the last rename commits all of them, and a file that
// the cleaner or an earlier repair has left would commit a part.
Result<void> RepairCopy::replace_all(std::span<const io::DirectoryEntry> listing) {
  for (const auto& entry : listing) {
    const auto has_base = [&](const auto& one) { return one->base_offset() == parse_segment_file_name(entry.name); };
    const bool is_ours = entry.name.ends_with(repair_suffix) && std::ranges::any_of(segments_, has_base);
    if (entry.name.ends_with(cleaned_suffix) && !is_ours) TRY_VOID(files_.remove(folder_.path(entry.name)));
  }
  TRY_VOID(files_.sync_directory(folder_.directory()));
  for (const auto& segment : segments_ | std::views::reverse) TRY_VOID(segment->change_suffix(swap_suffix));
  segments_.clear();
  return {};
}

// The last segment goes first, for the reason above. The next open removes what stays.
void RepairCopy::discard() {
  for (const auto& segment : std::exchange(segments_, {}) | std::views::reverse) {
    for (const std::string& path : segment->existing_paths()) {
      if (!files_.remove(path)) return;
    }
  }
}

}  // namespace castellan::log
