// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/sync_progress.h"

#include <algorithm>
#include <utility>

#include "common/base/planted_fault.h"

namespace castellan::partition {

int64_t SyncProgress::expected_end() const {
  const int64_t flushed_end = std::max(durable_end_, flushing_end_);
  return journaled_start_ <= flushed_end ? std::max(flushed_end, journaled_end_) : flushed_end;
}

bool SyncProgress::awaits_only_journal() const {
  return required_end_ > durable_end_ && journaled_start_ <= durable_end_ && required_end_ <= journaled_end_;
}

// An entry may follow a flush that is still running. Otherwise a log with steady appends would never leave the flushes.
bool SyncProgress::may_journal(int64_t first_offset, size_t bytes) const {
  return is_replayable_ && first_offset == expected_end() && queued_bytes_ + bytes <= max_journaled_bytes;
}

void SyncProgress::on_journaled(int64_t first_offset, int64_t end_offset, size_t bytes) {
  const bool continues = first_offset == journaled_end_ && journaled_start_ <= std::max(durable_end_, flushing_end_);
  if (!continues) journaled_start_ = written_end_ = first_offset;
  journaled_end_ = end_offset;
  queued_bytes_ += bytes;
  if (planted(Fault::journal_not_awaited)) on_journal_written(first_offset, end_offset, bytes);
}

void SyncProgress::on_journal_written(int64_t first_offset, int64_t end_offset, size_t bytes) {
  queued_bytes_ -= std::min(queued_bytes_, bytes);
  if (first_offset <= written_end_ && end_offset <= journaled_end_) written_end_ = std::max(written_end_, end_offset);
  if (first_offset <= durable_end_) durable_end_ = std::max(durable_end_, end_offset);
}

void SyncProgress::on_journal_failed() {
  journaled_end_ = written_end_;
  queued_bytes_ = 0;
}

void SyncProgress::on_flush_ended(bool has_succeeded) {
  const int64_t flushed_end = std::exchange(flushing_end_, -1);
  if (!has_succeeded || flushed_end < 0) return;
  is_replayable_ = true;
  durable_end_ = std::max(durable_end_, flushed_end);
  if (journaled_start_ <= durable_end_) durable_end_ = std::max(durable_end_, written_end_);
}

void SyncProgress::on_truncated(int64_t log_end) {
  const int64_t required_end = std::min(required_end_, log_end);
  *this = SyncProgress(std::min(durable_end_, log_end), planted(Fault::journal_entry_before_flush));
  required_end_ = required_end;
}

}  // namespace castellan::partition
