// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The scrub of the metadata log and of its newest snapshot, and the repair of what it finds.
//
// The image in memory has every committed record. So the repair needs no other node: a new snapshot covers the damaged
// file, and the file is deleted. A follower that asks for those offsets gets the snapshot.

#include "common/logging/logger.h"
#include "log/segment.h"
#include "log/segment_scan.h"
#include "metadata/quorum/raft_loop.h"

namespace castellan::quorum {
namespace {

constexpr uint64_t scrubbed_at_once = 8 << 20;
constexpr std::chrono::hours snapshot_check_period{1};

struct Scrubbed {
  uint64_t position = 0;  // where the next piece begins
  std::optional<log::BadBytes> damage;
};

Result<Scrubbed> scrub_piece(io::FileSystem& files, const std::string& path, const log::SegmentInfo& segment,
                             uint64_t position) {
  TRY(const auto file, files.open(path, io::OpenMode::read_only));
  log::SegmentScanner scanner(*file, position, segment.size, segment.base_offset, segment.base_offset,
                              segment.end_offset, log::ScanDepth::checksums);
  while (scanner.end_position() < position + scrubbed_at_once) {
    TRY(const auto batch, scanner.next());
    if (!scanner.bad().empty()) return Scrubbed{segment.size, scanner.bad().front()};
    if (!batch) return Scrubbed{segment.size};
  }
  return Scrubbed{scanner.end_position()};
}

}  // namespace

// One piece a minute, from the first segment to the last and then from the first again.
void RaftLoop::scrub() {
  next_scrub_ = now().monotonic + clean_period;
  if (scrub_.running || stopped_ || replaced_end_) return;
  scrub_snapshot();
  const auto segments = log_->segments().list();
  auto segment = std::ranges::find_if(segments, [&](const log::SegmentInfo& each) {
    return each.size > 0 &&
           (each.base_offset > scrub_.segment || (each.base_offset == scrub_.segment && each.size > scrub_.position));
  });
  if (segment == segments.end()) {
    segment = segments.begin();
    scrub_.position = 0;
  }
  if (std::exchange(scrub_.segment, segment->base_offset) != segment->base_offset) scrub_.position = 0;
  scrub_.running = true;
  const std::string path = io::join(folder_, log::segment_file_name(segment->base_offset, log::log_suffix));
  surroundings_.workers.post([this, path, segment = *segment, begun = scrub_] {
    auto scrubbed = scrub_piece(surroundings_.files, path, segment, begun.position);
    surroundings_.raft.post([this, path, segment, begun, scrubbed = std::move(scrubbed)] {
      scrub_.running = false;
      if (failed_ || shut_down_ || begun.truncations != scrub_.truncations) return;
      if (!scrubbed && (io::is_not_found(scrubbed.error()) || io::is_shortage(scrubbed.error()))) return;
      // The active segment grows: a pass ends where that segment ended when its last piece began.
      const bool finished = !scrubbed || scrubbed->position >= segment.size;
      scrub_.segment += finished;
      scrub_.position = finished ? 0 : scrubbed->position;
      if (scrubbed && !scrubbed->damage) return;
      const std::string what = scrubbed ? fmt::format("{} is damaged at byte {}: {}", path, scrubbed->damage->position,
                                                      scrubbed->damage->reason)
                                        : scrubbed.error().message;
      print(logging::Level::error, fmt::format("{}. A new snapshot replaces this segment", what));
      damaged_offset_ = segment.base_offset;
      replace_by_snapshot();
    });
  });
}

void RaftLoop::scrub_snapshot() {
  const auto newest = core_->log().latest_snapshot();
  if (!newest || *newest == raft::bootstrap_snapshot || now().monotonic < scrub_.next_snapshot_check) return;
  scrub_.next_snapshot_check = now().monotonic + snapshot_check_period;
  surroundings_.snapshots.post([this, id = log::SnapshotId{newest->offset.value, newest->epoch.value}] {
    const auto reader = log::SnapshotReader::open(surroundings_.files, folder_, id);
    const auto checked = reader ? (*reader)->check() : Result<void>(unexpected(reader.error()));
    if (checked || io::is_not_found(checked.error()) || io::is_shortage(checked.error())) return;
    surroundings_.raft.post([this, id, reason = checked.error().message] {
      print(logging::Level::error,
            fmt::format("{} is damaged: {}. A new snapshot replaces it", log::snapshot_path(folder_, id), reason));
      replaced_end_ = std::max(replaced_end_.value_or(Offset{0}), Offset{id.end_offset + 1});
      replace_by_snapshot();
    });
  });
}

// The replica that has asked for the batch retries, and gets the snapshot once that has replaced the segment.
void RaftLoop::on_unreadable_batch(Offset offset, const Error& error) {
  const bool is_damage = error.code == ErrorCode::CORRUPT_MESSAGE;
  if (failed_ || shut_down_ || (is_damage && (damaged_offset_ || replaced_end_ > offset))) return;
  print(logging::Level::error, fmt::format("{}: cannot read offset {}: {}{}", folder_, offset, error.message,
                                           is_damage ? ". A new snapshot replaces this segment" : ""));
  if (!is_damage) return;
  damaged_offset_ = offset.value;
  replace_by_snapshot();
}

// Nothing more is appended to that segment, so that a snapshot can cover all of it.
void RaftLoop::replace_segment_of(int64_t offset) {
  for (const log::SegmentInfo& segment : log_->segments().list()) {
    if (offset < segment.base_offset || offset >= segment.end_offset) continue;
    if (const auto rolled = segment.active ? log_->roll(now().wall) : Result<void>(); !rolled) {
      if (!io::is_shortage(rolled.error())) return fail_node(rolled.error().message);
      return print(logging::Level::warn,
                   fmt::format("metadata log: {}; tried again in a minute", rolled.error().message));
    }
    replaced_end_ = std::max(replaced_end_.value_or(Offset{0}), Offset{segment.end_offset});
  }
  damaged_offset_.reset();
}

// One step towards deleting files that are damaged, or whose space is needed. Each cleaning takes the next one.
void RaftLoop::replace_by_snapshot() {
  if (!core_ || failed_ || shut_down_) return;
  // What the start or a read has found.
  for (const log::DamagedRange& range : log_->integrity().damaged_ranges())
    damaged_offset_ = std::max(damaged_offset_.value_or(0), range.first_offset);
  if (damaged_offset_) replace_segment_of(*damaged_offset_);
  if (!replaced_end_ || failed_) return;
  const auto newest = core_->log().latest_snapshot();
  if (!newest || newest->offset < *replaced_end_)
    return tell([end = *replaced_end_](QuorumListener& listener) { listener.on_snapshot_requested(end); });
  if (!core_->may_clean_to(newest->offset)) {
    next_clean_ = std::min(next_clean_, now().monotonic + std::chrono::seconds(1));
    return;
  }
  if (!delete_log_before(newest->offset)) return;
  replaced_end_.reset();
  step(raft::LogCleaned{newest->offset});
  print(logging::Level::info, fmt::format("metadata log: snapshot {} has replaced the earlier files", *newest));
  remove_deleted_files_now();
  delete_snapshots_before(newest->offset);
}

}  // namespace castellan::quorum
