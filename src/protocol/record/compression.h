// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The four codecs as streams, in the framings that Kafka's clients use: gzip members, snappy in xerial blocks (a plain snappy
// buffer is read too), LZ4 frames, zstd frames (KIP-110).
//
// Compressed bytes come from clients, so a decompressor never trusts a length in them: it hands out pieces of bounded size
// and allocates one window per codec, whatever the input promises. Who reads decides how much it wants.

#pragma once

#include <memory>

#include "common/base/bytes.h"
#include "common/base/result.h"
#include "protocol/record/batch.h"

namespace castellan::record {

class Decompressor {
 public:
  virtual ~Decompressor() = default;
  // Fills `out` from the front; fewer bytes than asked for only at the end of the stream, 0 is the end.
  // Bytes that are no such stream are CORRUPT_MESSAGE.
  virtual Result<size_t> read(std::span<uint8_t> out) = 0;
  // What the stream claims to hold in all, or 0. With that much room the first read takes a faster way.
  virtual size_t claimed_size() const { return 0; }
};

// `input` must outlive the decompressor. `codec` is not none.
std::unique_ptr<Decompressor> make_decompressor(Compression codec, BytesView input);

// Java's reader takes LZ4 frames with independent blocks and without a dictionary only; others would end every Java consumer there.
bool lz4_readable_by_all(BytesView frame);

// The library's usual level, as Kafka's defaults are: gzip -1, lz4 9, zstd 3.
inline constexpr int default_level = INT32_MIN;

class Compressor {
 public:
  virtual ~Compressor() = default;
  // Appends what comes out to `out`, perhaps later; finish() appends the rest.
  virtual void write(BytesView bytes, Bytes& out) = 0;
  virtual void finish(Bytes& out) = 0;
  // Returns the bytes that finish() will compress in one call, if they can be more than a block of 64 KiB.
  virtual size_t held_bytes() const { return 0; }
};

// `codec` is not none.
std::unique_ptr<Compressor> make_compressor(Compression codec, int level = default_level);

// In one go, for small things (telemetry, tests). `limit` bounds what may come out; more is MESSAGE_TOO_LARGE.
Bytes compress(Compression codec, BytesView bytes, int level = default_level);
Result<Bytes> decompress(Compression codec, BytesView bytes, size_t limit);

}  // namespace castellan::record
