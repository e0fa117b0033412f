// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/record/deflate_block.h"

#include <array>

namespace castellan::record {
namespace {

constexpr size_t end_of_block = 256;

// Least significant bit first. It reads zeros beyond the end.
class DeflateBits {
 public:
  DeflateBits(BytesView input, size_t position) : input_(input), position_(position) {}

  // At most 8 bits.
  unsigned peek(unsigned count) const {
    const size_t at = position_ / 8;
    return ((byte(at) | byte(at + 1) << 8) >> position_ % 8) & ((1U << count) - 1);
  }
  void skip(unsigned count) { position_ += count; }
  unsigned take(unsigned count) {
    const unsigned bits = peek(count);
    skip(count);
    return bits;
  }
  bool is_past_end() const { return position_ > input_.size() * 8; }

 private:
  unsigned byte(size_t at) const { return at < input_.size() ? input_[at] : 0; }

  BytesView input_;
  size_t position_;
};

// Every bit pattern starts with exactly one codeword. Length 0 means that the symbol has none.
bool is_complete_code(BytesView lengths) {
  constexpr unsigned all_patterns = 1U << 15;
  unsigned patterns = 0;
  for (const uint8_t length : lengths) patterns += (all_patterns >> length) % all_patterns;
  return patterns == all_patterns;
}

// The code in which a header writes the lengths of the other two codes.
class CodeLengthCode {
 public:
  // False if it is not complete.
  bool read(DeflateBits& bits, unsigned count) {
    constexpr std::array<uint8_t, 19> order{16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15};
    std::array<uint8_t, order.size()> lengths{};
    for (unsigned i = 0; i < count; ++i) lengths[order[i]] = static_cast<uint8_t>(bits.take(3));
    if (!is_complete_code(lengths)) return false;
    unsigned codeword = 0;
    for (uint8_t length = 1; length <= max_length; ++length, codeword *= 2) {
      for (size_t symbol = 0; symbol < lengths.size(); ++symbol) {
        if (lengths[symbol] == length) add(codeword++, {static_cast<uint8_t>(symbol), length});
      }
    }
    return true;
  }

  uint8_t decode(DeflateBits& bits) const {
    const Entry entry = table_[bits.peek(max_length)];
    bits.skip(entry.length);
    return entry.symbol;
  }

 private:
  struct Entry {
    uint8_t symbol;
    uint8_t length;
  };
  static constexpr unsigned max_length = 7;

  // A codeword is written with its most significant bit first.
  void add(unsigned codeword, Entry entry) {
    size_t reversed = 0;
    for (unsigned bit = 0; bit < entry.length; ++bit) reversed = reversed * 2 + (codeword >> bit) % 2;
    for (size_t i = reversed; i < table_.size(); i += size_t{1} << entry.length) table_[i] = entry;
  }

  std::array<Entry, 1U << max_length> table_{};
};

bool read_code_lengths(DeflateBits& bits, const CodeLengthCode& code, std::span<uint8_t> lengths) {
  constexpr uint8_t repeat_previous = 16, few_zeros = 17;
  for (size_t at = 0; at < lengths.size();) {
    const uint8_t symbol = code.decode(bits);
    if (symbol < repeat_previous) {
      lengths[at++] = symbol;
      continue;
    }
    const bool repeats = symbol == repeat_previous;
    const size_t count = symbol > few_zeros ? 11 + bits.take(7) : 3 + bits.take(repeats ? 2 : 3);
    if (count > lengths.size() - at || (repeats && at == 0)) return false;
    std::ranges::fill(lengths.subspan(at, count), repeats ? lengths[at - 1] : uint8_t{0});
    at += count;
  }
  return true;
}

void set_end_codeword(BytesView literal_lengths, DeflateBlock& block) {
  block.end_length = literal_lengths[end_of_block];
  // Shorter codewords come first, and those of one length are in the order of their symbols.
  for (size_t symbol = 0; symbol < literal_lengths.size(); ++symbol) {
    const unsigned length = literal_lengths[symbol];
    if (length > 0 && length < block.end_length + (symbol < end_of_block ? 1 : 0))
      block.end_codeword += 1U << (block.end_length - length);
  }
}

void classify_dynamic_block(DeflateBits& bits, DeflateBlock& block) {
  constexpr size_t max_literals = 286, max_distances = 30;
  const size_t literals = 257 + bits.take(5);  // with the end of the block and the match lengths
  const size_t distances = 1 + bits.take(5);
  const unsigned code_lengths = 4 + bits.take(4);
  if (literals > max_literals || distances > max_distances) return;
  CodeLengthCode code;
  std::array<uint8_t, max_literals + max_distances> room{};
  const auto lengths = std::span(room).first(literals + distances);
  block.is_regular = code.read(bits, code_lengths) && read_code_lengths(bits, code, lengths) && !bits.is_past_end() &&
                     lengths[end_of_block] != 0 && is_complete_code(lengths.first(literals)) &&
                     is_complete_code(lengths.last(distances));
  if (block.is_regular) set_end_codeword(lengths.first(literals), block);
}

}  // namespace

DeflateBlock classify_deflate_block(BytesView input, size_t first_bit) {
  constexpr unsigned stored = 0, dynamic = 2;
  DeflateBits bits(input, first_bit);
  DeflateBlock block{.is_final = bits.take(1) == 1};
  const unsigned type = bits.take(2);
  block.is_regular = type == stored && !bits.is_past_end();
  if (type == dynamic) classify_dynamic_block(bits, block);
  return block;
}

}  // namespace castellan::record
