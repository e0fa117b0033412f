// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/compression.h"

#include "common/base/check.h"
#include "protocol/record/codecs.h"

namespace castellan::record {

std::unique_ptr<Decompressor> make_decompressor(Compression codec, BytesView input) {
  switch (codec) {
    case Compression::gzip: return make_gzip_decompressor(input);
    case Compression::snappy: return make_snappy_decompressor(input);
    case Compression::lz4: return make_lz4_decompressor(input);
    case Compression::zstd: return make_zstd_decompressor(input);
    case Compression::none: break;
  }
  CHECK(false, "codec {} does not compress", static_cast<int>(codec));
  __builtin_unreachable();
}

std::unique_ptr<Compressor> make_compressor(Compression codec, int level) {
  switch (codec) {
    case Compression::gzip: return make_gzip_compressor(level);
    case Compression::snappy: return make_snappy_compressor();
    case Compression::lz4: return make_lz4_compressor(level);
    case Compression::zstd: return make_zstd_compressor(level);
    case Compression::none: break;
  }
  CHECK(false, "codec {} does not compress", static_cast<int>(codec));
  __builtin_unreachable();
}

Bytes compress(Compression codec, BytesView bytes, int level) {
  if (codec == Compression::none) return to_bytes(bytes);
  Bytes out;
  const auto compressor = make_compressor(codec, level);
  compressor->write(bytes, out);
  compressor->finish(out);
  return out;
}

Result<Bytes> decompress(Compression codec, BytesView bytes, size_t limit) {
  if (codec == Compression::none) return to_bytes(bytes);
  const auto decompressor = make_decompressor(codec, bytes);
  Bytes out;
  for (;;) {
    const size_t had = out.size();
    out.resize(had + std::min<size_t>(limit + 1 - had, 16 << 10));
    TRY(const size_t count, decompressor->read(std::span(out).subspan(had)));
    out.resize(had + count);
    if (count == 0) return out;
    if (out.size() > limit) return fail(ErrorCode::MESSAGE_TOO_LARGE, "decompressed, the bytes are more than {}", limit);
  }
}

}  // namespace castellan::record
