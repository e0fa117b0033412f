// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// From the segments of one lineage to the log that they form.

#include <algorithm>

#include "remote/catalog/history.h"
#include "remote/objects/format/keys.h"
#include "remote/objects/survey/partition_survey.h"

namespace castellan::objects {

namespace {

Result<log::RemotePrefix> decode_prefix(const StoredSegment& stored, const catalog::RemoteSegment& segment,
                                        BytesView indexes) {
  TRY(auto state, stored.decode_state(indexes, segment));
  if (!state.stable_end && !state.producer_snapshot.empty())
    return fail(ErrorCode::CORRUPT_MESSAGE, "its producer snapshot is damaged");
  // The epochs began at the log start when the segment was uploaded.
  const auto epochs = log::LeaderEpochCache::of(state.leader_epochs, segment.end_offset);
  if (catalog::agreed_end(segment, {epochs, 0, segment.end_offset}) != segment.end_offset)
    return fail(ErrorCode::CORRUPT_MESSAGE, "its leader epochs contradict its manifest");
  return log::RemotePrefix{.log_start = epochs.entries().front().start_offset,
                           .end_offset = segment.end_offset,
                           .epochs = epochs.entries(),
                           .producer_snapshot = std::move(state.producer_snapshot)};
}

void download_prefix(StoreClient& client, const catalog::RemoteSegment& segment,
                     const io::Done<log::RemotePrefix>& done) {
  client.open(segment, [=, &client](const Result<StoredSegment>& stored) {
    if (!stored) return done(unexpected(stored.error()));
    const uint64_t last_byte = std::max<uint64_t>(stored->manifest().chunks.stored_size(), 1) - 1;
    client.expect_byte(stored->key(log_suffix), last_byte, [=, &client](const Result<void>& exists) {
      if (!exists) return done(unexpected(exists.error()));
      client.download<log::RemotePrefix>(stored->key(indexes_suffix), stored->state_range(),
                                         std::bind_front(decode_prefix, *stored, segment), done);
    });
  });
}

class HistorySearch : public std::enable_shared_from_this<HistorySearch> {
 public:
  HistorySearch(StoreClient& client, std::vector<catalog::RemoteSegment> segments, io::Done<FoundPartition> done)
      : client_(client), segments_(std::move(segments)), done_(std::move(done)) {
    std::erase_if(segments_, [](const auto& one) { return one.epochs.empty(); });
    std::ranges::sort(segments_, {},
                      [](const auto& one) { return std::pair(one.epochs.back().epoch, one.end_offset); });
  }

  void try_last() {
    if (segments_.empty()) return done_(std::move(found_));
    download_prefix(client_, segments_.back(), std::bind_front(&HistorySearch::on_prefix, shared_from_this()));
  }

 private:
  void on_prefix(Result<log::RemotePrefix> prefix) {
    if (prefix) {
      found_.prefix = std::move(*prefix);
      take_agreeing_segments();
      return done_(std::move(found_));
    }
    const auto skipped = leave_out(key_stem(segments_.back(), client_.prefix()), prefix.error(), found_.left_out);
    if (!skipped) return done_(unexpected(skipped.error()));
    segments_.pop_back();
    try_last();
  }

  void take_agreeing_segments() {
    const auto epochs = log::LeaderEpochCache::of(found_.prefix.epochs, found_.prefix.end_offset);
    const catalog::History history{epochs, found_.prefix.log_start, found_.prefix.end_offset};
    std::ranges::sort(segments_, {}, [](const auto& one) { return std::pair(one.start_offset, one.end_offset); });
    int64_t covered_end = -1;
    for (catalog::RemoteSegment& segment : segments_) {
      const int64_t start = std::max(segment.start_offset, history.log_start);
      const int64_t end = catalog::agreed_end(segment, history);
      if (end <= start) {
        const bool is_deleted = segment.end_offset <= history.log_start;
        found_.left_out.push_back(
            key_stem(segment, client_.prefix()) +
            (is_deleted ? ": it lies below the log start" : ": a later leader has replaced its records"));
        continue;
      }
      if (covered_end < 0) found_.prefix.log_start = start;
      else if (start > covered_end) found_.gaps.push_back({covered_end, start});
      covered_end = std::max(covered_end, end);
      found_.segments.push_back(std::move(segment));
    }
  }

  StoreClient& client_;
  std::vector<catalog::RemoteSegment> segments_;
  io::Done<FoundPartition> done_;
  FoundPartition found_;
};

}  // namespace

void find_latest_history(StoreClient& client, std::vector<catalog::RemoteSegment> segments,
                         io::Done<FoundPartition> done) {
  client.completions().post(
      [search = std::make_shared<HistorySearch>(client, std::move(segments), std::move(done))] { search->try_last(); });
}

}  // namespace castellan::objects
