// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A segment's manifest with its data key. It says which bytes to download, and decodes them. Pure. It does not change,
// so any thread may use it.

#pragma once

#include "remote/objects/format/encryption.h"
#include "remote/objects/format/indexes.h"
#include "remote/objects/format/manifest.h"
#include "remote/objects/segment_indexes.h"
#include "remote/objects/settings.h"

namespace castellan::objects {

struct ByteRange {
  uint64_t position = 0;
  uint64_t length = 0;

  uint64_t end() const { return position + length; }
};

class StoredSegment {
 public:
  // CORRUPT_MESSAGE: the manifest is damaged, or is that of another segment.
  // KAFKA_STORAGE_ERROR: its version is unknown, or the settings lack its key pair.
  static Result<StoredSegment> open(BytesView manifest, const catalog::RemoteSegment& segment,
                                    const Settings& settings);

  const Manifest& manifest() const { return manifest_; }
  std::string key(std::string_view suffix) const { return key_stem_ + std::string(suffix); }
  size_t memory_bytes() const;

  // A block is the unit of downloads. This is the block that has a byte of the segment.
  ByteRange block_at(uint64_t position) const;
  // Its bytes in the .log object.
  ByteRange stored_range(ByteRange block) const;
  // It appends the block to `out`, with zeros for what cannot be decoded. So a scan finds the first damaged batch.
  // An error says why the block is suspect.
  Result<void> decode_block(ByteRange block, BytesView stored, Bytes& out) const;

  // The bytes of the .indexes object for each of the two decoders. Their errors are CORRUPT_MESSAGE.
  ByteRange seek_range() const { return index_range(offset_index, snapshot_index); }
  ByteRange state_range() const { return index_range(snapshot_index, index_kinds); }
  Result<SeekIndex> decode_seek_index(BytesView stored, const catalog::RemoteSegment& segment) const;
  Result<SegmentIndexes> decode_state(BytesView stored, const catalog::RemoteSegment& segment) const;

 private:
  ByteRange index_range(IndexKind first, IndexKind end) const;
  // It removes that index from the front of `stored`.
  Result<Bytes> take_index(IndexKind kind, BytesView& stored) const;

  Manifest manifest_;
  std::string key_stem_;
  std::optional<DataKey> key_;
  uint32_t block_bytes_ = 1;
};

}  // namespace castellan::objects
