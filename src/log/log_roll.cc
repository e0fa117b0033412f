// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When a new segment begins.

#include "common/base/check.h"
#include "common/base/saturating.h"
#include "log/log.h"
#include "log/segment.h"
#include "log/truncation.h"

namespace castellan::log {

namespace {

// Spreads the rolls of partitions that were made together, the same way each time a segment is asked.
int64_t jitter_of(int64_t base_offset, const LogConfig& config) {
  const int64_t limit = std::min(config.segment_jitter_ms, config.roll_after_ms());
  if (limit <= 0) return 0;
  return static_cast<int64_t>(static_cast<uint64_t>(base_offset) * 0x9e3779b97f4a7c15ull >> 1) % limit;
}

}  // namespace

Result<void> Log::maybe_roll(size_t incoming, int64_t first_offset, int64_t last_offset, int64_t timestamp,
                             WallTime now) {
  Segment& segment = parts_.segments.active();
  bool due = segment.size() + incoming > static_cast<uint64_t>(parts_.config.segment_bytes) ||
             last_offset - segment.base_offset() > INT32_MAX;
  if (!due && segment.size() > 0) {
    TRY(const int64_t first, segment.first_timestamp());
    const int64_t age = first >= 0 ? saturating_subtract(timestamp, first) : now.milliseconds - segment.created_ms();
    due = age > parts_.config.roll_after_ms() - jitter_of(segment.base_offset(), parts_.config);
  }
  if (!due) {
    TRY(due, segment.indexes_full(parts_.config.segment_index_bytes));
  }
  if (!due) return {};
  // The owner flushes after a truncation. The segment grows until then, as far as a segment can.
  const bool must_roll = segment.size() + incoming > INT32_MAX || last_offset - segment.base_offset() > INT32_MAX;
  if (parts_.has_unsynced_truncation && !must_roll) return {};
  // Also where the batches begin after a gap that compaction has left: a recovery truncates at a gap between unsynced
  // segments.
  const bool fits = last_offset - log_end_offset() <= INT32_MAX;
  return roll_at(fits ? log_end_offset() : std::max(first_offset, log_end_offset()), now);
}

Result<void> Log::roll(WallTime now) {
  TRY_VOID(parts_.usable());
  return roll_at(log_end_offset(), now);
}

Result<void> Log::roll_at(int64_t base_offset, WallTime now) {
  if (base_offset == parts_.segments.active().base_offset()) {
    CHECK(parts_.segments.active().size() == 0, "{}: a second segment cannot begin at {}", folder().directory(),
          base_offset);
    return {};
  }
  parts_.is_unchanged_since_clean_stop = false;
  TRY_VOID(sync_truncation(parts_));
  // The first flush writes the manifest of a log that came with sealed segments and without one.
  if (parts_.segments.count() == 1) TRY_VOID(parts_.manifest.create());
  const auto sealed = parts_.segments.last();
  TRY_VOID(parts_.segments.active().seal());
  if (parts_.config.is_partition)
    TRY_VOID(parts_.segments.active().aborted());  // It is read now, while a failure changes nothing.
  // An empty segment's snapshot may stand for the remote tier, and a failed write would remove it.
  if (parts_.segments.active().size() > 0) TRY_VOID(parts_.snapshots.take(log_end_offset(), parts_.producers));
  if (auto created = parts_.segments.create(base_offset, now); !created) {
    // The file may exist all the same. The next start would take it for the end of the active segment, and what is
    // appended there for damage.
    if (const std::string file = folder().path(segment_file_name(base_offset, log_suffix));
        folder().files().exists(file))
      TRY_VOID(parts_.or_fail(folder().files().remove(file)));
    return created;
  }
  return parts_.or_fail(integrity().record(sealed));
}

}  // namespace castellan::log
