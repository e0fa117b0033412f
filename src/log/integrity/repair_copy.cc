// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair_copy.h"

#include <ranges>

namespace castellan::log {

namespace {

constexpr std::string_view repair_suffix = ".repair.cleaned";

}  // namespace

DamagedRange to_damaged_range(const BadBytes& bad, std::string file, int64_t end_offset) {
  return {.first_offset = bad.next_offset,
          .end_offset = bad.good_follows ? bad.resumed_offset : end_offset,
          .file = std::move(file),
          .position = bad.position,
          .length = bad.end - bad.position,
          .reason = bad.reason};
}

// Each segment begins where the batches of the one before it end, so together they cover every old segment.
Result<void> RepairCopy::roll() {
  if (!segments_.empty()) {
    segments_.back()->set_limit_offset(end_offset_);
    segments_.back()->let_go();
  }
  for (const std::string_view suffix : {log_suffix, index_suffix, time_index_suffix})
    TRY_VOID(files_.remove(io::join(directory_, segment_file_name(end_offset_, suffix).append(repair_suffix))));
  TRY(auto segment, Segment::open(files_, directory_, end_offset_, true, 0, std::string(repair_suffix)));
  segments_.push_back(std::move(segment));
  return {};
}

Result<void> RepairCopy::write(BytesView bytes) {
  if (segments_.empty()) TRY_VOID(roll());
  Segment& segment = *segments_.back();
  if (segment.size() + bytes.size() > INT32_MAX)
    return fail(ErrorCode::INVALID_RECORD, "{} would grow beyond the 2 GiB that a segment may have", segment.path());
  TRY(const auto file, segment.file());
  TRY_VOID(file->write_at(segment.size(), bytes));
  segment.set_size(segment.size() + bytes.size());
  return {};
}

uint64_t RepairCopy::size() const {
  uint64_t total = 0;
  for (const auto& segment : segments_) total += segment->size();
  return total;
}

Result<void> RepairCopy::append(BytesView bytes, int64_t next_offset) {
  const auto fits_offsets = [&] { return next_offset - 1 - segments_.back()->base_offset() <= INT32_MAX; };
  if (segments_.empty()) TRY_VOID(roll());
  const uint64_t size = segments_.back()->size();
  const bool is_full = size > 0 && size + bytes.size() > static_cast<uint64_t>(config_.segment_bytes);
  if (rolls_ && is_full && !ends_in_placeholder_) TRY_VOID(roll());
  if (!fits_offsets()) {
    end_offset_ = record::BatchView(bytes).base_offset();
    TRY_VOID(roll());
  }
  TRY_VOID(write(bytes));
  segments_.back()->set_digest(extend_digest(*segments_.back()->digest(), record::BatchView(bytes)));
  end_offset_ = next_offset;
  ends_in_placeholder_ = false;
  return {};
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
    const std::string path = io::join(directory_, segment_file_name(segment->base_offset(), log_suffix));
    for (const BadBytes& bytes : bad) damage.push_back(to_damaged_range(bytes, path, segment->limit_offset()));
    std::vector<std::shared_ptr<io::File>> files;
    TRY_VOID(segment->files_to_sync(files, true));
    for (const auto& file : files) TRY_VOID(file->sync());
    segment->let_go();
  }
  return damage;
}

Result<void> RepairCopy::replace_segment(int64_t modified_ms) {
  const Segment& copy = *segments_.front();
  const auto path_of = [&](std::string_view suffix) {
    return io::join(directory_, segment_file_name(copy.base_offset(), suffix));
  };
  TRY_VOID(files_.set_modified_ms(copy.path(), modified_ms));
  // No index may ever stand beside the other version of the segment. One that is missing is rebuilt.
  for (const std::string_view suffix : {index_suffix, time_index_suffix}) TRY_VOID(files_.remove(path_of(suffix)));
  TRY_VOID(files_.sync_directory(directory_));
  TRY_VOID(files_.rename(copy.path(), path_of(log_suffix)));
  // A missing index is rebuilt, so the segment is replaced whatever becomes of these.
  for (const std::string_view suffix : {index_suffix, time_index_suffix}) {
    if (!files_.rename(copy.path_of(suffix), path_of(suffix))) break;
  }
  return {};
}

// A .swap file counts only if no .cleaned file lies before it. So the last rename commits all of them, and a file that
// the cleaner has left would commit a part.
Result<void> RepairCopy::replace_all() {
  TRY(const auto entries, files_.list(directory_));
  for (const auto& entry : entries) {
    if (entry.name.ends_with(cleaned_suffix) && !entry.name.ends_with(repair_suffix))
      TRY_VOID(files_.remove(io::join(directory_, entry.name)));
    // An earlier repair may have failed to remove a segment with another base offset.
    const auto is_ours = [&](const auto& one) { return one->base_offset() == parse_segment_file_name(entry.name); };
    if (entry.name.ends_with(repair_suffix) && std::ranges::none_of(segments_, is_ours))
      TRY_VOID(files_.remove(io::join(directory_, entry.name)));
  }
  TRY_VOID(files_.sync_directory(directory_));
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
