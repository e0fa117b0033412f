// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a stream does: it asks for blocks, has them scanned, and handles errors.

#include "remote/objects/cache/downloads.h"
#include "remote/objects/format/keys.h"

namespace castellan::objects {
namespace {

// Blocks are in memory from their request until their scan. Read-ahead leaves room for those that lookups wait for.
constexpr uint64_t max_bytes_in_flight = 96 << 20;
// Idle streams keep the beginning of their next batch, or its block would be downloaded again. They may take half of
// the cache's capacity in memory, within these bounds.
constexpr uint64_t least_idle_bytes = 32 << 20, most_idle_bytes = 256 << 20;
constexpr uint64_t idle_stream_bytes = 4 << 10;

}  // namespace

void Downloads::wake() {
  if (std::exchange(is_woken_, true)) return;
  context_.completions.post(context_.locked([this] {
    is_woken_ = false;
    request_blocks();
  }));
}

void Downloads::request_blocks() {
  std::vector<StreamPtr> active;
  uint64_t reserved = 0;
  uint64_t idle_bytes = 0;
  const uint64_t max_idle_bytes = std::min(std::clamp(pieces_.capacity() / 2, least_idle_bytes, most_idle_bytes),
                                           context_.around.settings.memory_bytes / 4);
  std::erase_if(streams_, [&](const auto& entry) {
    const Stream& stream = *entry.second;
    reserved += stream.reserved_bytes();
    if (stream.failure) return false;
    if (!stream.is_awaited() && stream.horizon <= stream.scanned_end && stream.reserved_bytes() == 0)
      return (idle_bytes += idle_stream_bytes + stream.scan.carry.capacity()) > max_idle_bytes;
    active.push_back(entry.second);
    return false;
  });
  pieces_.make_room(reserved, context_.now());
  std::erase_if(active, [&](const StreamPtr& stream) { return !has_manifest(stream); });
  std::ranges::sort(active, {}, [](const StreamPtr& stream) { return stream->turn; });
  for (const StreamPtr& stream : active) {
    if (stream->reserved_bytes() == 0 && is_still_awaited(*stream) && !request_block(stream, reserved, true)) return;
  }
  while (!active.empty()) {
    std::erase_if(active, [&](const StreamPtr& stream) {
      return stream->requested_end >= stream->horizon || !request_block(stream, reserved, false);
    });
  }
}

// While a consumer pauses, its protections expire. Its own earlier lookups must not evict the pieces that it has yet to
// read. A request that is still waiting repeats its lookup after the look.
bool Downloads::is_still_awaited(Stream& stream) {
  if (!stream.is_awaited()) return false;
  if (context_.now() - stream.used_at < protection_time / 2) return true;
  if (!std::exchange(stream.is_dormant, true)) context_.progress(stream.segment->partition);
  return false;
}

bool Downloads::has_manifest(const StreamPtr& stream) {
  if (stream->stored) return true;
  const auto stored = metadata_.manifest(stream->segment);
  if (!stored) {
    if (!is_pending(stored.error())) {
      stream->failure = context_.failure(stored.error());
      context_.progress(stream->segment->partition);
    }
    return false;
  }
  stream->stored = *stored;
  stream->scanned_end = stream->requested_end = stream->stored->block_at(stream->scan.cursor.position).position;
  return true;
}

bool Downloads::request_block(const StreamPtr& stream, uint64_t& reserved, bool is_urgent) {
  const ByteRange block = stream->stored->block_at(stream->requested_end);
  const uint64_t needed = reserved + block.length;
  const uint64_t in_flight = std::min(max_bytes_in_flight, context_.around.settings.memory_bytes / 4);
  const uint64_t limit = is_urgent ? in_flight : std::min(in_flight / 3 * 2, pieces_.capacity() / 2);
  if (needed > limit && !(is_urgent && reserved == 0)) return false;
  // A block that is larger than the cache is read alone.
  if (!pieces_.make_room(needed, context_.now()) && !(is_urgent && reserved == 0 && pieces_.empty())) return false;
  reserved = needed;
  stream->requested_end = block.end();
  if (!stream->is_awaited()) stream->turn = ++last_turn_;
  const auto on_arrived = [this, weak = std::weak_ptr(stream), block](Result<Bytes> bytes) {
    const StreamPtr held = weak.lock();
    if (!held) return;
    held->arrived.emplace(block.position, std::move(bytes));
    scan_next(held);
  };
  const ByteRange range = stream->stored->stored_range(block);
  context_.around.store.get(stream->stored->key(log_suffix), range.position, range.length,
                            context_.completions.on_loop<Bytes>(context_.locked(on_arrived)));
  return true;
}

void Downloads::scan_next(const StreamPtr& stream) {
  if (stream->is_scanning) return;
  auto next = stream->arrived.extract(stream->scanned_end);
  if (!next) return;
  if (!next.mapped()) {
    restart(stream)->failure = context_.failure(next.mapped().error());
    return context_.progress(stream->segment->partition);
  }
  stream->is_scanning = true;
  const ByteRange block = stream->stored->block_at(stream->scanned_end);
  // The cursor stays, because lookups go by it.
  Scan scan = std::exchange(stream->scan, {.cursor = stream->scan.cursor});
  auto work = [scan = std::move(scan), block, bytes = std::move(*next.mapped()), stored = stream->stored,
               segment = stream->segment, files = files_]() mutable {
    return scan_block(std::move(scan), block, bytes, *stored, *segment, *files);
  };
  context_.completions.on_worker(std::move(work),
                                 context_.locked([this, weak = std::weak_ptr(stream), block](ScanResult result) {
                                   if (const StreamPtr held = weak.lock()) on_scanned(held, block, std::move(result));
                                 }));
}

void Downloads::on_scanned(const StreamPtr& stream, ByteRange block, ScanResult result) {
  const catalog::RemoteSegment& segment = *stream->segment;
  const bool was_awaited = stream->is_awaited();
  stream->is_scanning = false;
  stream->scan = std::move(result.scan);
  stream->scanned_end = block.end();
  if (result.piece) {
    pieces_.insert(segment.id, std::move(result.piece));
    if (was_awaited && !stream->is_awaited())
      pieces_.protect(segment.id, stream->wanted_offset, context_.now() + protection_time);
    context_.progress(segment.partition);
  }
  wake();
  if (!result.outcome) return on_damage(stream, result.outcome.error());
  if (block.end() == static_cast<uint64_t>(segment.size))
    return drop_streams(segment.id, [&](const Stream& other) { return &other == stream.get(); });
  // A batch of many blocks is downloaded in parallel too.
  if (stream->is_awaited() && stream->scan.carry.size() > block.length) {
    const uint64_t ahead = std::min<uint64_t>(stream->scan.carry.size(), context_.around.settings.read_ahead_bytes);
    stream->horizon = std::max(stream->horizon, std::min<uint64_t>(block.end() + ahead, segment.size));
  }
  scan_next(stream);
}

void Downloads::on_damage(const StreamPtr& stream, const Error& error) {
  const Cursor cursor = stream->scan.cursor;
  metadata_.doubt_manifest(stream->segment->id);
  // The damage may have happened on the way, and a consumer stops at CORRUPT_MESSAGE. So a second download decides.
  if (stream->doubted_position != cursor.position) {
    restart(stream)->doubted_position = cursor.position;
    return;
  }
  if (cursor.is_claimed) {
    // The index may be what is wrong. The next lookup begins at an earlier entry.
    if (const auto index = metadata_.seek_index(stream->segment)) (*index)->distrust(cursor.position);
    drop_streams(stream->segment->id, [&](const Stream& other) { return &other == stream.get(); });
  } else {
    restart(stream)->failure = context_.failure(error);
  }
  context_.progress(stream->segment->partition);
}

Downloads::StreamPtr Downloads::restart(const StreamPtr& stream) {
  drop_streams(stream->segment->id, [&](const Stream& other) { return &other == stream.get(); });
  StreamPtr fresh = add_stream(stream->segment, stream->scan.cursor);
  fresh->wanted_offset = stream->wanted_offset;
  fresh->horizon = std::min(stream->horizon, stream->scanned_end);
  fresh->turn = stream->turn;
  wake();
  return fresh;
}

}  // namespace castellan::objects
