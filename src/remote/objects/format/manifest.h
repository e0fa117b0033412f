// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The .rsm-manifest object of a segment (doc/internals/formats/remote-objects.md). Pure.

#pragma once

#include <array>

#include "remote/catalog/remote_segment.h"
#include "remote/objects/format/chunk_index.h"

namespace castellan::objects {

inline constexpr size_t max_manifest_bytes = 8 << 20;

// In the order in which the .indexes object has them.
enum IndexKind : uint8_t { offset_index, time_index, snapshot_index, epoch_index, transaction_index, index_kinds };

struct Manifest {
  struct Encryption {
    std::string key_pair;
    Bytes wrapped_key;
    Bytes aad;

    friend bool operator==(const Encryption&, const Encryption&) = default;
  };
  // They are CRC-32Cs of the bytes before compression and encryption. Aiven's plug-in neither writes nor reads them.
  struct Checksums {
    uint32_t block_bytes = 0;
    std::vector<uint32_t> blocks;
    std::array<uint32_t, index_kinds> indexes{};

    friend bool operator==(const Checksums&, const Checksums&) = default;
  };

  ChunkIndex chunks;
  std::array<uint32_t, index_kinds> index_sizes{};  // as they are stored
  bool is_compressed = false;
  std::optional<Encryption> encryption;
  std::optional<Checksums> checksums;
  std::optional<catalog::RemoteSegment> segment;  // as its upload began; the field is optional for the plug-in
  Uuid lineage;                                   // that of the owner object at the upload, or zero

  bool is_transformed() const { return is_compressed || encryption.has_value(); }
  // For index_kinds it is the end of the last index.
  uint64_t index_position(IndexKind kind) const;
  // The size of a block that consists of whole chunks, if chunks cannot be read in part.
  uint32_t block_bytes_near(uint32_t wanted) const;

  friend bool operator==(const Manifest&, const Manifest&) = default;
};

Bytes encode_manifest(const Manifest& manifest);
// The result is consistent in itself. KAFKA_STORAGE_ERROR for an unknown version, and else CORRUPT_MESSAGE.
Result<Manifest> decode_manifest(BytesView bytes);

}  // namespace castellan::objects
