// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/start_mark.h"

#include "log/segment.h"

namespace castellan::log {

namespace {

constexpr std::string_view start_mark_suffix = ".start";

std::string start_mark_path(const LogFolder& folder, int64_t offset) {
  return folder.path(segment_file_name(offset, start_mark_suffix));
}

}  // namespace

Result<bool> write_start_mark(Log& log) {
  LogFolder& folder = log.folder();
  TRY(const auto entries, folder.files().list(folder.directory()));
  const int64_t marked = find_start_mark(entries);
  if (marked == log.log_start_offset()) return false;
  const std::string path = start_mark_path(folder, log.log_start_offset());
  folder.note_changed_names();
  if (marked >= 0) {
    TRY_VOID(folder.files().rename(start_mark_path(folder, marked), path));
    return false;
  }
  const auto created = folder.files().open(path, io::OpenMode::create);
  if (created) return true;
  // The volume may refuse even an empty file. The index of a segment below the log start is not needed any more.
  const auto first = log.segments().begin();
  if (!log.segments().is_sealed(first) || log.segments().end_of(first) > log.log_start_offset())
    return unexpected(created.error());
  TRY_VOID(folder.files().rename(first->second->path_of(time_index_suffix), path));
  return true;
}

int64_t find_start_mark(std::span<const io::DirectoryEntry> entries) {
  const auto mark = std::ranges::find_if(entries, [](auto& entry) { return entry.name.ends_with(start_mark_suffix); });
  return mark == entries.end() ? -1 : parse_segment_file_name(mark->name).value_or(-1);
}

Result<void> remove_start_mark(LogFolder& folder) {
  TRY(const auto entries, folder.files().list(folder.directory()));
  const int64_t marked = find_start_mark(entries);
  if (marked < 0) return {};
  folder.note_changed_names();
  return folder.files().remove(start_mark_path(folder, marked));
}

}  // namespace castellan::log
