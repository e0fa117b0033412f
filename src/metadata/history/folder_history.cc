// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/history/folder_history.h"

#include "log/metadata_snapshot.h"
#include "log/segment.h"
#include "metadata/history/batch_replay.h"

namespace castellan::history {

namespace {

Result<std::vector<int64_t>> segment_bases(io::FileSystem& files, const std::string& folder) {
  TRY(const auto entries, files.list(folder));
  std::vector<int64_t> bases;
  for (const io::DirectoryEntry& entry : entries) {
    const auto base = log::parse_segment_file_name(entry.name);
    if (base && entry.name == log::segment_file_name(*base, log::log_suffix)) bases.push_back(*base);
  }
  std::ranges::sort(bases);
  return bases;
}

Result<BatchReplay> oldest_state(io::FileSystem& files, const std::string& folder, int64_t log_start) {
  BatchReplay replay;
  if (log_start == 0) return replay;
  TRY(auto snapshots, log::list_snapshots(files, folder));
  std::erase_if(snapshots, [log_start](const log::SnapshotId& id) { return id.end_offset < log_start; });
  if (snapshots.empty())
    return fail(ErrorCode::SNAPSHOT_NOT_FOUND, "{} has no snapshot for its log from offset {} on", folder, log_start);
  const log::SnapshotId id = std::ranges::min(snapshots, {}, &log::SnapshotId::end_offset);
  TRY(const auto reader, log::SnapshotReader::open(files, folder, id));
  while (true) {
    TRY(const auto batch, reader->next());
    if (!batch) break;
    TRY_VOID(replay.add_snapshot_batch(*batch));
  }
  replay.end_snapshot(Offset{id.end_offset}, Epoch{id.epoch});
  return replay;
}

// `visit` returns whether it wants further batches. It gets no damaged batch. A torn or unwritten end is no error.
Result<void> read_segment(const io::File& file, const std::function<Result<bool>(const record::BatchView&)>& visit) {
  constexpr size_t first_buffer_bytes = 1 << 20, max_buffer_bytes = 16 << 20;
  Bytes buffer(first_buffer_bytes);
  for (uint64_t position = 0;;) {
    TRY(const size_t size, file.read_at(position, buffer));
    record::BatchScanner scanner(BytesView(buffer).first(size));
    auto batch = scanner.next();
    for (; batch && *batch; batch = scanner.next()) {
      TRY(const bool wants_more, (*batch)->crc_valid() ? visit(**batch) : true);
      if (!wants_more) return {};
    }
    const size_t used = scanner.position();
    if (!batch) {
      if (std::ranges::all_of(scanner.remaining(), [](auto byte) { return byte == decltype(byte){}; })) return {};
      return fail(ErrorCode::CORRUPT_MESSAGE, "a segment has no intact batch at byte {}", position + used);
    }
    if (size < buffer.size() || (used == 0 && buffer.size() >= max_buffer_bytes)) return {};
    if (used == 0) buffer.resize(buffer.size() * 4);
    position += used;
  }
}

}  // namespace

Result<Offset> read_folder_history(io::FileSystem& files, const std::string& folder, Offset end, ChangeFinder& finder,
                                   const std::function<bool()>& is_cancelled) {
  TRY(const auto bases, segment_bases(files, folder));
  if (bases.empty()) return fail(ErrorCode::INVALID_REQUEST, "{} has no segment of a metadata log", folder);
  TRY(BatchReplay replay, oldest_state(files, folder, bases.front()));
  const Offset start = replay.next_offset();
  bool is_over = false;
  const auto visit = [&](const record::BatchView& batch) -> Result<bool> {
    is_over = batch.next_offset() > end.value || is_cancelled();
    if (is_over || batch.next_offset() <= replay.next_offset().value) return !is_over;
    if (batch.base_offset() > replay.next_offset().value)
      return fail(ErrorCode::CORRUPT_MESSAGE, "there is no intact batch at offset {}", replay.next_offset());
    TRY_VOID(replay.add_log_batch(batch, Offset{INT64_MAX - 1}, &finder));
    is_over = replay.next_offset() >= end;
    return !is_over;
  };
  for (size_t at = 0; at < bases.size() && !is_over; ++at) {
    if (at + 1 < bases.size() && bases[at + 1] <= start.value) continue;
    const std::string path = io::join(folder, log::segment_file_name(bases[at], log::log_suffix));
    TRY(const auto file, files.open(path, io::OpenMode::read_only));
    if (const auto read = read_segment(*file, visit); !read) return unexpected(read.error().with_context(path));
  }
  finder.flush();
  return start;
}

}  // namespace castellan::history
