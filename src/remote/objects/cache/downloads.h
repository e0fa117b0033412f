// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Fills the piece cache. A stream downloads consecutive blocks of one segment in parallel, and has a worker scan them
// in order, because a batch may span blocks.
//
// A stream that a lookup waits for gets the next free room. Read-ahead takes what is left. Its window doubles whenever
// a consumer catches up with it, so a slow consumer occupies little of the cache.
//
// Owner: Reader, under its mutex. Errors are those of the reader's lookups.

#pragma once

#include "remote/objects/cache/metadata_cache.h"
#include "remote/objects/cache/piece_cache.h"

namespace castellan::objects {

class Downloads {
 public:
  Downloads(ReadContext& context, MetadataCache& metadata, const std::string& cache_directory);

  // The piece that holds that offset of the segment. If the cache lacks it or has damaged it, its download begins.
  Result<PieceCache::PiecePtr> piece(const catalog::SegmentPtr& segment, int64_t offset);
  // It begins no download, and returns null instead.
  PieceCache::PiecePtr cached(const Uuid& segment, int64_t offset) const;
  // A consumer will continue at that offset.
  void keep(const Uuid& segment, int64_t offset) { pieces_.renew(segment, offset, context_.now() + protection_time); }
  // A consumer has read from that piece. `next` may be null.
  void read_ahead(const catalog::SegmentPtr& segment, const Piece& piece, const catalog::SegmentPtr& next);

  // Soon the loop asks the store for the blocks that are wanted and have room.
  void wake();
  void drop_idle_streams();
  void forget(const Uuid& segment);

 private:
  static constexpr Duration protection_time = std::chrono::seconds(2);

  struct Stream {
    catalog::SegmentPtr segment;
    std::shared_ptr<const StoredSegment> stored;  // It is null until the manifest has arrived.
    Scan scan;
    bool is_scanning = false;
    uint64_t scanned_end = 0;                   // The blocks before this position have been scanned.
    uint64_t requested_end = 0;                 // Those before this one have been asked for, and have their room.
    uint64_t horizon = 0;                       // Read-ahead goes up to here.
    std::map<uint64_t, Result<Bytes>> arrived;  // by position
    int64_t wanted_offset = -1;                 // the highest one that a lookup has waited for
    uint64_t turn = 0;                          // The stream with the lowest one is served first.
    std::optional<uint64_t> doubted_position;   // The first download had a damaged batch here.
    std::optional<Failure> failure;
    MonotonicTime used_at;
    bool is_dormant = false;  // Its partition got a look, and no lookup has followed.

    bool is_awaited() const { return wanted_offset >= scan.cursor.offset; }
    uint64_t reserved_bytes() const { return requested_end - scanned_end; }
  };
  using StreamPtr = std::shared_ptr<Stream>;

  // --- downloads.cc: what lookups ask for
  Result<StreamPtr> stream_towards(const catalog::SegmentPtr& segment, int64_t offset);
  uint64_t room_ahead_of(const Piece& piece) const;
  // It returns the part of `bytes` that lies behind the end of the segment.
  uint64_t prefetch(const catalog::SegmentPtr& segment, Cursor from, uint64_t bytes);
  uint64_t& window(const Uuid& segment);
  StreamPtr add_stream(const catalog::SegmentPtr& segment, Cursor cursor);
  void drop_streams(const Uuid& segment, const std::function<bool(const Stream&)>& which);
  void drop_expired_failures(const Uuid& segment);

  // --- downloads_streams.cc: on the loop
  void request_blocks();
  bool is_still_awaited(Stream& stream);
  bool has_manifest(const StreamPtr& stream);
  bool request_block(const StreamPtr& stream, uint64_t& reserved, bool is_urgent);
  void scan_next(const StreamPtr& stream);
  void on_scanned(const StreamPtr& stream, ByteRange block, ScanResult result);
  void on_damage(const StreamPtr& stream, const Error& error);
  // The stream is replaced, so that its requests in flight have no effect.
  StreamPtr restart(const StreamPtr& stream);

  ReadContext& context_;
  MetadataCache& metadata_;
  const std::shared_ptr<CacheFiles> files_;
  PieceCache pieces_;
  std::multimap<Uuid, StreamPtr> streams_;  // Handlers hold weak pointers.
  std::map<Uuid, uint64_t> windows_;
  std::map<TopicIdPartition, MonotonicTime> read_at_;  // These partitions share the cache, also without a stream.
  uint64_t last_turn_ = 0;
  bool is_woken_ = false;
};

}  // namespace castellan::objects
