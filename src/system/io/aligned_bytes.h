// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A buffer for a file that is open with OpenMode::direct. One thread.

#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

namespace castellan::io {

inline constexpr size_t direct_alignment = 4096;

class AlignedBytes {
 public:
  // Returns that many bytes, which are valid until the next call.
  std::span<uint8_t> resize(size_t size) {
    const size_t blocks = (size + direct_alignment - 1) / direct_alignment;
    if (blocks_.size() < blocks) blocks_.resize(blocks);
    return {reinterpret_cast<uint8_t*>(blocks_.data()), size};
  }

 private:
  struct alignas(direct_alignment) Block {
    std::array<uint8_t, direct_alignment> bytes;
  };

  std::vector<Block> blocks_;
};

}  // namespace castellan::io
