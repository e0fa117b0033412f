// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When a new segment begins, and the producer snapshot that is taken there.

#include "common/base/check.h"
#include "common/base/saturating.h"
#include "log/log.h"
#include "log/segment.h"

#include <tuple>

namespace castellan::log {

namespace {

// Spreads the rolls of partitions that were made together, the same way each time a segment is asked.
int64_t jitter_of(int64_t base_offset, const LogConfig& config) {
  const int64_t limit = std::min(config.segment_jitter_ms, config.roll_after_ms());
  if (limit <= 0) return 0;
  return static_cast<int64_t>(static_cast<uint64_t>(base_offset) * 0x9e3779b97f4a7c15ull >> 1) % limit;
}

}  // namespace

void Log::read_end() {
  Segment& segment = active();
  const auto read = [&]() -> Result<void> {
    TRY_VOID(segment.first_timestamp());
    TRY_VOID(segment.indexes_full(config_.segment_index_bytes));
    TRY_VOID(segment.time_index().last());
    return {};
  }();
  // Any other error is the next append's.
  end_known_ = read || read.error().code != ErrorCode::OPERATION_NOT_ATTEMPTED;
}

Result<void> Log::maybe_roll(size_t incoming, int64_t first_offset, int64_t last_offset, int64_t timestamp,
                             WallTime now) {
  Segment& segment = active();
  bool due = segment.size() + incoming > static_cast<uint64_t>(config_.segment_bytes) ||
             last_offset - segment.base_offset() > INT32_MAX;
  if (!due && segment.size() > 0) {
    TRY(const int64_t first, segment.first_timestamp());
    const int64_t age = first >= 0 ? saturating_subtract(timestamp, first) : now.milliseconds - segment.created_ms();
    due = age > config_.roll_after_ms() - jitter_of(segment.base_offset(), config_);
  }
  if (!due) {
    TRY(due, segment.indexes_full(config_.segment_index_bytes));
  }
  if (!due) return {};
  // Also where the batches begin after a gap that compaction has left: a gap between two segments stands for a loss.
  const bool fits = last_offset - log_end_offset_ <= INT32_MAX;
  return roll_at(fits ? log_end_offset_ : std::max(first_offset, log_end_offset_), now);
}

Result<void> Log::roll(WallTime now) {
  TRY_VOID(usable());
  return roll_at(log_end_offset_, now);
}

Result<void> Log::roll_at(int64_t base_offset, WallTime now) {
  if (base_offset == active().base_offset()) {
    CHECK(active().size() == 0, "{}: a second segment cannot begin at {}", directory_, base_offset);
    return {};
  }
  unchanged_since_clean_stop_ = false;
  TRY_VOID(active().seal());
  TRY_VOID(take_producer_snapshot(log_end_offset_));
  auto segment = Segment::open(files_, directory_, base_offset, true, now.milliseconds);
  if (!segment) {
    // The file may exist all the same. The next start would take it for the end of the active segment, and what is
    // appended there for damage.
    if (const std::string file = path(segment_file_name(base_offset, log_suffix)); files_.exists(file))
      TRY_VOID(or_fail(files_.remove(file)));
    return unexpected(std::move(segment).error());
  }
  if ((*segment)->size() > 0) TRY_VOID(or_fail((*segment)->truncate(0, base_offset)));
  active().set_limit_offset(base_offset);
  segments_[base_offset] = std::move(*segment);
  directory_dirty_ = true;
  return {};
}

Result<void> Log::take_producer_snapshot(int64_t offset) {
  unwritten_snapshot_.emplace(offset, producers_.encode_snapshot());
  auto written = write_producer_snapshot();
  if (!written && io::is_shortage(written.error())) return {};
  return written;
}

Result<void> Log::write_producer_snapshot() {
  if (!unwritten_snapshot_) return {};
  const std::string name = path(segment_file_name(unwritten_snapshot_->first, snapshot_suffix));
  auto written = [&]() -> Result<void> {
    TRY(std::shared_ptr<io::File> file, files_.open(name, io::OpenMode::create));
    TRY_VOID(file->truncate(0));
    TRY_VOID(file->write_at(0, unwritten_snapshot_->second));
    unsynced_snapshots_.push_back(std::move(file));
    return {};
  }();
  directory_dirty_ = true;
  if (written) unwritten_snapshot_.reset();
  else std::ignore = files_.remove(name);  // one that stays fails its checksum
  return written;
}

Result<void> Log::remove_producer_snapshots(const std::function<bool(int64_t)>& which) {
  if (unwritten_snapshot_ && which(unwritten_snapshot_->first)) unwritten_snapshot_.reset();
  TRY(const auto entries, files_.list(directory_));
  PendingRemoval removal;
  for (const auto& entry : entries) {
    const auto offset = parse_segment_file_name(entry.name);
    if (offset && entry.name == segment_file_name(*offset, snapshot_suffix) && which(*offset))
      TRY_VOID(retire(path(entry.name), config_.is_partition ? &removal : nullptr));
  }
  if (!removal.paths.empty()) removals_.push_back(std::move(removal));
  return {};
}

}  // namespace castellan::log
