// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The codecs behind compression.h, a file each: streams over a library, in the framing that Kafka's clients use.

#pragma once

#include "protocol/record/compression.h"

namespace castellan::record {

inline std::unexpected<Error> broken_stream(std::string_view codec, std::string_view why) {
  return fail(ErrorCode::CORRUPT_MESSAGE, "the records are no {} stream: {}", codec, why);
}

inline uint32_t load_little_endian32(const uint8_t* bytes) { return __builtin_bswap32(load_big_endian<uint32_t>(bytes)); }

// The size of the header of the gzip member that `input` starts with. It accepts the headers that zlib accepts.
Result<size_t> gzip_header_size(BytesView input);
// The size in the trailer of the last member, which is usually the only one. 0 if `input` is not gzip.
size_t gzip_claimed_size(BytesView input);

std::unique_ptr<Decompressor> make_gzip_decompressor(BytesView input);
std::unique_ptr<Decompressor> make_strict_gzip_decompressor(BytesView input, bool limits_blocks);
std::unique_ptr<Compressor> make_gzip_compressor(int level);
std::unique_ptr<Decompressor> make_snappy_decompressor(BytesView input);
std::unique_ptr<Compressor> make_snappy_compressor();
std::unique_ptr<Decompressor> make_lz4_decompressor(BytesView input);
std::unique_ptr<Compressor> make_lz4_compressor(int level);
std::unique_ptr<Decompressor> make_zstd_decompressor(BytesView input);
std::unique_ptr<Compressor> make_zstd_compressor(int level);

}  // namespace castellan::record
