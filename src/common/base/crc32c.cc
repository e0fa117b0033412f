// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/crc32c.h"

#include <isa-l/crc.h>

#include <algorithm>

#ifdef __x86_64__
#include <nmmintrin.h>
#endif

namespace castellan {
namespace {

#ifdef __x86_64__
// Below this size the set-up of ISA-L's folding costs more than it gains.
constexpr size_t short_input_bytes = 256;

__attribute__((target("sse4.2"))) uint32_t crc_of_short_input(BytesView bytes, uint32_t state) {
  uint64_t wide = state;
  for (; bytes.size() >= sizeof wide; bytes = bytes.subspan(sizeof wide)) {
    uint64_t word = 0;
    std::memcpy(&word, bytes.data(), sizeof word);
    wide = _mm_crc32_u64(wide, word);
  }
  state = static_cast<uint32_t>(wide);
  for (const uint8_t byte : bytes) state = _mm_crc32_u8(state, byte);
  return state;
}
#endif

}  // namespace

uint32_t crc32c(BytesView bytes, uint32_t previous) {
  uint32_t state = ~previous;
#ifdef __x86_64__
  if (bytes.size() < short_input_bytes && __builtin_cpu_supports("sse4.2")) return ~crc_of_short_input(bytes, state);
#endif
  constexpr size_t max_piece = 1 << 30;  // the length is an int
  while (!bytes.empty()) {
    const size_t piece = std::min(bytes.size(), max_piece);
    state = ::crc32_iscsi(const_cast<uint8_t*>(bytes.data()), static_cast<int>(piece), state);
    bytes = bytes.subspan(piece);
  }
  return ~state;
}

}  // namespace castellan
