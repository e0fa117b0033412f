// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/truncated_files.h"

#include "common/base/parse_number.h"
#include "log/segment.h"

namespace castellan::log {

namespace {

constexpr std::chrono::hours truncated_files_kept_for{72};
constexpr uint64_t truncated_copy_block_bytes = 1 << 20;
constexpr std::string_view committed_infix = ".committed.";

std::string unused_truncated_name(const LogFolder& folder, int64_t offset, Keep keep, WallTime now) {
  const std::string_view infix = keep == Keep::until_removed ? committed_infix : ".";
  for (int64_t time = now.milliseconds;; ++time) {
    std::string name = segment_file_name(offset, fmt::format("{}{}{}", infix, time, truncated_suffix));
    if (!folder.files().exists(folder.path(name))) return name;
  }
}

// Returns false if the bytes are only zeros, as those of a preallocated segment are.
Result<bool> copy_tail(Segment& segment, uint64_t position, io::FileSystem& files, const std::string& path) {
  TRY(const auto source, segment.file());
  std::unique_ptr<io::File> copy;
  Bytes block;
  for (uint64_t written = 0; position < segment.size(); position += block.size()) {
    block.resize(std::min(truncated_copy_block_bytes, segment.size() - position));
    TRY_VOID(source->read_at(position, block));
    if (!copy && std::ranges::all_of(block, [](uint8_t byte) { return byte == 0; })) continue;
    if (!copy) {
      TRY(copy, files.open(path, io::OpenMode::create));
    }
    TRY_VOID(copy->write_at(std::exchange(written, written + block.size()), block));
  }
  if (copy) TRY_VOID(copy->sync());
  return copy != nullptr;
}

Result<bool> begins_with_tail(io::FileSystem& files, const std::string& path, Segment& segment, uint64_t position) {
  TRY(const auto source, segment.file());
  TRY(const auto file, files.open(path, io::OpenMode::read_only));
  Bytes expected, found;
  for (uint64_t at = position; at < segment.size(); at += expected.size()) {
    expected.resize(std::min(truncated_copy_block_bytes, segment.size() - at));
    found.resize(expected.size());
    TRY_VOID(source->read_at(at, expected));
    TRY(const size_t length, file->read_at(at - position, found));
    if (length < expected.size() || found != expected) return false;
  }
  return true;
}

// An Apache Kafka leader with wrong leader epochs makes its follower truncate and fetch the same batches without end.
// A file for each round would fill the disk.
bool is_kept_already(LogFolder& folder, Segment& segment, uint64_t position, int64_t offset) {
  const auto entries = folder.files().list(folder.directory());
  const auto has_them = [&](const io::DirectoryEntry& entry) {
    return has_committed_records(entry.name) && parse_segment_file_name(entry.name) == offset &&
           begins_with_tail(folder.files(), folder.path(entry.name), segment, position).value_or(false);
  };
  return entries && std::ranges::any_of(*entries, has_them);
}

void report_kept(LogFolder& folder, const Segment& segment, const std::string& name) {
  const std::string duration = has_committed_records(name)
                                   ? "until an operator removes that file"
                                   : fmt::format("for {} hours", truncated_files_kept_for.count());
  folder.notice(Notice::Level::info,
                fmt::format("the truncated bytes of {} are kept in {} {}", segment.path(), name, duration));
  note_truncated_file(folder, name);
}

Result<void> report_not_kept(LogFolder& folder, const Segment& segment, Keep keep, const Error& error) {
  if (keep == Keep::until_removed)
    return unexpected(error.with_context(segment.path() + " is not truncated until its committed records can be kept"));
  folder.notice(Notice::Level::warning,
                fmt::format("the truncated bytes of {} are not kept: {}", segment.path(), error.message));
  return {};
}

}  // namespace

bool has_committed_records(std::string_view file_name) {
  return file_name.ends_with(truncated_suffix) && file_name.contains(committed_infix);
}

void note_truncated_file(LogFolder& folder, const std::string& name) {
  if (has_committed_records(name)) return folder.note_kept_file(name);
  const size_t time_begin = name.find('.') + 1;
  const auto time = parse_number<int64_t>(name.substr(time_begin, name.find('.', time_begin) - time_begin));
  if (time && *time < INT64_MAX / 2)
    folder.remove_later({WallTime{*time} + truncated_files_kept_for, {folder.path(name)}});
}

Result<void> keep_by_rename(LogFolder& folder, Segment& segment, int64_t offset, Keep keep, WallTime now) {
  if (keep == Keep::nothing || segment.size() == 0) return {};
  if (keep == Keep::until_removed && is_kept_already(folder, segment, 0, offset)) return {};
  std::vector<std::shared_ptr<io::File>> unsynced;
  if (keep == Keep::until_removed) TRY_VOID(segment.files_to_sync(unsynced, false));
  const std::string name = unused_truncated_name(folder, offset, keep, now);
  if (const auto renamed = folder.files().rename(segment.path(), folder.path(name)); !renamed)
    return report_not_kept(folder, segment, keep, renamed.error());
  folder.keep_unsynced_files(unsynced);
  folder.note_changed_names();
  report_kept(folder, segment, name);
  return {};
}

Result<void> keep_by_copy(LogFolder& folder, Segment& segment, uint64_t position, int64_t offset, Keep keep,
                          WallTime now) {
  if (keep == Keep::nothing) return {};
  if (keep == Keep::until_removed && is_kept_already(folder, segment, position, offset)) return {};
  io::FileSystem& files = folder.files();
  // Under this name, a copy that a crash has interrupted expires.
  std::string name = unused_truncated_name(folder, offset, Keep::for_some_days, now);
  const auto copied = [&]() -> Result<bool> {
    TRY(const bool has_bytes, copy_tail(segment, position, files, folder.path(name)));
    if (!has_bytes || keep != Keep::until_removed) return has_bytes;
    const std::string final_name = unused_truncated_name(folder, offset, keep, now);
    TRY_VOID(files.rename(folder.path(name), folder.path(final_name)));
    name = final_name;
    TRY_VOID(files.sync_directory(folder.directory()));
    return true;
  }();
  if (!copied) {
    std::ignore = files.remove(folder.path(name));
    return report_not_kept(folder, segment, keep, copied.error());
  }
  if (*copied) report_kept(folder, segment, name);
  return {};
}

Result<void> keep_batches(LogFolder& folder, BytesView batches, Keep keep, WallTime now) {
  if (batches.empty()) return {};
  const int64_t offset = record::BatchView(batches).base_offset();
  const std::string name = unused_truncated_name(folder, offset, keep, now);
  const std::string what =
      fmt::format("the journal has records from offset {} on that do not continue {}", offset, folder.directory());
  if (const auto written = folder.files().replace_file(folder.path(name), batches); !written) {
    if (keep == Keep::until_removed) return unexpected(written.error().with_context(what + ", and must keep them"));
    folder.notice(Notice::Level::warning, fmt::format("{}. They are not kept: {}", what, written.error().message));
    return {};
  }
  if (keep == Keep::until_removed) {
    folder.notice(Notice::Level::error, fmt::format("{}. They may have been committed, and are kept in {}: see "
                                                    "doc/operations/runbooks/truncated-records.md",
                                                    what, name));
  } else {
    folder.notice(Notice::Level::info,
                  fmt::format("{}. They are kept in {} for {} hours", what, name, truncated_files_kept_for.count()));
  }
  note_truncated_file(folder, name);
  return {};
}

}  // namespace castellan::log
