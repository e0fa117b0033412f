// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/repair_copy.h"

#include <ranges>

namespace castellan::log {

static constexpr std::string_view repair_suffix = ".log.repair.cleaned";

// Each segment begins where the batches of the one before it end, so together they cover every old segment.
Result<void> RepairCopy::roll() {
  if (file_) TRY_VOID(file_->sync());
  TRY(file_, folder_.files().open(path(bases_.emplace_back(end_offset_), repair_suffix), io::OpenMode::create));
  size_ = 0;
  return file_->truncate(0);
}

Result<void> RepairCopy::check_fits(uint64_t bytes) const {
  return bytes <= remaining_bytes_ ? Result<void>{} : fail(ErrorCode::RECORD_LIST_TOO_LARGE, "the copy is too large");
}

Result<void> RepairCopy::write(BytesView bytes) {
  TRY_VOID(check_fits(bytes.size()));
  if (!file_) TRY_VOID(roll());
  if (size_ + bytes.size() > INT32_MAX)
    return fail(ErrorCode::INVALID_RECORD, "{} would grow beyond the 2 GiB that a segment may have", file_->path());
  remaining_bytes_ -= bytes.size();
  return file_->write_at(std::exchange(size_, size_ + bytes.size()), bytes);
}

Result<void> RepairCopy::append(const record::BatchView& batch, BytesView bytes) {
  if (ends_in_placeholder()) damage_.back().end_offset = batch.base_offset();
  else if (!file_ || (size_ > 0 && size_ + bytes.size() > roll_bytes_)) TRY_VOID(roll());
  if (batch.last_offset() - bases_.back() > INT32_MAX) {
    end_offset_ = batch.base_offset();
    TRY_VOID(roll());
  }
  digest_ = extend_digest(digest_, batch);
  end_offset_ = batch.next_offset();
  return write(bytes);
}

Result<void> RepairCopy::append_placeholder() {
  if (ends_in_placeholder()) return {};
  constexpr uint64_t length = record::batch_header_size;
  TRY_VOID(write(Bytes(length)));
  damage_.emplace_back(end_offset_, INT64_MAX, path(bases_.back(), log_suffix), size_ - length, length, "no batch");
  return {};
}

Result<std::vector<DamagedRange>> RepairCopy::finish(int64_t end_offset) {
  if (ends_in_placeholder()) damage_.back().end_offset = end_offset;
  if (!file_) TRY_VOID(roll());
  TRY_VOID(std::exchange(file_, nullptr)->sync());
  return damage_;
}

Result<void> RepairCopy::replace_segment() {
  io::FileSystem& files = folder_.files();
  const int64_t base = bases_.front();
  TRY(const int64_t modified_ms, files.modified_ms(path(base, log_suffix)));
  TRY_VOID(files.set_modified_ms(path(base, repair_suffix), modified_ms));
  // No index may ever stand beside the other version of the segment.
  for (const std::string_view suffix : {index_suffix, time_index_suffix}) TRY_VOID(files.remove(path(base, suffix)));
  TRY_VOID(files.sync_directory(folder_.directory()));
  return files.rename(path(base, repair_suffix), path(base, log_suffix));
}

// A .swap file counts only if no .cleaned file lies before it. So the last rename commits all of them, and a file that
// the cleaner or an earlier repair has left would commit a part.
Result<void> RepairCopy::replace_all(std::span<const io::DirectoryEntry> listing) {
  for (const auto& entry : listing) {
    const bool is_ours = entry.name.ends_with(repair_suffix) &&
                         std::ranges::binary_search(bases_, parse_segment_file_name(entry.name).value_or(-1));
    if (entry.name.ends_with(cleaned_suffix) && !is_ours) TRY_VOID(folder_.files().remove(folder_.path(entry.name)));
  }
  TRY_VOID(folder_.files().sync_directory(folder_.directory()));
  // After a failure the next open removes the files. Without the first .cleaned file it would commit a part.
  for (const int64_t base : std::exchange(bases_, {}) | std::views::reverse)
    TRY_VOID(folder_.files().rename(path(base, repair_suffix), path(base, log_suffix).append(swap_suffix)));
  return {};
}

// The next open removes what stays.
void RepairCopy::discard() {
  for (const int64_t base : std::exchange(bases_, {})) std::ignore = folder_.files().remove(path(base, repair_suffix));
}

}  // namespace castellan::log
