// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Single zstd frames that state their content size. Pure. One thread uses an object at a time.

#pragma once

#include <memory>

#include "common/base/bytes.h"
#include "common/base/result.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace castellan::objects {

class FrameCodec {
 public:
  // It appends the frame to `out`.
  void compress(BytesView content, Bytes& out);
  // The content must fill `out` exactly. Errors are CORRUPT_MESSAGE.
  Result<void> decompress(BytesView frame, std::span<uint8_t> out);
  // The same for content of unknown size.
  Result<Bytes> decompress_up_to(BytesView frame, size_t limit);

  // No writer makes a larger frame from that many bytes.
  static uint64_t frame_bound(uint64_t content_size);

 private:
  // They are made at their first use, and spare small chunks an allocation each.
  std::shared_ptr<ZSTD_CCtx_s> compressor_;
  std::shared_ptr<ZSTD_DCtx_s> decompressor_;
};

}  // namespace castellan::objects
