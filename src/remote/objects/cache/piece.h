// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A piece is the checked batches that end in one block of a remote segment. It lies in a cache file, and has a table of
// its batches, so that a lookup reads no file. A piece does not change, apart from the time of its last check.

#pragma once

#include "common/base/time.h"
#include "remote/objects/cache/cache_files.h"
#include "remote/objects/format/stored_segment.h"

namespace castellan::objects {

struct Piece {
  // Offsets are relative to from_offset, and positions to the piece.
  struct Batch {
    uint32_t base_offset = 0;
    uint32_t end_offset = 0;
    uint32_t position = 0;
    uint32_t size = 0;
    int64_t max_timestamp = -1;
  };

  // It has all batches of the offsets from from_offset up to next.offset.
  int64_t from_offset = 0;
  Cursor next;
  CacheFiles::Place place;
  std::vector<Batch> batches;  // There is at least one.
  int64_t max_timestamp = INT64_MIN;
  uint32_t checksum = 0;
  mutable MonotonicTime verified_until{INT64_MIN};  // under the mutex of ReadContext

  uint32_t size() const { return batches.back().position + batches.back().size; }
  // Returns whether the cache file still has its bytes. It reads them at most every two seconds.
  Result<bool> is_intact(MonotonicTime now) const;
  // The batch that holds that offset or follows it, and all later ones.
  std::span<const Batch> batches_from(int64_t offset) const;
};

// How far a segment has been scanned. A worker owns it during a step.
struct Scan {
  Cursor cursor;
  Bytes carry;  // These bytes follow the cursor, and are no whole batch yet.
  uint64_t suspect_end = 0;
  std::string suspicion;
};

struct ScanResult {
  Scan scan;
  std::shared_ptr<const Piece> piece;  // It is null if no good batch ends in the block.
  Result<void> outcome;                // CORRUPT_MESSAGE: the batch at the new cursor is damaged.
};

// It decodes the next block, checks the batches, and writes them to a cache file.
ScanResult scan_block(Scan scan, ByteRange block, BytesView stored_bytes, const StoredSegment& stored,
                      const catalog::RemoteSegment& segment, CacheFiles& files);

}  // namespace castellan::objects
