// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/folder_evidence.h"

#include <algorithm>

#include "log/segment.h"

namespace castellan::log {

namespace {

// The end of a segment by its two indexes, as far as they make sense.
Result<int64_t> indexed_end(io::FileSystem& files, const std::string& folder, int64_t base) {
  OffsetIndex offsets(files, io::join(folder, segment_file_name(base, index_suffix)), base);
  TimeIndex times(files, io::join(folder, segment_file_name(base, time_index_suffix)), base);
  int64_t end = base;
  TRY(const bool offsets_sane, offsets.sane(UINT32_MAX));
  TRY(const auto last_offset, offsets.last());
  if (offsets_sane && last_offset) end = last_offset->offset + 1;
  TRY(const bool times_sane, times.sane());
  TRY(const auto last_time, times.last());
  if (times_sane && last_time.timestamp >= 0) end = std::max(end, last_time.offset + 1);
  return end;
}

}  // namespace

Result<FolderEvidence> read_folder_evidence(io::FileSystem& files, const std::string& folder, bool clean_shutdown) {
  TRY(const auto entries, files.list(folder));
  FolderEvidence evidence;
  std::optional<int64_t> last_indexed;
  std::optional<int64_t> last_segment;
  std::optional<int64_t> last_offset_index;
  bool in_change = false;
  for (const auto& entry : entries) {
    evidence.has_stale_epochs |= entry.name == stale_epochs_mark;
    const auto offset = parse_segment_file_name(entry.name);
    if (!offset || entry.is_directory) continue;
    const std::string_view suffix = std::string_view(entry.name).substr(entry.name.find('.'));
    in_change |= suffix.ends_with(swap_suffix) || suffix.ends_with(cleaned_suffix);
    if (suffix == time_index_suffix && last_segment != offset)
      evidence.orphans.push_back(*offset);  // sorted after .log
    if (suffix == index_suffix) last_offset_index = offset;
    if (suffix == log_suffix) evidence.unindexed.insert(*offset);
    if (suffix == time_index_suffix && last_offset_index == offset) evidence.unindexed.erase(*offset);
    if (suffix == ".log.swap" || suffix == ".log.deleted") evidence.replaced.insert(*offset);
    if (suffix.ends_with(deleted_suffix)) evidence.has_deleted_files = !clean_shutdown;
    else if (suffix == snapshot_suffix) evidence.end_offset = *offset;
    else if (suffix == index_suffix || suffix == time_index_suffix) last_indexed = offset;
    else if (suffix == log_suffix) last_segment = offset;
  }
  if (last_segment) evidence.unindexed.erase(*last_segment);
  if (in_change || evidence.has_deleted_files) evidence.orphans.clear();
  if (last_indexed > last_segment && *last_indexed < INT64_MAX - INT32_MAX) {
    TRY(const int64_t end, indexed_end(files, folder, *last_indexed));
    evidence.end_offset = std::max(evidence.end_offset, end);
  }
  return evidence;
}

}  // namespace castellan::log
