// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/format/chunk_index.h"

#include <bit>

#include "remote/objects/format/compression.h"

namespace castellan::objects {
namespace {

void append_number(Bytes& to, uint64_t value, size_t width) {
  while (width-- > 0) to.push_back(static_cast<uint8_t>(value >> 8 * width));
}

Result<uint64_t> take_number(BytesView& from, size_t width) {
  if (from.size() < width) return fail(ErrorCode::CORRUPT_MESSAGE, "the list of chunks is cut off");
  uint64_t value = 0;
  for (const uint8_t byte : from.first(width)) value = value << 8 | byte;
  from = from.subspan(width);
  return value;
}

}  // namespace

Bytes encode_chunk_sizes(std::span<const uint64_t> stored_ends) {
  std::vector<uint64_t> sizes;
  for (uint64_t begin = 0; const uint64_t end : stored_ends) sizes.push_back(end - std::exchange(begin, end));
  Bytes list;
  append_number(list, sizes.size(), 4);
  if (sizes.size() > 1) {
    const std::span<const uint64_t> all_but_last(sizes.data(), sizes.size() - 1);
    const auto [base, largest] = std::ranges::minmax(all_but_last);
    const size_t width = (std::bit_width((largest - base) | 1) + 7) / 8;
    append_number(list, base, 4);
    append_number(list, width, 1);
    for (const uint64_t size : all_but_last) append_number(list, size - base, width);
  }
  if (!sizes.empty()) append_number(list, sizes.back(), 4);
  Bytes frame;
  FrameCodec().compress(list, frame);
  return frame;
}

Result<std::vector<uint64_t>> decode_chunk_sizes(BytesView frame, const ChunkIndex& index) {
  const uint64_t count = index.count();
  if (count > max_listed_chunks) return fail(ErrorCode::CORRUPT_MESSAGE, "{} compressed chunks are too many", count);
  TRY(const Bytes content, FrameCodec().decompress_up_to(frame, 9 + 4 * count));
  BytesView list = content;
  TRY(const uint64_t listed, take_number(list, 4));
  if (listed != count) return fail(ErrorCode::CORRUPT_MESSAGE, "it lists {} chunks instead of {}", listed, count);
  TRY(const uint64_t base, take_number(list, count > 1 ? 4 : 0));
  TRY(const uint64_t width, take_number(list, count > 1 ? 1 : 0));
  if (width > 4) return fail(ErrorCode::CORRUPT_MESSAGE, "the size of a chunk cannot have {} bytes", width);
  std::vector<uint64_t> ends;
  ends.reserve(count);
  for (uint64_t chunk = 0, end = 0; chunk < count; ++chunk) {
    const bool is_last = chunk + 1 == count;
    TRY(uint64_t size, take_number(list, is_last ? 4 : width));
    if (!is_last) size += base;
    if (size <= index.overhead || size > FrameCodec::frame_bound(index.original_size(chunk)) + index.overhead)
      return fail(ErrorCode::CORRUPT_MESSAGE, "chunk {} cannot have {} stored bytes", chunk, size);
    ends.push_back(end += size);
  }
  return ends;
}

}  // namespace castellan::objects
