// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Serves remote segments from a bounded cache, and downloads what the cache lacks.
//
// Lookups may run on any reactor, with a partition's lock held. They never block, read no file, and call nothing back.
// Their errors:
// - OPERATION_NOT_ATTEMPTED: a download has begun or is running. Ask again after on_progress. One lookup may need
//   several downloads. A download outlives the request that began it.
// - KAFKA_STORAGE_ERROR, RESOURCE_NOT_FOUND, CORRUPT_MESSAGE: the last download has failed. The error is repeated for
//   half a second, and then a lookup tries again.
//
// Everything else runs on the loop.

#pragma once

#include "log/log.h"
#include "remote/catalog/remote_segment.h"
#include "remote/objects/segment_indexes.h"
#include "remote/objects/surroundings.h"

namespace castellan::objects {

class Reader {
 public:
  struct Read {
    log::FetchData data;
    int64_t end_offset = 0;  // behind the last batch in `data`; without data it is the offset that was asked for
  };

  // `cache_directory` applies unless the settings name one. It is made at its first use. Its files are unlinked at
  // once.
  Reader(Surroundings surroundings, std::string cache_directory);
  ~Reader();

  // It runs on the loop after a download for that partition has succeeded or failed.
  std::function<void(const TopicIdPartition&)> on_progress;

  // Whole batches with checked CRCs and offsets, from the one that holds `offset` or the first one behind it. They end
  // at or below `limit`. A length of 0 without first_batch_too_large means that the segment has no such batch.
  // The batches before damage are served. `next` is the following remote segment or null; read-ahead goes on there.
  Result<Read> read(const catalog::SegmentPtr& segment, int64_t offset, uint32_t max_bytes, int64_t limit,
                    bool min_one_batch, const catalog::SegmentPtr& next);

  // It downloads no batch.
  Result<std::shared_ptr<const SegmentIndexes>> indexes(const catalog::SegmentPtr& segment);

  // The first record in [from, limit) whose timestamp is at least `timestamp`.
  Result<std::optional<log::TimestampOffset>> find_time(const catalog::SegmentPtr& segment, int64_t timestamp,
                                                        int64_t from, int64_t limit);

  // The segment was deleted, or its cached bytes are damaged. Any reactor.
  void forget(const Uuid& segment_id);
  // Later lookups fail with KAFKA_STORAGE_ERROR.
  void stop();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace castellan::objects
