// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where the chunks of a segment lie in its .log object. Pure.

#pragma once

#include <algorithm>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace castellan::objects {

// A compressed segment has at most this many chunks, because its manifest lists them.
inline constexpr uint32_t max_listed_chunks = 1 << 22;

struct ChunkIndex {
  uint32_t chunk_size = 1;
  uint32_t file_size = 0;
  uint32_t overhead = 0;              // Without compression each stored chunk is larger by this.
  std::vector<uint64_t> stored_ends;  // With compression each stored chunk ends here.

  uint64_t count() const { return (uint64_t{file_size} + chunk_size - 1) / chunk_size; }
  // `position` is where a chunk begins, or the end of the file. Any position will do for chunks that are stored as they
  // are.
  uint64_t stored_position(uint64_t position) const {
    const uint64_t chunks = (position + chunk_size - 1) / chunk_size;
    return stored_ends.empty() || chunks == 0 ? position + chunks * overhead : stored_ends[chunks - 1];
  }
  uint64_t stored_size() const { return stored_position(file_size); }
  uint64_t original_size(uint64_t chunk) const {
    return std::min<uint64_t>(chunk_size, file_size - chunk * chunk_size);
  }

  friend bool operator==(const ChunkIndex&, const ChunkIndex&) = default;
};

// The field transformedChunks of a manifest, before base64.
Bytes encode_chunk_sizes(std::span<const uint64_t> stored_ends);
// It returns stored_ends for the chunks of `index`. Errors are CORRUPT_MESSAGE.
Result<std::vector<uint64_t>> decode_chunk_sizes(BytesView frame, const ChunkIndex& index);

}  // namespace castellan::objects
