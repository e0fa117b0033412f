// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/reader.h"

#include "remote/objects/cache/time_searches.h"
#include "remote/objects/format/keys.h"

namespace castellan::objects {
namespace {

constexpr Duration sweep_interval = std::chrono::seconds(1);
constexpr Duration segment_idle_time = std::chrono::minutes(5);
// Above this size of manifests and indexes, the shorter time applies.
constexpr uint64_t max_metadata_bytes = 64 << 20;
constexpr Duration short_idle_time = std::chrono::seconds(5);

// It extends `read` by the batches of the piece that fit. It returns whether all of them did.
bool add_batches(const Piece& piece, uint64_t max_bytes, int64_t limit, Reader::Read& read) {
  const auto batches = piece.batches_from(read.end_offset);
  const auto end = std::ranges::partition_point(batches, [&](const Piece::Batch& batch) {
    const uint64_t length = piece.place.position + batch.position + batch.size - read.data.position;
    return length <= max_bytes && piece.from_offset + batch.end_offset <= limit;
  });
  if (end == batches.begin()) return false;
  const Piece::Batch& last = *std::prev(end);
  read.data.length = piece.place.position + last.position + last.size - read.data.position;
  read.end_offset = piece.from_offset + last.end_offset;
  return end == batches.end();
}

}  // namespace

struct Reader::State {
  State(Surroundings surroundings, const std::string& cache_directory)
      : context(std::move(surroundings)),
        metadata(context),
        downloads(context, metadata, cache_directory),
        searches(context, metadata, downloads) {}

  // Each lookup begins with this.
  Result<void> use(const catalog::RemoteSegment& segment) {
    if (context.completions.is_stopped()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "the broker is shutting down");
    if (segment.size < 0 || segment.start_offset < 0)
      return fail(ErrorCode::CORRUPT_MESSAGE, "the metadata of {} has a negative size or offset",
                  segment_name(segment));
    used_at[segment.id] = context.now();
    if (!std::exchange(is_sweeping, true)) context.completions.post(context.locked([this] { sweep(); }));
    return {};
  }

  void forget(const Uuid& segment) {
    downloads.forget(segment);
    metadata.forget(segment);
    used_at.erase(segment);
  }

  // It runs on the loop while any segment is in use. It also lets downloads go on whose room is no longer protected.
  void sweep() {
    const MonotonicTime now = context.now();
    const uint64_t max_bytes = std::min(max_metadata_bytes, context.around.settings.memory_bytes / 4);
    const Duration idle_time = metadata.memory_bytes() > max_bytes ? short_idle_time : segment_idle_time;
    for (auto at = used_at.begin(); at != used_at.end();) {
      const auto [segment, time] = *at++;
      if (now - time >= idle_time) forget(segment);
    }
    searches.drop_idle();
    downloads.drop_idle_streams();
    downloads.wake();
    is_sweeping = !used_at.empty();
    if (is_sweeping)
      next_sweep = context.around.deadlines.add(now + sweep_interval, context.locked([this] { sweep(); }));
  }

  ReadContext context;
  MetadataCache metadata;
  Downloads downloads;
  TimeSearches searches;
  std::map<Uuid, MonotonicTime> used_at;
  std::set<TopicIdPartition> progressed;  // on_progress is about to run for these.
  bool is_sweeping = false;
  std::optional<Deadlines::Id> next_sweep;
};

Reader::Reader(Surroundings surroundings, std::string cache_directory) {
  if (!surroundings.settings.cache_directory.empty()) cache_directory = surroundings.settings.cache_directory;
  state_ = std::make_unique<State>(std::move(surroundings), cache_directory);
  state_->context.progress = [this](const TopicIdPartition& partition) {
    state_->downloads.wake();
    if (!state_->progressed.insert(partition).second) return;
    state_->context.completions.post([this, partition] {
      state_->context.locked([&] { state_->progressed.erase(partition); })();
      if (on_progress) on_progress(partition);
    });
  };
}

Reader::~Reader() { stop(); }

Result<Reader::Read> Reader::read(const catalog::SegmentPtr& segment, int64_t offset, uint32_t max_bytes, int64_t limit,
                                  bool min_one_batch, const catalog::SegmentPtr& next) {
  const std::lock_guard lock(state_->context.mutex);
  TRY_VOID(state_->use(*segment));
  Read read{.data = {}, .end_offset = offset};
  const int64_t from = std::max(offset, segment->start_offset);
  if (from >= std::min(limit, segment->end_offset) || segment->size == 0) return read;
  TRY(auto piece, state_->downloads.piece(segment, from));
  state_->downloads.read_ahead(segment, *piece, next && state_->use(*next) ? next : nullptr);

  const auto batches = piece->batches_from(from);
  if (batches.empty() || piece->from_offset + batches.front().end_offset > limit) return read;
  const Piece::Batch& first = batches.front();
  log::FetchData& data = read.data;
  data.segment_base_offset = segment->start_offset;
  data.segment_end_offset = segment->end_offset;
  data.first_batch_too_large = first.size > max_bytes && !min_one_batch;
  if (data.first_batch_too_large) {
    state_->downloads.keep(segment->id, from);
    return read;
  }
  data.file = piece->place.file->file;
  data.position = piece->place.position + first.position;
  data.first_offset = piece->from_offset + first.base_offset;
  data.first_end_offset = piece->from_offset + first.end_offset;
  data.first_size = first.size;
  // The pieces of one stream are usually neighbours in their file.
  while (add_batches(*piece, std::max(max_bytes, first.size), limit, read)) {
    piece = state_->downloads.cached(segment->id, piece->next.offset);
    if (!piece || piece->place.file->file != data.file || piece->place.position != data.position + data.length ||
        piece->from_offset != read.end_offset) {
      break;
    }
  }
  if (read.end_offset < limit) state_->downloads.keep(segment->id, read.end_offset);
  return read;
}

Result<std::shared_ptr<const SegmentIndexes>> Reader::indexes(const catalog::SegmentPtr& segment) {
  const std::lock_guard lock(state_->context.mutex);
  TRY_VOID(state_->use(*segment));
  return state_->metadata.indexes(segment);
}

Result<std::optional<log::TimestampOffset>> Reader::find_time(const catalog::SegmentPtr& segment, int64_t timestamp,
                                                              int64_t from, int64_t limit) {
  const std::lock_guard lock(state_->context.mutex);
  TRY_VOID(state_->use(*segment));
  from = std::max(from, segment->start_offset);
  limit = std::min(limit, segment->end_offset);
  if (from >= limit || segment->size == 0) return std::nullopt;
  return state_->searches.find(segment, timestamp, from, limit);
}

void Reader::forget(const Uuid& segment_id) {
  const std::lock_guard lock(state_->context.mutex);
  state_->forget(segment_id);
}

void Reader::stop() {
  state_->context.completions.stop();
  if (const auto sweep = std::exchange(state_->next_sweep, std::nullopt))
    state_->context.around.deadlines.cancel(*sweep);
}

}  // namespace castellan::objects
