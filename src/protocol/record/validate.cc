// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/validate.h"

#include "common/base/saturating.h"
#include "protocol/record/cancellable.h"
#include "protocol/record/produce_validator.h"
#include "protocol/record/strict.h"

namespace castellan::record {
namespace {

// A batch of a megabyte can claim to hold a hundred thousand times that. Memory stays small whatever it claims, and this bounds
// the time; no real client comes near it.
constexpr int64_t decompressed_limit = int64_t{2} << 30;
// An answer lists every record that is wrong, up to this many: millions of them may fit into one small batch.
constexpr size_t errors_limit = 10'000;

using Inspection = ProduceValidator::Inspection;

// In the time that decompressing a byte takes.
constexpr size_t record_cost = 24;
constexpr size_t compression_cost = 16;
constexpr size_t small_blocks_cost = 128;  // per compressed byte

template <class... Args>
std::unexpected<ProduceFailure> refuse(ErrorCode code, fmt::format_string<Args...> format, Args&&... args) {
  return std::unexpected(ProduceFailure{{code, fmt::format(format, std::forward<Args>(args)...)}, {}});
}

std::unexpected<ProduceFailure> refuse(Error error, const ProduceRules& rules) {
  error.message += " in topic partition " + rules.topic_partition;
  return std::unexpected(ProduceFailure{std::move(error), {}});
}

// One batch, the only one, as the request may carry it.
std::expected<BatchView, ProduceFailure> check_shape(BytesView records, const ProduceRules& rules, bool from_client) {
  BatchScanner scanner(records);
  auto first = scanner.next();
  if (!first) return refuse(std::move(first).error(), rules);
  if (!*first) return refuse(ErrorCode::INVALID_RECORD, "The request has no record batch for {}. Send exactly one", rules.topic_partition);
  const BatchView batch = **first;
  if (batch.compression() == Compression::zstd && !rules.zstd_allowed)
    return refuse(ErrorCode::UNSUPPORTED_COMPRESSION_TYPE, "zstd needs Produce version 7 or later. Upgrade the client, or use another codec");
  auto second = scanner.next();  // a tail too short for a batch is ignored, as Kafka ignores it
  if (!second) return refuse(std::move(second).error(), rules);
  if (*second)
    return refuse(ErrorCode::INVALID_RECORD, "The request has several record batches for {}. Send exactly one",
                  rules.topic_partition);

  if (from_client && batch.base_offset() != 0)
    return refuse(ErrorCode::INVALID_RECORD, "The base offset of the record batch in the append to {} should be 0, but it is {}", rules.topic_partition,
                  batch.base_offset());
  if (batch.size() > static_cast<uint32_t>(rules.max_message_bytes))
    return refuse(ErrorCode::MESSAGE_TOO_LARGE, "The batch for {} has {} bytes, and the limit is {}. Send smaller batches, or raise max.message.bytes",
                  rules.topic_partition, batch.size(), rules.max_message_bytes);
  if (!batch.crc_valid())
    return refuse(ErrorCode::CORRUPT_MESSAGE, "The batch is corrupt: it states the CRC {}, but its bytes give {}. Its partition is {}", batch.crc(),
                  batch.computed_crc(), rules.topic_partition);
  if (batch.codec_number() > static_cast<int>(Compression::zstd))
    return refuse(ErrorCode::CORRUPT_MESSAGE, "The codec number {} in the append to {} names no codec", batch.codec_number(), rules.topic_partition);
  if (batch.compression() == Compression::lz4 && !lz4_readable_by_all(batch.payload()))
    return refuse(ErrorCode::CORRUPT_MESSAGE, "The LZ4 frame in the append to {} has linked blocks or a dictionary, which Java clients cannot read", rules.topic_partition);
  if (auto framing = check_framing(batch.compression(), batch.payload()); !framing) return refuse(std::move(framing).error(), rules);
  if (!from_client) return batch;

  if (batch.last_offset_delta() < 0)
    return refuse(ErrorCode::INVALID_RECORD, "The batch's offsets {} to {} are not a valid range. Its partition is {}", batch.base_offset(), batch.last_offset(),
                  rules.topic_partition);
  if (batch.records_count() <= 0)
    return refuse(ErrorCode::INVALID_RECORD, "The batch declares {} records, and it needs at least one. Its partition is {}", batch.records_count(), rules.topic_partition);
  if (static_cast<int64_t>(batch.last_offset_delta()) + 1 != batch.records_count())
    return refuse(ErrorCode::INVALID_RECORD, "The batch's offsets {} to {} do not match its {} records. Its partition is {}", batch.base_offset(),
                  batch.last_offset(), batch.records_count(), rules.topic_partition);
  if (batch.is_control())
    return refuse(ErrorCode::INVALID_RECORD, "The batch for {} is a control batch, which only a broker may write", rules.topic_partition);
  if (batch.has_producer_id() && batch.base_sequence() < 0)
    return refuse(ErrorCode::INVALID_RECORD, "The batch has the sequence number {}, but producer {} needs one of 0 or more. Its partition is {}", batch.base_sequence(),
                  batch.producer_id(), rules.topic_partition);
  return batch;
}

void check_record(const BatchView& batch, const Record& record, int32_t index, const ProduceRules& rules, int64_t now, Inspection& inspection) {
  // A consumer continues behind the offset of the last record that it has seen, so it would skip those of later batches.
  if (record.offset_delta != index) {
    inspection.errors.push_back({index, fmt::format("Record {0} of the batch has the offset delta {1}, and it must be {0}. Its partition is {2}", index,
                                                    record.offset_delta, rules.topic_partition)});
    return;
  }
  if (rules.compacted && record.key_size < 0) {
    inspection.errors.push_back({index, "Compacted topic cannot accept message without key in topic partition " + rules.topic_partition});
    return;
  }
  if (rules.timestamp_type == TimestampType::create_time && record.timestamp != no_timestamp) {
    // In 128 bits: a client's timestamp may be anything, and the differences must not wrap.
    const __int128 age = static_cast<__int128>(now) - record.timestamp;
    if (age > rules.timestamp_before_max_ms || -age > rules.timestamp_after_max_ms) {
      inspection.timestamp_error = true;
      inspection.errors.push_back({index, fmt::format("The timestamp {} of the record at offset {} is outside the allowed range [{}, {}]. Check the producer's clock, or message.timestamp.before.max.ms and message.timestamp.after.max.ms",
                                                      record.timestamp, record.offset, saturating_subtract(now, rules.timestamp_before_max_ms),
                                                      saturating_add(now, rules.timestamp_after_max_ms))});
    }
  } else if (batch.timestamp_type() == TimestampType::log_append_time) {
    inspection.timestamp_error = true;
    inspection.errors.push_back({index, fmt::format("Invalid timestamp type in message with offset {}. Producer should not set timestamp type to LogAppendTime.",
                                                    record.offset)});
  }
}

std::unexpected<ProduceFailure> rejected(Inspection inspection) {
  ProduceFailure failure;
  if (inspection.timestamp_error) {
    failure.error = {ErrorCode::INVALID_TIMESTAMP, "One or more records have been rejected due to invalid timestamp"};
  } else {
    failure.error = {ErrorCode::INVALID_RECORD, fmt::format("One or more records have been rejected due to {} record errors in total, the first: {}",
                                                            inspection.errors.size(), inspection.errors.front().message)};
  }
  failure.record_errors = std::move(inspection.errors);
  return std::unexpected(std::move(failure));
}

BatchOptions rebuilt_options(const BatchView& batch, const ProduceRules& rules, Compression target, int64_t now) {
  BatchOptions options{.compression = target, .producer_id = batch.producer_id(), .producer_epoch = batch.producer_epoch(),
                       .base_sequence = batch.base_sequence(), .transactional = batch.is_transactional()};
  if (rules.timestamp_type == TimestampType::log_append_time) options.log_append_time = now;
  if (target == Compression::gzip) options.level = rules.gzip_level;
  if (target == Compression::lz4) options.level = rules.lz4_level;
  if (target == Compression::zstd) options.level = rules.zstd_level;
  return options;
}

}  // namespace

ProduceValidator::ProduceValidator(std::span<uint8_t> records, const ProduceRules& rules, WallTime now, bool from_client,
                                   const std::atomic<bool>* cancelled)
    : rules_(rules), now_(now.milliseconds), cancelled_(cancelled) {
  auto shape = check_shape(records, rules, from_client);
  if (!shape) {
    result_ = std::unexpected(std::move(shape).error());
    return;
  }
  batch_ = records.first(shape->size());
  const Compression source = shape->compression();
  // A marker keeps its form: it is not compressed whatever the topic says.
  begin_pass(source != rules.compression.value_or(source) && !(source == Compression::none && shape->is_control()));
}

void ProduceValidator::begin_pass(bool rebuilds) {
  const BatchView batch(batch_);
  if (rebuilds) {
    const BatchOptions options = rebuilt_options(batch, rules_, rules_.compression.value_or(batch.compression()), now_);
    auto compressor = options.compression == Compression::none ? nullptr : make_compressor(options.compression, options.level);
    builder_.emplace(options, cancellable(std::move(compressor), cancelled_), Bytes());
  }
  auto decompressor = batch.compression() == Compression::none ? nullptr : make_strict_decompressor(batch.compression(), batch.payload(), small_blocks_);
  reader_.emplace(batch, cancellable(std::move(decompressor), cancelled_), rebuilds ? Detail::whole : Detail::sizes);
  inspection_ = {};
}

ProduceValidator::Progress ProduceValidator::step(size_t budget) {
  while (!result_) {
    auto progress = inspect(budget);
    if (cancelled_ && *cancelled_) progress = validation_cancelled();  // the builder may have lost bytes
    if (progress && *progress != Progress::done) return *progress;
    if (!progress && progress.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED) {
      small_blocks_ = SmallBlocks::allowed;
      cost_ += batch_.size() * small_blocks_cost;
      begin_pass(builder_.has_value());
    } else if (!progress) {
      result_ = refuse(std::move(progress).error(), rules_);
    } else if (!inspection_.errors.empty()) {
      result_ = rejected(std::move(inspection_));
    } else {
      result_ = conclude();
    }
  }
  return Progress::done;
}

// Walks the records; each good one goes into the builder when there is one.
Result<ProduceValidator::Progress> ProduceValidator::inspect(size_t budget) {
  const BatchView batch(batch_);
  const size_t byte_cost = builder_ ? compression_cost : batch.compression() == Compression::none ? 0 : 1;
  const bool is_limited = budget != unlimited;
  if (small_blocks_ == SmallBlocks::allowed) {
    needed_cost_ = std::max(needed_cost_, cost_);  // an unlimited step may have stopped at a record
    if (needed_cost_ > cost_limit_) return Progress::over_limit;
    if (is_limited) return Progress::large_record;
  }
  Record record;
  for (const size_t cost_before = cost_;; ++inspection_.records) {
    if (cost_ - cost_before > budget) return Progress::more;
    TRY(const size_t next_size, reader_->next_size());
    // MESSAGE_TOO_LARGE would make the Java producer split the batch and retry.
    if (batch.compression() != Compression::none && next_size > static_cast<size_t>(rules_.max_decompressed_bytes))
      return fail(ErrorCode::INVALID_RECORD, "record {} has {} bytes after decompression, which exceeds the configured maximum record size of {} (max.decompressed.message.bytes)",
                  inspection_.records, next_size, rules_.max_decompressed_bytes);
    needed_cost_ = cost_ + record_cost + next_size * byte_cost;
    if (needed_cost_ > cost_limit_) return Progress::over_limit;
    if (is_limited && (next_size + (builder_ ? builder_->held_bytes() : 0)) * byte_cost > max_step_cost) return Progress::large_record;
    cost_ = needed_cost_;
    TRY(const bool more, reader_->next(record));
    if (!more) break;
    if (inspection_.errors.size() >= errors_limit) return Progress::done;
    const int32_t index = inspection_.records;
    inspection_.decompressed += static_cast<int64_t>(next_size) + 8;
    if (inspection_.decompressed > decompressed_limit)
      return fail(ErrorCode::MESSAGE_TOO_LARGE, "the records are more than {} bytes when they are decompressed", decompressed_limit);
    check_record(batch, record, index, rules_, now_, inspection_);
    inspection_.max_timestamp = std::max(inspection_.max_timestamp, record.timestamp);
    // A batch that is too large already is refused in the end. It must not take more memory until then.
    if (builder_ && inspection_.errors.empty() && builder_->size() <= static_cast<uint32_t>(rules_.max_message_bytes))
      builder_->append_record(index, record);
  }
  TRY_VOID(reader_->finish());
  return Progress::done;
}

std::expected<ValidatedBatch, ProduceFailure> ProduceValidator::conclude() {
  const bool append_time = rules_.timestamp_type == TimestampType::log_append_time;
  ValidatedBatch result;
  result.max_timestamp = append_time ? now_ : inspection_.max_timestamp;
  result.log_append_time = append_time ? now_ : no_timestamp;
  if (!builder_) {
    result.batch = batch_;
    set_timestamps(result.batch, rules_.timestamp_type, result.max_timestamp);
  } else {
    result.rebuilt = builder_->finish();
    result.batch = result.rebuilt;
    if (result.rebuilt.size() > static_cast<uint32_t>(rules_.max_message_bytes))
      return refuse(ErrorCode::MESSAGE_TOO_LARGE, "The batch has at least {} bytes as {} would store it, and the limit is {}. Send smaller batches, or raise max.message.bytes",
                    result.rebuilt.size(), rules_.topic_partition, rules_.max_message_bytes);
  }
  if (result.batch.size() > static_cast<uint32_t>(rules_.segment_bytes))
    return refuse(ErrorCode::RECORD_LIST_TOO_LARGE, "The batch has {} bytes, but a segment of {} holds only {}. Send smaller batches, or raise segment.bytes",
                  result.batch.size(), rules_.topic_partition, rules_.segment_bytes);
  return result;
}

std::expected<ValidatedBatch, ProduceFailure> validate_produce(std::span<uint8_t> records, const ProduceRules& rules, WallTime now, bool from_client) {
  ProduceValidator validator(records, rules, now, from_client);
  validator.step(ProduceValidator::unlimited);
  return validator.take_result();
}

}  // namespace castellan::record
