// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/cluster_source.h"

#include <ostream>

#include "protocol/record/reader.h"
#include "tools/exceptions.h"

namespace castellan::cli {

namespace {

constexpr Offset no_offset_limit{INT64_MAX - 1};
constexpr Offset no_high_watermark{-1};
// A controller before Apache Kafka 4.1 may not end a waiting Fetch when only the high watermark moves.
constexpr std::chrono::milliseconds wait_for_commit{20};
constexpr std::chrono::milliseconds wait_for_batch{250};
constexpr int max_snapshots_in_a_row = 8;

// Returns the size of the incomplete batch at the end.
Result<size_t> for_each_batch(BytesView bytes, const std::function<Result<void>(const record::BatchView&)>& use) {
  record::BatchScanner scanner(bytes);
  while (true) {
    TRY(const auto batch, scanner.next());
    if (!batch) return scanner.remaining().size();
    TRY_VOID(use(*batch));
  }
}

auto not_available(Offset offset, Offset oldest) {
  return mistake("offset {} is not available any more: the oldest one is {}", offset, oldest);
}

}  // namespace

Result<image::ImagePtr> ClusterSource::latest() {
  TRY_VOID(advance(present_, no_offset_limit));
  return image_of(present_);
}

Result<image::ImagePtr> ClusterSource::at(Offset offset) {
  if (past_.replay.next_offset() > offset + 1) past_ = {};
  TRY_VOID(advance(past_, offset));
  if (past_.replay.next_offset() <= offset) {
    return mistake("offset {} is not committed: the last committed offset is {}", offset,
                   past_.replay.next_offset() - 1);
  }
  return image_of(past_);
}

Result<image::ImagePtr> ClusterSource::next() {
  const Offset before = present_.replay.next_offset();
  TRY(const bool applied, apply_one(present_, no_offset_limit));
  if (!applied) {
    TRY_VOID(fetch(present_, present_.fetched.empty() ? wait_for_batch : wait_for_commit, no_offset_limit));
    TRY_VOID(apply_one(present_, no_offset_limit));
  }
  return present_.replay.next_offset() == before ? nullptr : image_of(present_);
}

Result<Offset> ClusterSource::rewind() {
  past_ = {};
  TRY(const auto log, quorum_->fetch({Offset{0}, Epoch{0}}, no_high_watermark, {}));
  if (!log.snapshot) return Offset{0};
  TRY_VOID(load_oldest_state(past_, log, no_offset_limit));
  past_.high_watermark = std::max(log.snapshot->end_offset, past_.replay.next_offset() + 1);
  return log.log_start;
}

Result<void> ClusterSource::walk(Cursor& cursor, bool follows,
                                 const std::function<Result<bool>(const record::BatchView*)>& use) {
  std::optional<Offset> goal;
  snapshots_in_a_row_ = 0;
  while (true) {
    const auto batch = cursor.fetched.empty() ? std::nullopt : std::optional(record::BatchView(cursor.fetched.front()));
    const bool is_committed = batch && batch->next_offset() <= cursor.high_watermark.value;
    TRY(const bool goes_on, use(is_committed ? &*batch : nullptr));
    if (!goes_on) return {};
    if (is_committed) continue;
    const Offset next = cursor.replay.next_offset();
    if (!follows && goal && next >= *goal) return {};
    const auto max_wait = !goal ? std::chrono::milliseconds(0) : batch ? wait_for_commit : wait_for_batch;
    TRY(const Offset high_watermark, fetch(cursor, max_wait, no_offset_limit));
    if (!goal && high_watermark > no_high_watermark) goal = high_watermark;
    if (cursor.replay.next_offset() == next) continue;
    warnings_ << fmt::format("The offsets {} to {} are missing: the controller has deleted them meanwhile.\n", next,
                             cursor.replay.next_offset() - 1);
  }
}

Result<void> ClusterSource::read_changes(history::ChangeFinder& finder, bool follows,
                                         const std::function<bool()>& goes_on) {
  bool has_waited = false;
  TRY_VOID(walk(past_, follows, [&](const record::BatchView* batch) -> Result<bool> {
    // A fetch without a committed batch shows that no further slice is at hand.
    if (std::exchange(has_waited, batch == nullptr) && has_waited) finder.flush();
    return batch != nullptr ? apply_one(past_, no_offset_limit, &finder) : goes_on();
  }));
  image_of(past_);
  return {};
}

Result<Offset> ClusterSource::offset_at(WallTime time) {
  TRY_VOID(rewind());
  const Offset start = past_.replay.next_offset();
  WallTime later;
  TRY_VOID(walk(past_, false, [&](const record::BatchView* batch) -> Result<bool> {
    if (batch == nullptr) return true;
    later = WallTime{batch->max_timestamp()};
    return later <= time ? apply_one(past_, no_offset_limit) : false;
  }));
  if (past_.replay.next_offset() > start || later <= time) return past_.replay.next_offset() - 1;
  return mistake("the metadata log reaches back only to {}", history::time_text(later));
}

image::ImagePtr ClusterSource::image_of(Cursor& cursor) {
  if (const size_t skipped = cursor.replay.take_skipped(); skipped > 0) {
    warnings_ << fmt::format(
        "{} metadata records cannot be read and are skipped: the cluster may run a newer release\n", skipped);
  }
  return cursor.replay.image();
}

Result<bool> ClusterSource::apply_one(Cursor& cursor, Offset last, history::ChangeFinder* finder) {
  if (cursor.fetched.empty() || cursor.replay.next_offset() > last) return false;
  const record::BatchView batch(cursor.fetched.front());
  if (batch.next_offset() > cursor.high_watermark.value) return false;
  TRY_VOID(cursor.replay.add_log_batch(batch, last, finder));
  if (cursor.replay.next_offset().value == batch.next_offset()) cursor.fetched.pop_front();
  return true;
}

Result<void> ClusterSource::advance(Cursor& cursor, Offset last) {
  // The first high watermark is the goal: the later ones of a busy cluster might never be reached.
  std::optional<Offset> goal;
  snapshots_in_a_row_ = 0;
  for (auto max_wait = std::chrono::milliseconds(0);; max_wait = wait_for_commit) {
    for (bool applied = true; applied;) {
      TRY(applied, apply_one(cursor, last));
    }
    if (cursor.replay.next_offset() > last || (goal && cursor.replay.next_offset() >= *goal)) return {};
    TRY(const Offset high_watermark, fetch(cursor, max_wait, last));
    if (!goal && high_watermark > no_high_watermark) goal = high_watermark;
  }
}

Result<Offset> ClusterSource::fetch(Cursor& cursor, std::chrono::milliseconds max_wait, Offset last) {
  QuorumReader::Position position{cursor.replay.next_offset(), cursor.replay.last_epoch()};
  if (!cursor.fetched.empty()) {
    const record::BatchView newest(cursor.fetched.back());
    position = {Offset{newest.next_offset()}, Epoch{newest.leader_epoch()}};
  }
  // There is nothing to compare below the high watermark, and an old epoch would make the leader send its snapshot.
  // At the start of its log, Apache Kafka accepts only the epoch of its snapshot.
  if (position.offset < cursor.high_watermark && position.offset != cursor.snapshot_end) position.last_epoch.reset();
  TRY(auto response, quorum_->fetch(position, cursor.high_watermark, max_wait));
  snapshots_in_a_row_ = response.snapshot ? snapshots_in_a_row_ + 1 : 0;
  if (snapshots_in_a_row_ > max_snapshots_in_a_row) {
    return mistake(
        "the controller's snapshot at offset {} cannot be downloaded: it keeps being replaced, or the leader keeps "
        "changing",
        response.snapshot->end_offset);
  }
  if (response.diverges && cursor.fetched.empty()) {
    return mistake(
        "the controller's log differs from what was committed before offset {}: the quorum was replaced or recovered. "
        "Start the shell again",
        position.offset);
  }
  if (response.diverges || response.snapshot) {
    cursor.fetched.clear();
    if (response.diverges) return no_high_watermark;
    if (response.snapshot->end_offset > last + 1) {
      TRY_VOID(load_oldest_state(cursor, response, last));
    } else {
      TRY_VOID(load_snapshot(cursor, *response.snapshot));
    }
    cursor.high_watermark = response.snapshot->end_offset;
    return no_high_watermark;
  }
  cursor.high_watermark = std::max(cursor.high_watermark, response.high_watermark);
  TRY(const size_t incomplete, for_each_batch(response.batches, [&](const record::BatchView& batch) -> Result<void> {
        if (batch.next_offset() > position.offset.value) cursor.fetched.push_back(to_bytes(batch.bytes()));
        return {};
      }));
  if (incomplete > 0 && incomplete == response.batches.size())
    return mistake("the controller sends an incomplete batch at offset {}", position.offset);
  return response.high_watermark;
}

// A Fetch from offset 0 is always pointed to the latest snapshot, although the leader may have what came before it.
Result<void> ClusterSource::load_oldest_state(Cursor& cursor, const QuorumReader::Fetched& log, Offset last) {
  const QuorumReader::Snapshot latest = *log.snapshot;
  if (log.log_start > last + 1) return not_available(last, log.log_start - 1);
  cursor = {};
  if (log.log_start.value == 0) {
    cursor.replay.end_snapshot(Offset{1}, Epoch{0});  // offset 0 is a control record, so the image after it is empty
    return {};
  }
  // The log starts where its oldest snapshot ends. No response contains the epoch of that snapshot.
  for (Epoch epoch = latest.epoch; epoch.value >= 0; epoch = epoch - 1) {
    TRY(const bool loaded, load_snapshot(cursor, {log.log_start, epoch}));
    if (loaded) return {};
  }
  return not_available(last, latest.end_offset - 1);
}

Result<bool> ClusterSource::load_snapshot(Cursor& cursor, QuorumReader::Snapshot snapshot) {
  history::BatchReplay replay;
  Bytes unread;
  for (int64_t position = 0, size = 1; position < size;) {
    TRY(const auto piece, quorum_->fetch_snapshot(snapshot, position));
    if (!piece) return false;
    if (piece->bytes.empty()) break;
    size = piece->snapshot_size;
    position += static_cast<int64_t>(piece->bytes.size());
    unread.insert(unread.end(), piece->bytes.begin(), piece->bytes.end());
    TRY(const size_t incomplete,
        for_each_batch(unread, std::bind_front(&history::BatchReplay::add_snapshot_batch, &replay)));
    unread.erase(unread.begin(), unread.end() - static_cast<ptrdiff_t>(incomplete));
    if (position < size || !unread.empty()) continue;
    replay.end_snapshot(snapshot.end_offset, snapshot.epoch);
    cursor = {.replay = std::move(replay), .snapshot_end = snapshot.end_offset};
    return true;
  }
  return mistake("the controller's snapshot at offset {} is incomplete", snapshot.end_offset);
}

}  // namespace castellan::cli
