// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Appending. Rolling is in log_roll.cc, opening in log_open.cc, flushing and closing in log_flush.cc, reading in log_read.cc, what leaves at the
// front in retention.cc and at the end in log_truncate.cc.

#include "log/log.h"

#include "common/base/check.h"
#include "common/base/planted_fault.h"
#include "log/recovery/producer_replay.h"
#include "log/segment.h"
#include "protocol/record/control.h"
#include "protocol/record/old_format.h"
#include "protocol/record/reader.h"

namespace castellan::log {

Log::Log(io::FileSystem& files, std::string directory, const LogConfig& config) : parts_(files, std::move(directory), config) {}
Log::~Log() = default;

void Log::set_config(const LogConfig& config) {
  parts_.config = config;
  if (config.cleanup_compact) integrity().note_compacted();
  // Without a remote tier the log starts at its local start. A partition's epochs change in memory only.
  if (!config.is_tiered && std::exchange(parts_.remote_start, INT64_MAX) != INT64_MAX) std::ignore = epoch_file().keep_between(log_start_offset(), INT64_MAX);
}

void Log::set_high_watermark(int64_t offset) {
  parts_.high_watermark = std::clamp(offset, segments().start_offset(), log_end_offset());
  parts_.producers.on_high_watermark(parts_.high_watermark);
}

// --- append

Result<AppendResult> Log::append_as_leader(std::span<uint8_t> bytes, int32_t leader_epoch, WallTime now, AppendOrigin origin) {
  TRY_VOID(parts_.usable());
  batches_.clear();
  int64_t next_offset = log_end_offset();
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
        TRY_VOID(parts_.producers.check(*batch));
      } else if (batch->is_control()) {
        record::RecordReader reader(*batch);
        record::Record record;
        TRY(const bool some, reader.next(record));
        if (!some) return fail(ErrorCode::INVALID_RECORD, "a control batch of producer {} is empty", batch->producer_id());
        TRY(const auto marker, record::parse_end_transaction_marker(record));
        TRY_VOID(parts_.producers.check_marker(batch->producer_id(), batch->producer_epoch(), marker));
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
  TRY_VOID(parts_.usable());
  batches_.clear();
  int64_t next_offset = log_end_offset();
  size_t position = 0;
  while (bytes.size() - position >= record::batch_prefix_size) {
    const BytesView left = bytes.subspan(position);
    const int32_t length = load_big_endian<int32_t>(left.data() + record::header::length);
    if (length >= 0 && left.size() < record::batch_prefix_size + static_cast<size_t>(length)) break;  // a fetch answer may be cut off
    std::array<uint8_t, record::batch_header_size> old_header{};
    const bool old = left.size() > record::header::magic && record::is_old(record::BatchView(left));
    if (old && !record::old_checksum_valid(left)) return fail(ErrorCode::CORRUPT_MESSAGE, "{}: a message of format 0 or 1 to append is not whole", folder().directory());
    if (old) old_header = *record::old_header(left);
    TRY(const auto batch, old ? record::BatchView(old_header) : record::check_batch(left));
    if (batch.leader_epoch() != record::no_leader_epoch && batch.leader_epoch() >= epoch_limit) break;
    if (batch.base_offset() < next_offset)
      return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "{}: a batch to append has base offset {}, below the next offset {} (log start offset {})", folder().directory(),
                  batch.base_offset(), next_offset, segments().start_offset());
    // One append goes to one segment.
    if (!batches_.empty() && batch.last_offset() - batches_.front().base_offset > INT32_MAX) break;
    next_offset = batch.next_offset();
    batches_.push_back({position, static_cast<uint32_t>(batch.size()), batch.base_offset(), batch.last_offset(), batch.max_timestamp()});
    position += batch.size();
  }
  if (batches_.empty()) return AppendResult{};
  auto appended = append_batches(bytes.first(position), now);
  if (planted(Fault::sequences_not_copied)) parts_.producers.clear();
  return appended;
}

Result<AppendResult> Log::append_batches(BytesView bytes, WallTime now) {
  AppendResult result{.first_offset = batches_.front().base_offset, .last_offset = batches_.back().last_offset, .bytes = static_cast<int64_t>(bytes.size())};
  for (const BatchPlace& batch : batches_) result.max_timestamp = std::max(result.max_timestamp, batch.max_timestamp);
  // Old messages have neither epochs nor producers, and a compressed one tells only the last of its offsets.
  const auto is_old = [bytes](const BatchPlace& batch) { return record::is_old(record::BatchView(bytes.subspan(batch.position))); };
  TRY_VOID(maybe_roll(bytes.size(), is_old(batches_.front()) ? log_end_offset() : result.first_offset, result.last_offset, result.max_timestamp, now));
  // The new segment may begin after a gap of more offsets than a segment can have. If the append fails, the log ends there, as it would after a restart.
  parts_.segments.set_end_offset(std::max(log_end_offset(), parts_.segments.active().base_offset()));
  std::optional<LeaderEpochCache> epochs_before;
  auto appended = [&]() -> Result<void> {
    for (const BatchPlace& place : batches_) {
      if (is_old(place)) continue;
      const record::BatchView batch(bytes.subspan(place.position));
      if (batch.is_control()) TRY_VOID(parts_.segments.active().aborted());  // read now, while a failure changes nothing
      if (batch.leader_epoch() < 0) continue;
      const auto latest = leader_epochs().latest();
      if (!epochs_before && (!latest || latest->epoch != batch.leader_epoch())) epochs_before = leader_epochs();
      TRY_VOID(epoch_file().assign(batch.leader_epoch(), place.base_offset));
    }
    return parts_.segments.active().append(bytes, batches_, parts_.config.index_interval_bytes);
  }();
  if (!appended) {
    if (epochs_before) epoch_file().replace(std::move(*epochs_before));
    if (parts_.segments.active().broken()) parts_.failed = appended.error();
    return unexpected(std::move(appended).error());
  }
  parts_.segments.set_end_offset(result.last_offset + 1);
  Segment& active = parts_.segments.active();
  active.verified().add(active.size() - bytes.size(), active.size(), now);
  parts_.is_unchanged_since_clean_stop = false;
  for (const BatchPlace& batch : batches_) {
    const auto aborted = replay_batch(parts_.producers, record::BatchView(bytes.subspan(batch.position, batch.size)));
    if (aborted) TRY_VOID(parts_.or_fail(parts_.segments.active().append_aborted(*aborted)));
  }
  return result;
}

void Log::expire_producers(WallTime now) { parts_.producers.expire(now.milliseconds, parts_.config.producer_id_expiration_ms); }

}  // namespace castellan::log
