// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/format/stored_segment.h"

#include "common/base/crc32c.h"
#include "common/base/words.h"
#include "log/producers/producer_states.h"
#include "remote/objects/format/compression.h"
#include "remote/objects/format/keys.h"

namespace castellan::objects {
namespace {

Result<void> check_identity(const Manifest& manifest, const catalog::RemoteSegment& segment, std::string_view stem) {
  if (int64_t{manifest.chunks.file_size} != segment.size)
    return fail(ErrorCode::CORRUPT_MESSAGE, "it describes {} bytes instead of {}", manifest.chunks.file_size,
                segment.size);
  // The key is compared, not the topic: a restored topic has a new id, and its custom metadata has the old key.
  const auto& named = manifest.segment;
  if (named && (!stem.ends_with(segment_name(*named)) || named->end_offset != segment.end_offset)) {
    return fail(ErrorCode::CORRUPT_MESSAGE, "it describes another segment: {} up to offset {}",
                words::printable(segment_name(*named), 400), named->end_offset - 1);
  }
  return {};
}

Result<DataKey> unwrap_key(const Manifest::Encryption& encryption, const KeyPairs& pairs) {
  const auto pair = pairs.find(encryption.key_pair);
  if (pair == pairs.end()) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "it needs the key pair {}; add that to rsm.config.encryption.key.pairs",
                words::printable(encryption.key_pair));
  }
  auto key = pair->second->unwrap(encryption.wrapped_key);
  if (!key) return fail(key.error(), "key pair {}: {}", pair->first, key.error().message);
  return DataKey{.key = std::move(*key), .aad = encryption.aad};
}

// It undoes encryption and compression, and keeps its buffers from chunk to chunk.
class ChunkDecoder {
 public:
  ChunkDecoder(const std::optional<DataKey>& key, bool is_compressed) : key_(key), is_compressed_(is_compressed) {}

  Result<void> decode(BytesView stored, std::span<uint8_t> out) {
    if (!is_compressed_) return key_->decrypt(stored, out);
    if (!key_) return codec_.decompress(stored, out);
    frame_.resize(stored.size() - DataKey::overhead);
    TRY_VOID(key_->decrypt(stored, frame_));
    return codec_.decompress(frame_, out);
  }

 private:
  const std::optional<DataKey>& key_;
  bool is_compressed_;
  FrameCodec codec_;
  Bytes frame_;
};

}  // namespace

Result<StoredSegment> StoredSegment::open(BytesView manifest, const catalog::RemoteSegment& segment,
                                          const Settings& settings) {
  StoredSegment stored;
  stored.key_stem_ = key_stem(segment, settings.key_prefix);
  const auto opened = [&]() -> Result<void> {
    TRY(stored.manifest_, decode_manifest(manifest));
    TRY_VOID(check_identity(stored.manifest_, segment, stored.key_stem_));
    if (!stored.manifest_.encryption) return {};
    TRY(stored.key_, unwrap_key(*stored.manifest_.encryption, settings.key_pairs));
    return {};
  }();
  if (!opened) return unexpected(opened.error().with_context(stored.key(manifest_suffix)));
  stored.manifest_.segment.reset();
  const auto& checksums = stored.manifest_.checksums;
  stored.block_bytes_ = checksums ? checksums->block_bytes : stored.manifest_.block_bytes_near(settings.block_bytes);
  return stored;
}

size_t StoredSegment::memory_bytes() const {
  return sizeof(*this) + key_stem_.size() + 8 * manifest_.chunks.stored_ends.size() +
         (manifest_.checksums ? 4 * manifest_.checksums->blocks.size() : 0) + (key_ ? 2 * key_->aad.size() : 0);
}

ByteRange StoredSegment::block_at(uint64_t position) const {
  const uint64_t begin = position / block_bytes_ * block_bytes_;
  return {begin, std::min<uint64_t>(block_bytes_, manifest_.chunks.file_size - begin)};
}

ByteRange StoredSegment::stored_range(ByteRange block) const {
  const uint64_t begin = manifest_.chunks.stored_position(block.position);
  return {begin, manifest_.chunks.stored_position(block.end()) - begin};
}

Result<void> StoredSegment::decode_block(ByteRange block, BytesView stored, Bytes& out) const {
  const size_t begin = out.size();
  if (!manifest_.is_transformed()) out.append_range(stored);
  out.resize(begin + block.length);
  const std::span<uint8_t> content = std::span(out).subspan(begin);
  Result<void> outcome;
  if (stored.size() != stored_range(block).length)
    outcome = fail(ErrorCode::CORRUPT_MESSAGE, "the object is too short");

  ChunkDecoder decoder(key_, manifest_.is_compressed);
  for (uint64_t at = 0; manifest_.is_transformed() && at < block.length; at += manifest_.chunks.chunk_size) {
    const auto chunk = content.subspan(at, std::min<uint64_t>(manifest_.chunks.chunk_size, block.length - at));
    const uint64_t size = stored_range({block.position + at, chunk.size()}).length;
    if (size > stored.size()) break;
    const auto decoded = decoder.decode(std::exchange(stored, stored.subspan(size)).first(size), chunk);
    if (decoded) continue;
    std::ranges::fill(chunk, 0);
    if (outcome)
      outcome = fail(ErrorCode::CORRUPT_MESSAGE, "chunk at byte {}: {}", block.position + at, decoded.error().message);
  }
  if (outcome && manifest_.checksums && crc32c(content) != manifest_.checksums->blocks[block.position / block_bytes_])
    return fail(ErrorCode::CORRUPT_MESSAGE, "the block at byte {} has a wrong checksum", block.position);
  return outcome;
}

ByteRange StoredSegment::index_range(IndexKind first, IndexKind end) const {
  return {manifest_.index_position(first), manifest_.index_position(end) - manifest_.index_position(first)};
}

Result<Bytes> StoredSegment::take_index(IndexKind kind, BytesView& stored) const {
  const size_t size = manifest_.index_sizes[kind];
  if (size > stored.size()) return fail(ErrorCode::CORRUPT_MESSAGE, "the object is too short");
  const BytesView bytes = std::exchange(stored, stored.subspan(size)).first(size);
  Bytes index = to_bytes(bytes);
  if (key_ && size > 0) {
    index.resize(size - DataKey::overhead);
    TRY_VOID(key_->decrypt(bytes, index));
  }
  if (manifest_.checksums && crc32c(index) != manifest_.checksums->indexes[kind])
    return fail(ErrorCode::CORRUPT_MESSAGE, "the index at byte {} has a wrong checksum",
                manifest_.index_position(kind));
  return index;
}

Result<SeekIndex> StoredSegment::decode_seek_index(BytesView stored, const catalog::RemoteSegment& segment) const {
  TRY(const Bytes offsets, take_index(offset_index, stored));
  TRY(const Bytes times, take_index(time_index, stored));
  return SeekIndex(segment, offsets, times);
}

Result<SegmentIndexes> StoredSegment::decode_state(BytesView stored, const catalog::RemoteSegment& segment) const {
  SegmentIndexes state;
  TRY(state.producer_snapshot, take_index(snapshot_index, stored));
  TRY(const Bytes epochs, take_index(epoch_index, stored));
  TRY(state.leader_epochs, decode_epochs(epochs));
  TRY(const Bytes aborted, take_index(transaction_index, stored));
  TRY(state.aborted, decode_aborted(aborted));
  if (log::ProducerStates producers; producers.decode_snapshot(state.producer_snapshot, 0, INT64_MAX))
    state.stable_end = producers.first_undecided_offset().value_or(segment.end_offset);
  return state;
}

}  // namespace castellan::objects
