// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/leftovers.h"

#include <set>

#include "log/integrity/manifest.h"
#include "log/segment.h"

namespace castellan::log {
namespace {

bool has_suffix(std::string_view name, std::string_view suffix) { return name.size() > suffix.size() && name.ends_with(suffix); }

// The segments that a compacted one replaces hold offsets between its first and its last: they go, it takes its name.
Result<void> complete_swap(io::FileSystem& files, const std::string& directory, int64_t base, const std::set<std::string>& names) {
  TRY(const auto segment, Segment::open(files, directory, base, false, 0, std::string(swap_suffix)));
  TRY(const auto file, segment->file());
  SegmentScanner scanner = segment->scan(*file, 0, ScanDepth::checksums);
  TRY_VOID(scanner.for_each([](const record::BatchView& /*batch*/) {}));
  for (const std::string& name : names) {
    const auto offset = parse_segment_file_name(name);
    const bool segment_file = has_suffix(name, log_suffix) || has_suffix(name, index_suffix) || has_suffix(name, time_index_suffix) ||
                              has_suffix(name, transaction_index_suffix) || has_suffix(name, snapshot_suffix);
    // The one with its own base goes too: whatever it holds was compacted into the new one.
    if (offset && segment_file && *offset >= base && *offset < std::max(scanner.next_offset(), base + 1)) TRY_VOID(files.remove(io::join(directory, name)));
  }
  return segment->change_suffix("");
}

bool may_be_leftover(const io::DirectoryEntry& entry) {
  const auto ends_name = [&entry](std::string_view suffix) { return has_suffix(entry.name, suffix); };
  return !entry.name.ends_with(manifest_suffix) &&
         std::ranges::any_of(std::array<std::string_view, 4>{deleted_suffix, ".tmp", cleaned_suffix, swap_suffix}, ends_name);
}

}  // namespace

Result<std::vector<io::DirectoryEntry>> remove_leftovers(io::FileSystem& files, const std::string& directory, std::vector<io::DirectoryEntry> entries) {
  if (entries.empty()) {
    TRY(entries, files.list(directory));
  }
  if (std::ranges::none_of(entries, may_be_leftover)) return entries;
  int64_t first_cleaned = INT64_MAX;
  std::set<std::string> names;
  std::vector<std::string> cleaned;
  for (const auto& entry : entries) {
    if (entry.is_directory || entry.name.ends_with(manifest_suffix)) continue;
    if ((has_suffix(entry.name, deleted_suffix) || has_suffix(entry.name, ".tmp")) && parse_segment_file_name(entry.name)) {
      TRY_VOID(files.remove(io::join(directory, entry.name)));
    } else if (has_suffix(entry.name, cleaned_suffix)) {
      first_cleaned = std::min(first_cleaned, parse_segment_file_name(entry.name).value_or(INT64_MAX));
      cleaned.push_back(entry.name);
    } else {
      names.insert(entry.name);
    }
  }
  std::vector<int64_t> swapped;
  for (auto name = names.begin(); name != names.end();) {
    const auto offset = has_suffix(*name, swap_suffix) ? parse_segment_file_name(*name) : std::nullopt;
    if (offset && *offset >= first_cleaned) {
      TRY_VOID(files.remove(io::join(directory, *name)));
      name = names.erase(name);
      continue;
    }
    if (offset && name->contains(std::string(log_suffix) + std::string(swap_suffix))) swapped.push_back(*offset);
    ++name;
  }
  // These go last: as long as one is there, the .swap files behind it are known to be incomplete.
  for (const std::string& name : cleaned) TRY_VOID(files.remove(io::join(directory, name)));
  if (!swapped.empty()) TRY_VOID(files.sync_directory(directory));  // before the segments that they replace are removed
  for (const int64_t base : swapped) TRY_VOID(complete_swap(files, directory, base, names));
  // Index files of swapped segments whose .log took its place already.
  for (const std::string& name : names) {
    const auto offset = parse_segment_file_name(name);
    if (!offset) continue;
    if (has_suffix(name, swap_suffix)) {
      const std::string final_name = name.substr(0, name.size() - swap_suffix.size());
      if (files.exists(io::join(directory, name))) TRY_VOID(files.rename(io::join(directory, name), io::join(directory, final_name)));
    }
  }
  return files.list(directory);
}

}  // namespace castellan::log
