// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Writes gzip members bit by bit, also invalid ones. The output of each is a run of 'a', so the checksum is known.
#pragma once

#include <zlib.h>

#include <map>

#include "common/base/bytes.h"

namespace castellan::record {

// Returns a gzip member as a Java client writes it.
inline Bytes compress_with_zlib(BytesView plain, int level = Z_DEFAULT_COMPRESSION) {
  Bytes out(plain.size() + 1000);
  z_stream stream{.next_in = const_cast<Bytef*>(plain.data()),
                  .avail_in = static_cast<uInt>(plain.size()),
                  .next_out = out.data(),
                  .avail_out = static_cast<uInt>(out.size())};
  deflateInit2(&stream, level, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY);
  deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

// Lengths of codewords by symbol.
using TestCode = std::map<unsigned, unsigned>;

struct TestCodes {
  TestCode literals{{'a', 1}, {256, 2}, {257, 3}, {285, 3}};
  TestCode distances{{0, 1}, {1, 1}};
  unsigned literal_count = 286;
  unsigned distance_count = 30;
  bool incomplete_code_length_code = false;
  bool repeats_at_start = false;
  bool repeats_past_end = false;
};

class TestGzipMember {
 public:
  TestGzipMember& bits(unsigned value, unsigned count) {
    for (unsigned i = 0; i < count; ++i, ++position_) {
      if (position_ % 8 == 0) bytes_.push_back(0);
      bytes_.back() |= static_cast<uint8_t>((value >> i) % 2 << position_ % 8);
    }
    return *this;
  }

  TestGzipMember& stored(bool is_final, unsigned size, unsigned wrong_bits = 0) {
    bits(is_final ? 1 : 0, 3);
    bits(0, (8 - position_ % 8) % 8).bits(size, 16).bits(~size ^ wrong_bits, 16);
    for (unsigned i = 0; i < size; ++i) bits('a', 8);
    size_ += size;
    return *this;
  }

  TestGzipMember& fixed(bool is_final) {
    codes_ = {.literals = {}, .distances = {}};
    for (unsigned i = 0; i < 288; ++i) codes_.literals[i] = i >= 144 && i < 256 ? 9 : 8;
    for (unsigned i = 256; i < 280; ++i) codes_.literals[i] = 7;
    for (unsigned i = 0; i < 32; ++i) codes_.distances[i] = 5;
    return bits(is_final ? 1 : 0, 1).bits(1, 2);
  }

  TestGzipMember& dynamic(bool is_final, const TestCodes& codes = {}) {
    codes_ = codes;
    bits(is_final ? 1 : 0, 1).bits(2, 2).bits(codes.literal_count - 257, 5).bits(codes.distance_count - 1, 5);
    TestCode code{{0, 1}, {1, 3}, {2, 3}, {3, 3}, {16, 4}, {18, codes.incomplete_code_length_code ? 5 : 4}};
    bits(15, 4);
    for (const unsigned i : {16U, 17U, 18U, 0U, 8U, 7U, 9U, 6U, 10U, 5U, 11U, 4U, 12U, 3U, 13U, 2U, 14U, 1U, 15U})
      bits(length_in(code, i), 3);
    if (codes.repeats_at_start) codeword(code, 16).bits(0, 2);
    for (unsigned i = codes.repeats_at_start ? 3 : 0; i < codes.literal_count; ++i)
      codeword(code, length_in(codes.literals, i));
    for (unsigned i = 0; i < codes.distance_count - (codes.repeats_past_end ? 1 : 0); ++i)
      codeword(code, length_in(codes.distances, i));
    return codes.repeats_past_end ? codeword(code, 18).bits(0, 7) : *this;
  }

  TestGzipMember& literals(unsigned count) {
    for (unsigned i = 0; i < count; ++i) codeword(codes_.literals, 'a');
    size_ += count;
    return *this;
  }
  // 257 copies 3 bytes. The lenient libraries copy 258 for every symbol from 285 on.
  TestGzipMember& length(unsigned symbol) {
    size_ += symbol == 257 ? 3 : 258;
    return codeword(codes_.literals, symbol);
  }
  TestGzipMember& distance(unsigned symbol) { return codeword(codes_.distances, symbol); }
  TestGzipMember& end_block() { return codeword(codes_.literals, 256); }

  size_t position() const { return 80 + position_; }  // in bits

  Bytes finish() {
    const Bytes output(size_, 'a');
    bits(0, (8 - position_ % 8) % 8).bits(static_cast<unsigned>(::crc32(0, output.data(), size_)), 32).bits(size_, 32);
    return bytes_;
  }

 private:
  static unsigned length_in(const TestCode& code, unsigned symbol) {
    return code.contains(symbol) ? code.at(symbol) : 0;
  }

  TestGzipMember& codeword(const TestCode& code, unsigned symbol) {
    const unsigned size = length_in(code, symbol);
    unsigned value = 0;
    for (const auto& [other, other_size] : code) {
      if (std::pair(other_size, other) < std::pair(size, symbol)) value += 1U << (size - other_size);
    }
    for (unsigned i = size; i > 0; --i) bits(value >> (i - 1), 1);
    return *this;
  }

  Bytes bytes_{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0};
  unsigned position_ = 0;
  unsigned size_ = 0;
  TestCodes codes_;
};

}  // namespace castellan::record
