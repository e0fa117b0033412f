// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a partition's manifest says, and its bytes (doc/internals/formats/manifest.md). Values only; any thread.

#pragma once

#include <map>
#include <optional>
#include <set>

#include "log/leader_epochs.h"

namespace castellan::log {

struct SealedSegment {
  // The segment is known to lack its end, but not how many bytes.
  static constexpr uint64_t unknown_size = UINT64_MAX;

  int64_t base_offset = 0;
  int64_t end_offset = 0;  // the base offset of the next segment
  uint64_t size = 0;
  // Of all batch headers (log/segment.h). It is absent until this broker has written or read the whole segment.
  std::optional<uint32_t> digest;
  int64_t largest_timestamp = -1;  // valid with a digest
  uint32_t transaction_index_checksum = 0;

  friend bool operator==(const SealedSegment&, const SealedSegment&) = default;
};

struct ManifestContent {
  // All offsets below lie in sealed segments that were synced.
  int64_t synced_end = 0;
  std::map<int64_t, SealedSegment> segments;  // by base offset
  std::vector<EpochEntry> epochs;             // that start below synced_end
  std::set<int64_t> damaged;                  // base offsets of the segments that each open reads whole

  friend bool operator==(const ManifestContent&, const ManifestContent&) = default;
};

Bytes encode_manifest(const ManifestContent& content);
// No bytes are a manifest without segments. CORRUPT_MESSAGE for bytes that encode_manifest has not written.
Result<ManifestContent> decode_manifest(BytesView bytes);

}  // namespace castellan::log
