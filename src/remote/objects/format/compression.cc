// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/format/compression.h"

#include <zstd.h>

#include "common/base/check.h"

namespace castellan::objects {

void FrameCodec::compress(BytesView content, Bytes& out) {
  if (!compressor_) compressor_.reset(ZSTD_createCCtx(), ZSTD_freeCCtx);
  CHECK(compressor_, "zstd is out of memory");
  const size_t begin = out.size();
  out.resize(begin + ZSTD_compressBound(content.size()));
  const size_t size = ZSTD_compressCCtx(compressor_.get(), out.data() + begin, out.size() - begin, content.data(),
                                        content.size(), ZSTD_CLEVEL_DEFAULT);
  CHECK(!ZSTD_isError(size), "zstd: {}", ZSTD_getErrorName(size));
  out.resize(begin + size);
}

Result<void> FrameCodec::decompress(BytesView frame, std::span<uint8_t> out) {
  if (!decompressor_) decompressor_.reset(ZSTD_createDCtx(), ZSTD_freeDCtx);
  CHECK(decompressor_, "zstd is out of memory");
  const size_t size = ZSTD_decompressDCtx(decompressor_.get(), out.data(), out.size(), frame.data(), frame.size());
  if (ZSTD_isError(size)) return fail(ErrorCode::CORRUPT_MESSAGE, "zstd: {}", ZSTD_getErrorName(size));
  if (size != out.size()) return fail(ErrorCode::CORRUPT_MESSAGE, "zstd: {} bytes instead of {}", size, out.size());
  return {};
}

Result<Bytes> FrameCodec::decompress_up_to(BytesView frame, size_t limit) {
  // The values for an error and for an unknown size are larger than any limit.
  const uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (size > limit) return fail(ErrorCode::CORRUPT_MESSAGE, "zstd: the frame states no size of up to {} bytes", limit);
  Bytes content(size);
  TRY_VOID(decompress(frame, content));
  return content;
}

uint64_t FrameCodec::frame_bound(uint64_t content_size) { return content_size + content_size / 128 + 128; }

}  // namespace castellan::objects
