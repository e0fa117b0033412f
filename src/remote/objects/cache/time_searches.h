// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lookups by timestamp in remote segments. A search remembers how far it has come, so it makes progress also if the
// pieces behind it are evicted. A worker decodes the batch that may have the record.
//
// Owner: Reader, under its mutex. Errors are those of the reader's lookups.

#pragma once

#include "log/log.h"
#include "remote/objects/cache/downloads.h"

namespace castellan::objects {

class TimeSearches {
 public:
  using Found = std::optional<log::TimestampOffset>;

  TimeSearches(ReadContext& context, MetadataCache& metadata, Downloads& downloads)
      : context_(context), metadata_(metadata), downloads_(downloads) {}

  Result<Found> find(const catalog::SegmentPtr& segment, int64_t timestamp, int64_t from, int64_t limit);
  void drop_idle();

 private:
  struct Search {
    int64_t offset = 0;  // No record before it matches.
    bool is_decoding = false;
    Found found;
    std::optional<Failure> failure;
    MonotonicTime used_at;
  };
  using Key = std::tuple<Uuid, int64_t, int64_t>;  // the segment, the timestamp and the first offset

  void decode(const catalog::SegmentPtr& segment, const std::shared_ptr<Search>& search, int64_t timestamp,
              const Piece& piece, const Piece::Batch& batch);

  ReadContext& context_;
  MetadataCache& metadata_;
  Downloads& downloads_;
  std::map<Key, std::shared_ptr<Search>> searches_;
};

}  // namespace castellan::objects
