// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Appending. Rolling is in log_roll.cc, opening in recovery.cc, flushing and closing in log_flush.cc, reading in log_read.cc, what leaves at the
// front in retention.cc and at the end in log_truncate.cc.

#include "log/log.h"

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "log/folder_evidence.h"
#include "log/segment.h"
#include "protocol/record/control.h"
#include "protocol/record/old_format.h"
#include "protocol/record/reader.h"

namespace castellan::log {

Log::Log(io::FileSystem& files, std::string directory, const LogConfig& config) : files_(files), directory_(std::move(directory)), config_(config) {
  was_compacted_ = config.cleanup_compact;
}
Log::~Log() = default;

Segment& Log::active() const {
  CHECK(!segments_.empty());
  return *segments_.rbegin()->second;
}

int64_t Log::end_of(SegmentMap::const_iterator segment) const {
  const auto next = std::next(segment);
  return next == segments_.end() ? log_end_offset_ : next->first;
}

Log::SegmentMap::iterator Log::segment_holding(int64_t offset) {
  auto at = segments_.upper_bound(offset);
  return at == segments_.begin() ? at : std::prev(at);
}

void Log::set_segment_limits() {
  for (auto segment = segments_.begin(); segment != segments_.end(); ++segment) {
    const auto next = std::next(segment);
    segment->second->set_limit_offset(next == segments_.end() ? INT64_MAX : next->first);
  }
}

Result<void> Log::usable() const {
  if (failed_) return unexpected(*failed_);
  return {};
}

Result<void> Log::or_fail(Result<void> steps) {
  if (!steps && !failed_) failed_ = steps.error();
  return steps;
}

int64_t Log::last_stable_offset() const {
  // Retention does not wait for an open transaction.
  return std::min(high_watermark_, std::max(log_start_offset_, producers_.first_unstable_offset().value_or(INT64_MAX)));
}

void Log::set_high_watermark(int64_t offset) {
  high_watermark_ = std::clamp(offset, log_start_offset_, log_end_offset_);
  producers_.on_high_watermark(high_watermark_);
}

// --- append

Result<AppendResult> Log::append_as_leader(std::span<uint8_t> bytes, int32_t leader_epoch, WallTime now, AppendOrigin origin) {
  TRY_VOID(usable());
  batches_.clear();
  int64_t next_offset = log_end_offset_;
  record::BatchScanner scanner(bytes);
  for (;;) {
    const size_t position = scanner.position();
    TRY(const auto batch, scanner.next());
    if (!batch) break;
    if (batch->last_offset_delta() < 0) return fail(ErrorCode::INVALID_RECORD, "a batch cannot have last offset delta {}", batch->last_offset_delta());
    if (batch->has_producer_id()) {
      if (planted(Fault::sequences_unchecked)) {
      } else if (origin == AppendOrigin::client) {
        TRY(const auto before, find_duplicate(*batch));
        if (before)
          return AppendResult{.first_offset = before->first_offset(), .last_offset = before->last_offset, .max_timestamp = before->timestamp,
                              .log_append_time = before->timestamp, .duplicate = true};
        TRY_VOID(producers_.check(*batch));
      } else if (batch->is_control()) {
        record::RecordReader reader(*batch);
        record::Record record;
        TRY(const bool some, reader.next(record));
        if (!some) return fail(ErrorCode::INVALID_RECORD, "a control batch of producer {} is empty", batch->producer_id());
        TRY(const auto marker, record::parse_end_transaction_marker(record));
        TRY_VOID(producers_.check_marker(batch->producer_id(), batch->producer_epoch(), marker));
      }
    }
    const std::span<uint8_t> whole = bytes.subspan(position, batch->size());
    record::set_base_offset(whole, next_offset);
    record::set_leader_epoch(whole, leader_epoch);
    next_offset = batch->next_offset();
    batches_.push_back({position, static_cast<uint32_t>(batch->size()), batch->base_offset(), batch->last_offset(), batch->max_timestamp()});
  }
  if (batches_.empty() || !scanner.remaining().empty())
    return fail(ErrorCode::INVALID_RECORD, "{} bytes to append hold {} batches and {} bytes that are none", bytes.size(), batches_.size(), scanner.remaining().size());
  return append_batches(bytes, now);
}

Result<AppendResult> Log::append_as_follower(BytesView bytes, WallTime now, int32_t epoch_limit) {
  TRY_VOID(usable());
  batches_.clear();
  int64_t next_offset = log_end_offset_;
  size_t position = 0;
  while (bytes.size() - position >= record::batch_prefix_size) {
    const BytesView left = bytes.subspan(position);
    const int32_t length = load_big_endian<int32_t>(left.data() + record::header::length);
    if (length >= 0 && left.size() < record::batch_prefix_size + static_cast<size_t>(length)) break;  // a fetch answer may be cut off
    std::array<uint8_t, record::batch_header_size> old_header{};
    const bool old = left.size() > record::header::magic && record::is_old(record::BatchView(left));
    if (old && !record::old_checksum_valid(left)) return fail(ErrorCode::CORRUPT_MESSAGE, "{}: a message of format 0 or 1 to append is not whole", directory_);
    if (old) old_header = *record::old_header(left);
    TRY(const auto batch, old ? record::BatchView(old_header) : record::check_batch(left));
    if (batch.leader_epoch() != record::no_leader_epoch && batch.leader_epoch() >= epoch_limit) break;
    if (batch.base_offset() < next_offset)
      return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "{}: a batch to append has base offset {}, below the next offset {} (log start offset {})", directory_,
                  batch.base_offset(), next_offset, log_start_offset_);
    // One append goes to one segment.
    if (!batches_.empty() && batch.last_offset() - batches_.front().base_offset > INT32_MAX) break;
    next_offset = batch.next_offset();
    batches_.push_back({position, static_cast<uint32_t>(batch.size()), batch.base_offset(), batch.last_offset(), batch.max_timestamp()});
    position += batch.size();
  }
  if (batches_.empty()) return AppendResult{};
  auto appended = append_batches(bytes.first(position), now);
  if (planted(Fault::sequences_not_copied)) producers_.clear();
  return appended;
}

Result<AppendResult> Log::append_batches(BytesView bytes, WallTime now) {
  AppendResult result{.first_offset = batches_.front().base_offset, .last_offset = batches_.back().last_offset, .bytes = static_cast<int64_t>(bytes.size())};
  for (const BatchPlace& batch : batches_) result.max_timestamp = std::max(result.max_timestamp, batch.max_timestamp);
  // Old messages have neither epochs nor producers, and a compressed one tells only the last of its offsets.
  const auto is_old = [bytes](const BatchPlace& batch) { return record::is_old(record::BatchView(bytes.subspan(batch.position))); };
  TRY_VOID(maybe_roll(bytes.size(), is_old(batches_.front()) ? log_end_offset_ : result.first_offset, result.last_offset, result.max_timestamp, now));
  // The new segment may begin after a gap of more offsets than a segment can have. If the append fails, the log ends there, as it would after a restart.
  log_end_offset_ = std::max(log_end_offset_, active().base_offset());
  std::optional<LeaderEpochCache> epochs_before;
  auto appended = [&]() -> Result<void> {
    for (const BatchPlace& place : batches_) {
      if (is_old(place)) continue;
      const record::BatchView batch(bytes.subspan(place.position));
      if (batch.is_control()) TRY_VOID(active().aborted());  // read now, while a failure changes nothing
      if (batch.leader_epoch() < 0) continue;
      const auto latest = leader_epochs_.latest();
      if (!epochs_before && (!latest || latest->epoch != batch.leader_epoch())) epochs_before = leader_epochs_;
      TRY_VOID(assign_epoch(batch.leader_epoch(), place.base_offset));
    }
    return active().append(bytes, batches_, config_.index_interval_bytes);
  }();
  if (!appended) {
    if (epochs_before) {
      leader_epochs_ = std::move(*epochs_before);
      epochs_unwritten_ = true;
    }
    if (active().broken()) failed_ = appended.error();
    return unexpected(std::move(appended).error());
  }
  log_end_offset_ = result.last_offset + 1;
  unchanged_since_clean_stop_ = false;
  for (const BatchPlace& batch : batches_) TRY_VOID(or_fail(take_in(record::BatchView(bytes.subspan(batch.position, batch.size)))));
  return result;
}

Result<void> Log::take_in(const record::BatchView& batch) {
  if (record::is_old(batch) || !batch.has_producer_id()) return {};
  if (!batch.is_control()) {
    producers_.update(batch);
    return {};
  }
  record::RecordReader reader(batch);
  record::Record record;
  const auto some = reader.next(record);
  if (!some || !*some) return {};  // an emptied control batch: its transaction is gone
  const auto marker = record::parse_end_transaction_marker(record);
  if (!marker) return {};
  const auto completed = producers_.end_transaction(batch.producer_id(), batch.producer_epoch(), *marker, batch.base_offset(), record.timestamp);
  if (!completed || !completed->aborted) return {};
  return active().append_aborted({completed->producer_id, completed->first_offset, completed->last_offset, producers_.last_stable_offset_after(*completed)});
}

// --- epochs

Result<void> Log::write_epochs() {
  TRY_VOID(leader_epochs_.write(files_, path(leader_epochs_name), true));
  epochs_unwritten_ = false;
  return {};
}

// After a truncation at either end.
Result<void> Log::epochs_changed() {
  if (!config_.is_partition) return write_epochs();
  epochs_unwritten_ = true;
  unchanged_since_clean_stop_ = false;
  return {};
}

Result<void> Log::write_epochs_if_possible() {
  auto written = epochs_unwritten_ ? write_epochs_until_flush(leader_epochs_) : Result<void>{};
  if (written || !io::is_shortage(written.error())) return written;
  mark_epochs_stale();
  return {};
}

void Log::mark_epochs_stale() {
  if (!config_.is_partition || epochs_marked_stale_) return;
  // An empty file needs no space, and a directory needs no file descriptor.
  const std::string mark = path(stale_epochs_mark);
  epochs_marked_stale_ = files_.open(mark, io::OpenMode::create).has_value() || files_.make_directories(mark).has_value();
}

// The batches say what the file says, so it need not be on disk before they are: the flush that moves the recovery point
// over them syncs it (begin_flush), and what lies behind the recovery point is scanned after a crash.
Result<void> Log::write_epochs_until_flush(const LeaderEpochCache& epochs) {
  TRY_VOID(epochs.write(files_, path(leader_epochs_name), false));
  epochs_dirty_ = true;
  epochs_unwritten_ = false;
  if (epochs_marked_stale_) epochs_marked_stale_ = !files_.remove(path(stale_epochs_mark));
  return {};
}

Result<void> Log::assign_epoch(int32_t epoch, int64_t start_offset) {
  const auto latest = leader_epochs_.latest();
  if (latest && latest->epoch == epoch && latest->start_offset <= start_offset) return {};
  LeaderEpochCache changed = leader_epochs_;
  if (!changed.assign(epoch, start_offset)) return {};
  if (config_.is_partition) epochs_unwritten_ = true;
  else TRY_VOID(write_epochs_until_flush(changed));
  leader_epochs_ = std::move(changed);
  return {};
}

Result<void> Log::start_leader_epoch(int32_t epoch) {
  TRY_VOID(usable());
  return assign_epoch(epoch, log_end_offset_);
}

void Log::copy_epochs_from(const Log& original) {
  LeaderEpochCache epochs = original.leader_epochs_;
  epochs.truncate_from_end(log_end_offset_);
  if (epochs.entries() == leader_epochs_.entries()) return;
  leader_epochs_ = std::move(epochs);
  epochs_unwritten_ = true;
}

Result<void> Log::forget_epochs_from(int64_t offset) {
  TRY_VOID(usable());
  LeaderEpochCache changed = leader_epochs_;
  if (!changed.truncate_from_end(offset)) return {};
  if (config_.is_partition) epochs_unwritten_ = true;
  else TRY_VOID(write_epochs_until_flush(changed));
  leader_epochs_ = std::move(changed);
  return {};
}

void Log::expire_producers(WallTime now) { producers_.expire(now.milliseconds, config_.producer_id_expiration_ms); }

}  // namespace castellan::log
