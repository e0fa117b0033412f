// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/libdeflate_block.h"

#include <libdeflate.h>

namespace castellan::record {
namespace {

// What precedes the copy of a block. The last byte may be partly used.
class StreamPrefix {
 public:
  explicit StreamPrefix(Bytes& bytes) : bytes_(bytes) { bytes_.clear(); }

  void add_stored_block(BytesView data) {
    put(0, 8);
    put(data.size(), 16);
    put(~data.size(), 16);
    bytes_.append_range(data);
  }

  // A dynamic block that leaves `used_bits` of its last byte used. Each optional code length code adds 3 bits.
  void add_empty_block(size_t used_bits) {
    constexpr size_t other_bits = 69, many_zeros_at = 2, length_4_at = 11;
    size_t code_lengths = length_4_at + 1;
    while ((other_bits + 3 * code_lengths) % 8 != used_bits) ++code_lengths;
    put(0b100, 3);  // not final, dynamic
    put(15, 5);     // 272 literal codes
    put(15, 5);     // 16 distance codes
    put(code_lengths - 4, 4);
    for (size_t i = 0; i < code_lengths; ++i) put(i == many_zeros_at || i == length_4_at ? 1 : 0, 3);
    for (const size_t zeros : {138U, 118U}) put((zeros - 11) * 2 + 1, 8);  // no literals
    put(0, 32);                                                            // the other codewords have 4 bits
    put(0, 4);                                                             // the end of the block
  }

 private:
  void put(uint64_t value, size_t count) {
    for (size_t i = 0; i < count; ++i, used_ = (used_ + 1) % 8) {
      if (used_ == 0) bytes_.push_back(0);
      bytes_.back() |= static_cast<uint8_t>((value >> i) % 2 << used_);
    }
  }

  Bytes& bytes_;
  size_t used_ = 0;
};

// The end is rounded up to a byte.
std::optional<InflatedBlock> inflate_stream(BytesView stream, std::span<uint8_t> out) {
  thread_local const std::unique_ptr<libdeflate_decompressor, void (*)(libdeflate_decompressor*)> library(
      libdeflate_alloc_decompressor(), libdeflate_free_decompressor);
  size_t taken = 0, size = 0;
  if (!library || libdeflate_deflate_decompress_ex(library.get(), stream.data(), stream.size(), out.data(), out.size(),
                                                   &taken, &size) != LIBDEFLATE_SUCCESS)
    return std::nullopt;
  return InflatedBlock{size, taken * 8};
}

// A block ends with its end codeword. If that fits at only one bit of the last byte, the block ends at that bit.
std::optional<size_t> exact_end(BytesView input, size_t rounded_end, const DeflateBlock& block) {
  std::optional<size_t> found;
  for (size_t end = rounded_end - 7; end <= rounded_end; ++end) {
    unsigned codeword = 0;
    for (size_t bit = end - block.end_length; bit < end; ++bit)
      codeword = codeword * 2 + ((input[bit / 8] >> bit % 8) & 1U);
    if (codeword != block.end_codeword) continue;
    if (found) return std::nullopt;
    found = end;
  }
  return found;
}

}  // namespace

bool suits_libdeflate(const DeflateBlock& block) {
  // A codeword of only ones also fits one bit earlier or later, if a one is beside it.
  return block.end_length > 0 && (block.is_final || block.end_codeword + 1 != 1U << block.end_length);
}

std::optional<InflatedBlock> inflate_with_libdeflate(BytesView input, size_t first_bit, const DeflateBlock& block,
                                                     std::span<uint8_t> out, size_t history) {
  constexpr size_t max_copied_bytes = 128 << 10;  // zlib's blocks are smaller
  const size_t used_bits = first_bit % 8;
  BytesView stream = input.subspan(first_bit / 8);
  size_t prefix_size = 0;
  if (!block.is_final || history > 0 || used_bits > 0) {
    thread_local Bytes copy;
    StreamPrefix prefix(copy);
    prefix.add_stored_block(out.first(history));
    if (used_bits > 0) prefix.add_empty_block(used_bits);
    else copy.push_back(0);
    prefix_size = copy.size() - 1;
    copy.back() |= static_cast<uint8_t>((stream[0] >> used_bits | 1U) << used_bits);  // with the final flag
    stream = stream.subspan(1, std::min(stream.size() - 1, max_copied_bytes));
    copy.append_range(stream);
    stream = copy;
  }
  const auto inflated = inflate_stream(stream, out);
  if (!inflated) return std::nullopt;
  const size_t rounded_end = first_bit - used_bits + inflated->end_bit - prefix_size * 8;
  const auto end = block.is_final ? rounded_end : exact_end(input, rounded_end, block);
  if (!end) return std::nullopt;
  return InflatedBlock{inflated->size - history, *end};
}

}  // namespace castellan::record
