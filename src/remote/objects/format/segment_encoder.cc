// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/format/segment_encoder.h"

#include "common/base/crc32c.h"
#include "log/segment.h"
#include "protocol/record/old_format.h"

namespace castellan::objects {
namespace {

// A larger chunk size than the configured one keeps the manifest of a large compressed segment readable.
constexpr uint32_t max_written_chunks = max_listed_chunks / 4;

// As in the plug-in, the first batch stands for the segment.
Result<bool> begins_compressed(const SegmentSource& source) {
  std::array<uint8_t, record::batch_header_size> header{};
  TRY_VOID(source.file->read_at(source.position, header));
  if (record::is_old(record::BatchView(header))) header = *record::old_header(header);
  return record::BatchView(header).codec_number() != 0;
}

}  // namespace

SegmentEncoder::SegmentEncoder(const catalog::RemoteSegment& segment, SegmentSource source, Random random)
    : source_(std::move(source)),
      random_(std::move(random)),
      indexes_(segment, source_.index_interval_bytes),
      cursor_{.offset = segment.start_offset} {
  manifest_.segment = segment;
  manifest_.lineage = source_.lineage;
}

Result<SegmentEncoder> SegmentEncoder::begin(const catalog::RemoteSegment& segment, SegmentSource source,
                                             const Settings& settings, Random random) {
  if (segment.size < 0 || source.size != static_cast<uint64_t>(segment.size) ||
      segment.end_offset <= segment.start_offset || (source.position > 0 && source.size == 0)) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR,
                "{} has {} bytes, and cannot be uploaded as {} bytes of offsets {} to {}", source.file->path(),
                source.size, segment.size, segment.start_offset, segment.end_offset - 1);
  }
  SegmentEncoder encoder(segment, std::move(source), std::move(random));
  Manifest& manifest = encoder.manifest_;
  manifest.is_compressed = settings.compresses;
  if (settings.compresses && settings.skips_compressed_segments) {
    TRY(const bool is_compressed_already, begins_compressed(encoder.source_));
    manifest.is_compressed = !is_compressed_already;
  }
  manifest.chunks.file_size = segment.size;
  manifest.chunks.chunk_size = settings.chunk_size;
  if (manifest.is_compressed)
    manifest.chunks.chunk_size = std::max(settings.chunk_size, manifest.chunks.file_size / max_written_chunks + 1);
  if (const auto& pair = settings.active_key_pair) {
    encoder.key_ = DataKey::generate(encoder.random_);
    TRY(Bytes wrapped, settings.key_pairs.at(*pair)->wrap(encoder.key_->key));
    manifest.encryption = {.key_pair = *pair, .wrapped_key = std::move(wrapped), .aad = encoder.key_->aad};
    manifest.chunks.overhead = DataKey::overhead;
  }
  manifest.checksums = Manifest::Checksums{.block_bytes = manifest.block_bytes_near(settings.block_bytes)};
  return encoder;
}

uint64_t SegmentEncoder::room_for(uint64_t bytes) const {
  const uint64_t block = std::min<uint64_t>(manifest_.checksums->block_bytes, source_.size);
  const uint64_t chunks = block / manifest_.chunks.chunk_size + 1;
  const uint64_t growth = manifest_.is_compressed ? FrameCodec::frame_bound(0) : 0;
  const uint64_t stored_block = FrameCodec::frame_bound(block) + chunks * (manifest_.chunks.overhead + growth);
  const uint64_t blocks_left = block == 0 ? 0 : (source_.size - position_ + block - 1) / block;
  return std::min(bytes + stored_block, blocks_left * stored_block);
}

Result<void> SegmentEncoder::encode_block(Bytes& out) {
  const size_t unchecked = position_ - cursor_.position;
  const size_t size = std::min<uint64_t>(manifest_.checksums->block_bytes, source_.size - position_);
  buffer_.resize(std::max(buffer_.size(), unchecked + size));
  const std::span<uint8_t> block(buffer_.data() + unchecked, size);
  TRY(const size_t got, source_.file->read_at(source_.position + position_, block));
  if (got < size)
    return fail(ErrorCode::CORRUPT_MESSAGE, "{} ends at byte {} of {}", source_.file->path(),
                source_.position + position_ + got, source_.position + source_.size);
  position_ += size;

  const BytesView window(buffer_.data(), unchecked + size);
  const catalog::RemoteSegment& segment = *manifest_.segment;
  int64_t next_offset = cursor_.offset;
  bool has_gap = false;
  bool has_wrong_epoch = false;
  const auto walked = walk_batches(window, segment, 0, cursor_, [&](const auto& batch, uint64_t position) {
    digest_ = log::extend_digest(digest_, batch);
    indexes_.add(batch, position);
    // A compressed message of an old format has only its last offset in its header.
    has_gap |= batch.base_offset() != next_offset && !(record::is_old(batch) && batch.codec_number() != 0);
    has_wrong_epoch |= !has_recorded_epoch(batch, segment);
    next_offset = batch.next_offset();
  });
  if (!walked) {
    return fail(ErrorCode::CORRUPT_MESSAGE, "{}, read from byte {}: {}", source_.file->path(), source_.position,
                walked.error().message);
  }
  has_gap |= is_at_end() && next_offset != segment.end_offset;
  // A part of a file has no digest, so its batches must prove that none is missing or has a wrong header.
  if (source_.position > 0 && (has_wrong_epoch || (has_gap && !source_.may_have_gaps))) {
    return fail(ErrorCode::CORRUPT_MESSAGE,
                "{} is damaged before byte {}, and the rest has a gap or a wrong leader epoch. Elect another leader, "
                "or delete the records below offset {}",
                source_.file->path(), source_.position, segment.end_offset);
  }
  if (is_at_end() && source_.digest.value_or(digest_) != digest_)
    return fail(ErrorCode::CORRUPT_MESSAGE, "{} no longer has the batch headers that were written",
                source_.file->path());

  manifest_.checksums->blocks.push_back(crc32c(block));
  const size_t step = manifest_.is_transformed() ? manifest_.chunks.chunk_size : size;
  for (size_t at = 0; at < size; at += step) encode_chunk(block.subspan(at, std::min(step, size - at)), out);
  const BytesView rest = window.last(position_ - cursor_.position);
  std::memmove(buffer_.data(), rest.data(), rest.size());
  return {};
}

void SegmentEncoder::encode_chunk(BytesView chunk, Bytes& out) {
  if (manifest_.is_compressed) {
    frame_.clear();
    codec_.compress(chunk, frame_);
    chunk = frame_;
    auto& ends = manifest_.chunks.stored_ends;
    ends.push_back((ends.empty() ? 0 : ends.back()) + chunk.size() + manifest_.chunks.overhead);
  }
  if (key_) key_->encrypt(chunk, random_, out);
  else out.append_range(chunk);
}

Result<SegmentEncoder::Rest> SegmentEncoder::finish() {
  const std::array<Bytes, index_kinds> indexes = {
      indexes_.take_offsets(), indexes_.take_times(), std::move(source_.producer_snapshot),
      encode_epochs(source_.leader_epochs), encode_aborted(source_.aborted)};
  Rest rest;
  for (size_t kind = 0; kind < index_kinds; ++kind) {
    const Bytes& index = indexes[kind];
    const size_t begin = rest.indexes.size();
    if (key_ && !index.empty()) key_->encrypt(index, random_, rest.indexes);
    else rest.indexes.append_range(index);
    manifest_.index_sizes[kind] = rest.indexes.size() - begin;
    manifest_.checksums->indexes[kind] = crc32c(index);
  }
  rest.manifest = encode_manifest(manifest_);
  // The local segment is deleted later, so nothing may be uploaded that a reader would refuse.
  const auto readable = [&]() -> Result<void> {
    TRY_VOID(decode_manifest(rest.manifest));
    TRY_VOID(decode_epochs(indexes[epoch_index]));
    TRY_VOID(decode_aborted(indexes[transaction_index]));
    return {};
  }();
  if (!readable) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "an upload of {} could not be read again: {}", source_.file->path(),
                readable.error().message);
  }
  return rest;
}

}  // namespace castellan::objects
