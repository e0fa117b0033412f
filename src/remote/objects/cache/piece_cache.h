// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The pieces of all segments, by offset. It evicts whole cache files, the oldest first.
//
// A piece that a lookup has waited for is protected for a short time, which its reader renews until it has read all
// of it. Downloads wait for room instead. So readers make progress however small the cache is, and a consumer of more
// partitions than the cache holds reads them in turns.
//
// Owner: Reader, under its mutex.

#pragma once

#include <set>

#include "common/base/time.h"
#include "remote/objects/cache/piece.h"

namespace castellan::objects {

class PieceCache {
 public:
  using PiecePtr = std::shared_ptr<const Piece>;

  // `release` gets each file that has left the cache, because to close a large file takes time.
  PieceCache(uint64_t capacity, std::function<void(std::shared_ptr<const CacheFile>)> release,
             uint64_t memory_bytes = max_cache_memory_bytes)
      : configured_capacity_(capacity), memory_bytes_(memory_bytes), release_(std::move(release)) {}

  // It is smaller while the disk takes no pieces.
  uint64_t capacity() const;
  bool empty() const { return files_.empty(); }

  // These return null if there is no such piece.
  PiecePtr holding(const Uuid& segment, int64_t offset) const;
  PiecePtr last_before(const Uuid& segment, int64_t offset) const;

  void insert(const Uuid& segment, PiecePtr piece);
  // These refer to the piece that holds `offset`. unprotect() returns whether it was protected.
  void protect(const Uuid& segment, int64_t offset, MonotonicTime until);
  // Renewals end 30 s after the last protect() in the piece's file, so that a slow reader cannot hold the cache.
  void renew(const Uuid& segment, int64_t offset, MonotonicTime until);
  bool unprotect(const Uuid& segment, int64_t offset);

  // It evicts until `bytes` more fit, or until only protected files are left. It returns whether they fit.
  bool make_room(uint64_t bytes, MonotonicTime now);
  void forget(const Uuid& segment);

 private:
  using Key = std::pair<Uuid, int64_t>;  // the segment, and the end offset of the piece
  using Pieces = std::map<Key, PiecePtr>;
  struct FileUse {
    std::shared_ptr<const CacheFile> file;
    uint64_t charge = 0;
    std::set<Key> pieces;
    std::map<Key, MonotonicTime> protected_until;
    MonotonicTime renewable_until;
  };

  Pieces::const_iterator find(const Uuid& segment, int64_t offset) const;
  void erase(Pieces::const_iterator piece);

  const uint64_t configured_capacity_;
  const uint64_t memory_bytes_;
  const std::function<void(std::shared_ptr<const CacheFile>)> release_;
  // Invariant: no piece contains another one. So the order of their ends is that of their beginnings too.
  Pieces pieces_;
  std::map<uint64_t, FileUse> files_;  // by number; each has a piece
  uint64_t charged_ = 0;
  bool is_in_memory_ = false;  // The last piece is.
};

}  // namespace castellan::objects
