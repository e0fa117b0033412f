// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The processor starts a crc32 instruction every cycle and has its result three cycles later. So a long input is summed as three
// stretches side by side. A sum is linear: that of the first stretch is moved over the bytes of the second by multiplying with a
// matrix over GF(2), here four look-ups, and joined with that of the second by an exclusive or.

#include "common/base/crc32c.h"

#include <array>

#include <nmmintrin.h>

namespace castellan {
namespace {

constexpr size_t stretch_bytes = 1024;
constexpr uint32_t polynomial = 0x82f63b78;  // reflected

constexpr uint32_t after_one_zero_bit(uint32_t crc) { return crc >> 1 ^ (crc & 1 ? polynomial : 0); }

// What becomes of a sum when `stretch_bytes` zeros follow, for each value of each of its bytes.
using Shift = std::array<std::array<uint32_t, 256>, 4>;
constexpr Shift make_shift() {
  std::array<uint32_t, 32> column{};  // of the matrix: what becomes of each bit
  for (size_t bit = 0; bit < 32; ++bit) column[bit] = after_one_zero_bit(uint32_t{1} << bit);
  const auto times = [&column](uint32_t crc) {
    uint32_t product = 0;
    for (size_t bit = 0; bit < 32; ++bit) {
      if (crc >> bit & 1) product ^= column[bit];
    }
    return product;
  };
  for (size_t bits = 1; bits < stretch_bytes * 8; bits *= 2) {
    std::array<uint32_t, 32> squared{};
    for (size_t bit = 0; bit < 32; ++bit) squared[bit] = times(column[bit]);
    column = squared;
  }
  Shift shift{};
  for (size_t byte = 0; byte < 4; ++byte) {
    for (uint32_t value = 0; value < 256; ++value) shift[byte][value] = times(value << (8 * byte));
  }
  return shift;
}
constexpr Shift shift = make_shift();

uint64_t shifted(uint64_t crc) {
  return shift[0][crc & 0xff] ^ shift[1][crc >> 8 & 0xff] ^ shift[2][crc >> 16 & 0xff] ^ shift[3][crc >> 24 & 0xff];
}

uint64_t word_at(const uint8_t* at) {
  uint64_t word;
  std::memcpy(&word, at, sizeof word);
  return word;
}

}  // namespace

uint32_t crc32c(BytesView bytes, uint32_t previous) {
  uint64_t crc = ~previous;
  const uint8_t* at = bytes.data();
  size_t left = bytes.size();
  for (; left >= 3 * stretch_bytes; at += 3 * stretch_bytes, left -= 3 * stretch_bytes) {
    uint64_t second = 0, third = 0;
    for (const uint8_t *word = at, *end = at + stretch_bytes; word < end; word += 8) {
      crc = _mm_crc32_u64(crc, word_at(word));
      second = _mm_crc32_u64(second, word_at(word + stretch_bytes));
      third = _mm_crc32_u64(third, word_at(word + 2 * stretch_bytes));
    }
    crc = shifted(shifted(crc) ^ second) ^ third;
  }
  for (; left >= 8; at += 8, left -= 8) crc = _mm_crc32_u64(crc, word_at(at));
  uint32_t tail = static_cast<uint32_t>(crc);
  for (; left; ++at, --left) tail = _mm_crc32_u8(tail, *at);
  return ~tail;
}

}  // namespace castellan
