// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/cache/time_searches.h"

#include "protocol/record/log_reader.h"

namespace castellan::objects {
namespace {

constexpr size_t max_searches = 65536;
constexpr Duration search_idle_time = std::chrono::seconds(30);

Result<TimeSearches::Found> search_batch(const log::FetchData& batch, int64_t timestamp, int64_t from) {
  TRY(const Bytes bytes, batch.load_checked());
  record::LogReader reader(bytes, record::Detail::sizes);
  TRY_VOID(reader.next_batch());
  for (record::Record record;;) {
    TRY(const bool has_more, reader.next(record));
    if (!has_more) return std::nullopt;
    if (record.timestamp >= timestamp && record.offset >= from)
      return log::TimestampOffset{record.timestamp, record.offset, reader.batch().leader_epoch()};
  }
}

}  // namespace

Result<TimeSearches::Found> TimeSearches::find(const catalog::SegmentPtr& segment, int64_t timestamp, int64_t from,
                                               int64_t limit) {
  const Key key{segment->id, timestamp, from};
  if (!searches_.contains(key)) {
    if (searches_.size() >= max_searches)
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "too many lookups by time are in progress; try again later");
    TRY(const auto index, metadata_.seek_index(segment));
    searches_[key] = std::make_shared<Search>(Search{.offset = std::max(from, index->seek_time(timestamp))});
  }
  const std::shared_ptr<Search>& search = searches_[key];
  search->used_at = context_.now();
  if (search->found) return search->found->offset < limit ? search->found : std::nullopt;
  if (search->is_decoding) return pending();
  if (search->failure && search->used_at < search->failure->retry_at) return unexpected(search->failure->error);
  while (search->offset < limit) {
    TRY(const auto piece, downloads_.piece(segment, search->offset));
    if (piece->max_timestamp >= timestamp) {
      for (const Piece::Batch& batch : piece->batches_from(search->offset)) {
        if (batch.max_timestamp < timestamp) continue;
        decode(segment, search, timestamp, *piece, batch);
        return pending();
      }
    }
    search->offset = piece->next.offset;
  }
  return std::nullopt;
}

void TimeSearches::decode(const catalog::SegmentPtr& segment, const std::shared_ptr<Search>& search, int64_t timestamp,
                          const Piece& piece, const Piece::Batch& batch) {
  const log::FetchData data{.file = piece.place.file->file,
                            .position = piece.place.position + batch.position,
                            .length = batch.size,
                            .segment_base_offset = segment->start_offset,
                            .segment_end_offset = segment->end_offset};
  const auto on_decoded = [=, this, end = piece.from_offset + batch.end_offset](const Result<Found>& found) {
    search->is_decoding = false;
    if (found) {
      search->found = *found;
      search->offset = end;
    } else {
      search->failure = context_.failure(found.error());
      // The cache file may be what has failed.
      downloads_.forget(segment->id);
    }
    context_.progress(segment->partition);
  };
  search->is_decoding = true;
  context_.completions.post([=, this, from = search->offset] {
    context_.completions.on_worker([=] { return search_batch(data, timestamp, from); }, context_.locked(on_decoded));
  });
}

void TimeSearches::drop_idle() {
  const MonotonicTime now = context_.now();
  std::erase_if(searches_, [&](const auto& entry) { return now - entry.second->used_at >= search_idle_time; });
}

}  // namespace castellan::objects
