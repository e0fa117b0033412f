// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/strict.h"

#include <zstd.h>

#include "protocol/record/codecs.h"

namespace castellan::record {
namespace {

Result<void> check_snappy_framing(BytesView input) {
  constexpr size_t header_size = 16;
  const auto has_header = [&input] { return as_text(input).starts_with(std::string_view("\x82SNAPPY\0", 8)); };
  if (!has_header() || input.size() < header_size) return {};
  input = input.subspan(header_size);  // Java's reader checks only the headers of streams that follow the first
  while (input.size() >= 4) {
    size_t size = 4 + size_t{load_big_endian<uint32_t>(input.data())};
    if (has_header()) {
      if (input.size() < header_size) return broken_stream("snappy", "it ends inside a header");
      if (const auto version = load_big_endian<int32_t>(&input[8]); version < 1)
        return broken_stream("snappy", fmt::format("a second header has version {}, and Java clients need 1", version));
      size = header_size;
    }
    input = input.subspan(std::min(size, input.size()));
  }
  return {};
}

// Java's reader takes a block without data for the end of the stream.
Result<void> check_lz4_framing(BytesView input) {
  constexpr uint8_t has_content_size = 0x08, has_block_checksums = 0x10;
  constexpr uint32_t uncompressed = 1U << 31, empty_compressed = 1;
  if (input.size() <= 4) return {};
  const uint8_t flags = input[4];
  bool has_ended = false;
  for (size_t at = flags & has_content_size ? 15 : 7; at + 4 <= input.size();) {
    const uint32_t block = load_little_endian32(&input[at]);
    if (block == 0) break;
    if (block == empty_compressed || (has_ended && block != uncompressed))
      return broken_stream("lz4", "it has an empty block, which Java clients cannot read");
    has_ended = block == uncompressed;
    at += size_t{block & ~uncompressed} + (flags & has_block_checksums ? 8 : 4);
  }
  return {};
}

// libzstd skips its limit on the window if the output has room for the whole frame. Java's reader has less room.
Result<void> check_zstd_framing(BytesView input) {
  constexpr uint8_t single_segment = 0x20, window_of_128_mib = (27 - 10) << 3;
  while (input.size() > 5) {
    if (load_little_endian32(input.data()) == ZSTD_MAGICNUMBER && !(input[4] & single_segment) &&
        input[5] > window_of_128_mib)
      return broken_stream("zstd", "a frame has a window above 128 MiB, which Java clients cannot read");
    const size_t size = ZSTD_findFrameCompressedSize(input.data(), input.size());
    if (ZSTD_isError(size)) break;
    input = input.subspan(size);
  }
  return {};
}

}  // namespace

Result<void> check_framing(Compression codec, BytesView input) {
  if (codec == Compression::snappy) return check_snappy_framing(input);
  if (codec == Compression::lz4) return check_lz4_framing(input);
  if (codec == Compression::zstd) return check_zstd_framing(input);
  return {};
}

std::unique_ptr<Decompressor> make_strict_decompressor(Compression codec, BytesView input, SmallBlocks small_blocks) {
  return codec == Compression::gzip ? make_strict_gzip_decompressor(input, small_blocks == SmallBlocks::limited)
                                    : make_decompressor(codec, input);
}

}  // namespace castellan::record
