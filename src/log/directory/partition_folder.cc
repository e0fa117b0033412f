// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/directory/partition_folder.h"

#include <algorithm>

#include "log/directory/partition_metadata.h"
#include "log/leader_epochs.h"
#include "log/log_folder.h"
#include "log/segment.h"

namespace castellan::log {
namespace {

bool is_segment(const io::DirectoryEntry& entry) {
  const auto offset = parse_segment_file_name(entry.name);
  return offset && !entry.is_directory && entry.name == segment_file_name(*offset, log_suffix);
}

}  // namespace

bool has_entry(std::span<const io::DirectoryEntry> listing, std::string_view name) {
  return std::ranges::binary_search(listing, name, {}, &io::DirectoryEntry::name);
}

bool is_partition_folder(const io::FileSystem& files, const std::string& folder) {
  if (files.exists(io::join(folder, partition_metadata_name))) return true;  // much cheaper than a listing
  const auto entries = files.list(folder);
  if (!entries) return true;
  return std::ranges::any_of(*entries, [](const auto& entry) {
    return entry.name == partition_metadata_name || entry.name == leader_epochs_name ||
           parse_segment_file_name(entry.name).has_value();
  });
}

bool is_empty_folder(const io::FileSystem& files, const std::string& folder) {
  const auto entries = files.list(folder);
  return entries && std::ranges::all_of(*entries, [](const auto& entry) {
           return entry.name == failed_sync_mark || entry.name == records_lost_mark;
         });
}

Result<bool> has_never_had_records(io::FileSystem& files, const std::string& folder) {
  const auto entries = files.list(folder);
  if (!entries) return unexpected(entries.error());
  const std::string first = segment_file_name(0, log_suffix);
  const bool only_first =
      std::ranges::all_of(*entries, [&](const auto& entry) { return !is_segment(entry) || entry.name == first; });
  if (!only_first || std::ranges::none_of(*entries, is_segment)) return false;
  const auto file = files.open(io::join(folder, first), io::OpenMode::read_only);
  if (!file) return unexpected(file.error());
  const auto size = (*file)->size();
  return size && *size == 0;
}

bool may_have_had_records(io::FileSystem& files, const std::string& folder) {
  const auto entries = files.list(folder);
  if (!entries) return !io::is_not_found(entries.error());
  return std::ranges::any_of(*entries, is_segment) && !has_never_had_records(files, folder).value_or(false);
}

}  // namespace castellan::log
