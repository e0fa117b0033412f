// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which stream serves a lookup, and how far it reads ahead.

#include "remote/objects/cache/downloads.h"

namespace castellan::objects {
namespace {

constexpr uint64_t first_window_blocks = 4;
constexpr Duration stream_idle_time = std::chrono::seconds(30);
constexpr Duration reader_idle_time = std::chrono::seconds(10);

uint64_t cache_memory_bytes(const ReadContext& context) {
  return std::min(max_cache_memory_bytes, context.around.settings.memory_bytes / 4);
}

}  // namespace

Downloads::Downloads(ReadContext& context, MetadataCache& metadata, const std::string& cache_directory)
    : context_(context),
      metadata_(metadata),
      files_(std::make_shared<CacheFiles>(context.around.files, cache_directory, context.around.settings.cache_bytes,
                                          cache_memory_bytes(context))),
      pieces_(
          context.around.settings.cache_bytes,
          [&context](std::shared_ptr<const CacheFile> file) {
            context.completions.post([&context, file = std::move(file)]() mutable {
              context.around.workers.run([held = std::move(file)] {});
            });
          },
          cache_memory_bytes(context)) {}

PieceCache::PiecePtr Downloads::cached(const Uuid& segment, int64_t offset) const {
  const auto found = pieces_.holding(segment, offset);
  return found && found->is_intact(context_.now()).value_or(false) ? found : nullptr;
}

Result<PieceCache::PiecePtr> Downloads::piece(const catalog::SegmentPtr& segment, int64_t offset) {
  read_at_[segment->partition] = context_.now();
  if (auto found = pieces_.holding(segment->id, offset)) {
    TRY(const bool is_usable, found->place.file->is_readable() ? found->is_intact(context_.now()) : false);
    if (is_usable) {
      if (pieces_.unprotect(segment->id, offset)) wake();
      return found;
    }
    forget(segment->id);
  }
  TRY(const StreamPtr stream, stream_towards(segment, offset));
  if (stream->failure) return unexpected(stream->failure->error);
  if (!stream->is_awaited()) {
    stream->turn = ++last_turn_;
    uint64_t& bytes = window(segment->id);
    if (stream->horizon > stream->scanned_end) bytes = std::min(2 * bytes, context_.around.settings.read_ahead_bytes);
    wake();
  }
  stream->wanted_offset = std::max(stream->wanted_offset, offset);
  if (std::exchange(stream->is_dormant, false)) wake();
  stream->used_at = context_.now();
  return pending();
}

Result<Downloads::StreamPtr> Downloads::stream_towards(const catalog::SegmentPtr& segment, int64_t offset) {
  drop_expired_failures(segment->id);
  Cursor start{.offset = segment->start_offset};
  if (const auto before = pieces_.last_before(segment->id, offset)) start = before->next;
  StreamPtr nearest;
  for (auto [at, end] = streams_.equal_range(segment->id); at != end; ++at) {
    const Cursor& cursor = at->second->scan.cursor;
    if (cursor.offset > offset || cursor.position < start.position) continue;
    nearest = at->second;
    start = cursor;
  }
  if (start.offset < offset && !(nearest && nearest->wanted_offset == offset)) {
    TRY(const auto index, metadata_.seek_index(segment));
    const Cursor entry = index->seek(offset);
    if (entry.position > std::max(start.position, nearest ? nearest->requested_end : 0)) {
      start = entry;
      nearest = nullptr;
    }
  }
  if (nearest) return nearest;
  // The consumer has moved, or what was read ahead for it has been evicted.
  windows_.erase(segment->id);
  return add_stream(segment, start);
}

// The oldest pieces are evicted, read or not. So what all readers download together must fit into the cache.
uint64_t Downloads::room_ahead_of(const Piece& piece) const {
  const uint64_t readers = std::max({size_t{1}, read_at_.size(), streams_.size()});
  // Whole files are evicted, and tiny batches are charged more than their size.
  const uint64_t charge_per_byte = (piece.place.charge + piece.size() - 1) / piece.size();
  const uint64_t share = pieces_.capacity() / 4 * 3 / readers / charge_per_byte;
  // A reader also needs the piece that it reads, and read-ahead ends with a whole block.
  const uint64_t block = std::max(context_.around.settings.block_bytes, piece.size());
  return share - std::min(share, 2 * block);
}

void Downloads::read_ahead(const catalog::SegmentPtr& segment, const Piece& piece, const catalog::SegmentPtr& next) {
  const uint64_t rest = prefetch(segment, piece.next, std::min(window(segment->id), room_ahead_of(piece)));
  if (rest == 0 || !next) return;
  window(next->id) = std::max(window(next->id), window(segment->id));
  prefetch(next, {.offset = next->start_offset}, rest);
}

uint64_t Downloads::prefetch(const catalog::SegmentPtr& segment, Cursor from, uint64_t bytes) {
  const auto size = static_cast<uint64_t>(std::max(segment->size, 0));
  const uint64_t horizon = from.position + bytes;
  const uint64_t end = std::min(horizon, size);
  while (from.position < end) {
    const auto held = pieces_.holding(segment->id, from.offset);
    if (!held) break;
    from = held->next;
  }
  if (from.position >= end) return horizon - end;
  drop_expired_failures(segment->id);
  StreamPtr stream;
  for (auto [at, last] = streams_.equal_range(segment->id); at != last; ++at) {
    if (at->second->scan.cursor == from) stream = at->second;
  }
  if (!stream) stream = add_stream(segment, from);
  stream->used_at = context_.now();
  if (end > stream->horizon) {
    stream->horizon = end;
    if (end > stream->requested_end) wake();
  }
  return horizon - end;
}

uint64_t& Downloads::window(const Uuid& segment) {
  const Settings& settings = context_.around.settings;
  const uint64_t first = std::min(first_window_blocks * settings.block_bytes, settings.read_ahead_bytes);
  return windows_.try_emplace(segment, first).first->second;
}

Downloads::StreamPtr Downloads::add_stream(const catalog::SegmentPtr& segment, Cursor cursor) {
  auto stream = std::make_shared<Stream>();
  stream->segment = segment;
  stream->scan.cursor = cursor;
  stream->turn = ++last_turn_;
  stream->used_at = context_.now();
  return streams_.emplace(segment->id, std::move(stream))->second;
}

void Downloads::drop_streams(const Uuid& segment, const std::function<bool(const Stream&)>& which) {
  for (auto [at, end] = streams_.equal_range(segment); at != end;) at = which(*at->second) ? streams_.erase(at) : ++at;
}

void Downloads::drop_expired_failures(const Uuid& segment) {
  drop_streams(segment,
               [&](const Stream& stream) { return stream.failure && stream.failure->retry_at <= context_.now(); });
}

void Downloads::drop_idle_streams() {
  const MonotonicTime now = context_.now();
  std::erase_if(streams_, [&](const auto& entry) {
    const Stream& stream = *entry.second;
    return (!stream.is_awaited() || stream.is_dormant) && stream.reserved_bytes() == 0 &&
           now - stream.used_at >= stream_idle_time;
  });
  std::erase_if(read_at_, [&](const auto& entry) { return now - entry.second >= reader_idle_time; });
}

void Downloads::forget(const Uuid& segment) {
  for (auto [at, end] = streams_.equal_range(segment); at != end; ++at) {
    if (at->second->is_awaited()) context_.progress(at->second->segment->partition);
  }
  streams_.erase(segment);
  windows_.erase(segment);
  pieces_.forget(segment);
  wake();
}

}  // namespace castellan::objects
