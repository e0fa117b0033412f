// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/maybe_committed.h"

#include "log/directory/partition_folder.h"
#include "log/segment.h"

namespace castellan::log {

namespace {

// Returns the highest offset that a file names, or 0.
int64_t find_stored_end(std::span<const io::DirectoryEntry> entries) {
  int64_t end = 0;
  for (const auto& entry : entries) {
    if (entry.name.ends_with(maybe_committed_suffix))
      end = std::max(end, parse_segment_file_name(entry.name).value_or(0));
  }
  return end;
}

Result<void> change_file(LogFolder& folder, int64_t offset) {
  const auto path_of = [&](int64_t end) { return folder.path(segment_file_name(end, maybe_committed_suffix)); };
  TRY(const auto entries, folder.files().list(folder.directory()));
  const int64_t stored = find_stored_end(entries);
  if (stored == offset) return {};
  folder.note_changed_names();
  if (offset == 0) return folder.files().remove(path_of(stored));
  if (stored > 0) return folder.files().rename(path_of(stored), path_of(offset));
  TRY_VOID(folder.files().open(path_of(offset), io::OpenMode::create));
  return {};
}

}  // namespace

void MaybeCommittedEnd::load(std::span<const io::DirectoryEntry> entries) { offset_ = find_stored_end(entries); }

void MaybeCommittedEnd::set(int64_t offset) {
  if (offset == offset_) return;
  offset_ = offset;
  is_written_ = false;
  if (const auto written = write(); !written)
    folder_.notice(Notice::Level::warning, written.error().message + ". The log's next flush tries again");
}

Result<void> MaybeCommittedEnd::write() {
  if (!is_written_) TRY_VOID(change_file(folder_, offset_));
  is_written_ = true;
  return {};
}

}  // namespace castellan::log
