// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Turns a local segment into the content of its three objects, block by block. One thread uses it at a time.
//
//   TRY(auto encoder, SegmentEncoder::begin(segment, source, settings, random));
//   while (!encoder.is_at_end()) TRY_VOID(encoder.encode_block(log));
//   TRY(auto rest, encoder.finish());
//
// CORRUPT_MESSAGE means that the local segment is damaged. Other errors are KAFKA_STORAGE_ERROR.

#pragma once

#include "remote/objects/format/compression.h"
#include "remote/objects/format/encryption.h"
#include "remote/objects/format/indexes.h"
#include "remote/objects/format/manifest.h"
#include "remote/objects/segment_source.h"
#include "remote/objects/settings.h"

namespace castellan::objects {

class SegmentEncoder {
 public:
  struct Rest {
    Bytes indexes;
    Bytes manifest;
  };

  static Result<SegmentEncoder> begin(const catalog::RemoteSegment& segment, SegmentSource source,
                                      const Settings& settings, Random random);

  bool is_at_end() const { return position_ == source_.size; }
  // The next `bytes` of the .log object, and the rest of their last block, need no more room than this.
  uint64_t room_for(uint64_t bytes) const;
  // It reads the next block, checks its batches, and appends its stored form to `out`.
  Result<void> encode_block(Bytes& out);
  Result<Rest> finish();

 private:
  SegmentEncoder(const catalog::RemoteSegment& segment, SegmentSource source, Random random);
  void encode_chunk(BytesView chunk, Bytes& out);

  SegmentSource source_;
  Random random_;
  Manifest manifest_;
  std::optional<DataKey> key_;
  FrameCodec codec_;
  IndexBuilder indexes_;
  uint32_t digest_ = 0;
  uint64_t position_ = 0;  // The file has been read up to here.
  Cursor cursor_;          // Its batches have been checked up to here.
  Bytes buffer_;           // It begins with the bytes between the two.
  Bytes frame_;
};

}  // namespace castellan::objects
