// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/range_reader.h"

#include <deque>
#include <ostream>
#include <queue>

namespace castellan::cli::records {
namespace {

struct RecordPlace {
  int64_t offset = 0;
  int64_t timestamp = 0;
};
using RecordPlaces = std::map<TopicPartition, std::deque<RecordPlace>>;

// Reads `windows`, which precede the records in `tails`. Prepends to each tail until it has `count` records.
Result<void> extend_tails(RecordPlaces& tails, int64_t count, const OffsetRanges& windows,
                          const ConsumerSettings& settings, Environment& environment) {
  RangeReader reader(settings, environment);
  reader.assign(windows);
  RecordPlaces earlier;
  for (ConsumedRecord record;;) {
    TRY(const bool has_record, reader.next(record));
    if (!has_record) {
      TRY(const bool is_open, reader.poll());
      if (is_open) continue;
      break;
    }
    auto& places = earlier[*record.partition];
    places.push_back({record.offset, record.timestamp});
    if (std::ssize(places) + std::ssize(tails[*record.partition]) > count) places.pop_front();
  }
  for (const auto& [partition, places] : earlier)
    tails[partition].insert(tails[partition].begin(), places.begin(), places.end());
  return {};
}

// Returns the last `count` records of each partition.
Result<RecordPlaces> read_tails(int64_t count, OffsetRanges unread, const ConsumerSettings& settings,
                                Environment& environment) {
  RecordPlaces tails;
  for (int64_t width = count; !interrupted(); width = std::min(width, INT64_MAX / 4) * 4) {
    OffsetRanges windows;
    for (auto& [partition, range] : unread) {
      if (std::ssize(tails[partition]) >= count || range.start >= range.end) continue;
      windows[partition] = {std::max(range.start, range.end - width), range.end};
      range.end = windows[partition].start;
    }
    if (windows.empty()) break;
    TRY_VOID(extend_tails(tails, count, windows, settings, environment));
  }
  return tails;
}

}  // namespace

RangeReader::RangeReader(ConsumerSettings settings, Environment& environment)
    : environment_(environment),
      consumer_(std::move(settings), surroundings_of(environment)),
      deadline_(monotonic_now() + consumer_.settings().api_timeout) {
  consumer_.listen_to_positions(
      {std::bind_front(&RangeReader::report_reset, this), std::bind_front(&RangeReader::report_new_topic, this)});
}

void RangeReader::report_reset(const TopicPartition& partition, int64_t from, int64_t to) {
  // A group may be assigned a partition that is newer than the ranges.
  const auto found = ranges_.find(partition);
  const OffsetRange range = found == ranges_.end() ? OffsetRange{0, OffsetRange::no_end} : found->second;
  if (!in_group_ && from >= range.end) return;
  clear_progress();
  if (from < to) {
    environment_.err << fmt::format("{}: skipped offsets {} to {}, because offset {} was deleted before it was read.\n",
                                    partition.text(), from, to - 1, from);
  } else {
    environment_.err << fmt::format("{}: offset {} is after the end. Continuing at offset {}.\n", partition.text(),
                                    from, to);
  }
  // A group's offset may have been out of range before this run.
  if (!follows_ && (!in_group_ || to > range.start)) environment_.reporter->note_failure();
}

void RangeReader::report_new_topic(const TopicPartition& partition) {
  if (!follows_) {
    health_ =
        mistake("Topic {} was deleted and created again while it was read. The output is incomplete.", partition.topic);
    return;
  }
  clear_progress();
  environment_.err << fmt::format("{}: the topic was deleted and created again. Continuing at its beginning.\n",
                                  partition.text());
}

void RangeReader::assign(OffsetRanges ranges, bool adds_partitions) {
  ranges_ = std::move(ranges);
  adds_partitions_ = adds_partitions;
  for (const auto& [partition, range] : ranges_) {
    if (range.start >= range.end) continue;
    follows_ = range.end == OffsetRange::no_end;
    consumer_.assign_at_offset(partition, range.start);
    open_.insert(partition);
  }
}

void RangeReader::subscribe(OffsetRanges ranges) {
  ranges_ = std::move(ranges);
  in_group_ = true;
  TopicNames topics;
  for (const auto& [partition, range] : ranges_) {
    follows_ = range.end == OffsetRange::no_end;
    topics.insert(partition.topic);
  }
  const auto on_assigned = [this](const Partitions& partitions) {
    open_.insert(partitions.begin(), partitions.end());
    held_.insert(partitions.begin(), partitions.end());
  };
  const auto on_revoked = [this](const Partitions& partitions) {
    open_ = client::records::without(open_, partitions);
    held_ = client::records::without(held_, partitions);
  };
  consumer_.listen({on_assigned, on_revoked});
  consumer_.subscribe_matching([topics](const std::string& topic) { return topics.contains(topic); });
}

Result<bool> RangeReader::poll() {
  if (interrupted()) return false;
  // The consumer resets a position only after its records are processed. Without a group, no commit depends on that.
  if (!in_group_) consumer_.mark_processed();
  if (!follows_) {
    for (auto partition = open_.begin(); partition != open_.end();) {
      if (consumer_.position(*partition) < ranges_[*partition].end) {
        ++partition;
        continue;
      }
      consumer_.pause(*partition);
      partition = open_.erase(partition);
    }
    if (open_.empty() && (!in_group_ || !held_.empty())) return false;
    TRY_VOID(check_progress());
  }
  if (adds_partitions_) assign_new_partitions();
  // A position can reach the end without a record, for example by the group's offset.
  TRY_VOID(consumer_.poll(monotonic_now() + Milliseconds(follows_ ? 500 : 20)));
  TRY_VOID(health_);
  return true;
}

Result<void> RangeReader::check_progress() {
  uint64_t sum = 0;
  for (const TopicPartition& partition : open_) sum += static_cast<uint64_t>(consumer_.position(partition));
  const Milliseconds timeout = consumer_.settings().api_timeout;
  if (std::exchange(position_sum_, sum) != sum) deadline_ = monotonic_now() + timeout;
  if (monotonic_now() < deadline_) return {};
  if (open_.empty()) {
    return mistake("Group '{}' assigned no partition within {} ms. Its other members may have all of them.",
                   consumer_.settings().group_id, timeout.count());
  }
  const TopicPartition& first = *open_.begin();
  return mistake("No record arrived for {} ms. {} was read up to offset {} of {}{}.", timeout.count(), first.text(),
                 consumer_.position(first), ranges_[first].end,
                 open_.size() > 1 ? fmt::format(", and {} more partitions are incomplete", open_.size() - 1) : "");
}

void RangeReader::assign_new_partitions() {
  const Metadata& metadata = consumer_.metadata();
  if (std::exchange(metadata_seen_, metadata.version()) == metadata.version()) return;
  for (const auto& [name, topic] : metadata.topics()) {
    for (int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
      if (ranges_.try_emplace({name, index}, OffsetRange{0, OffsetRange::no_end}).second)
        consumer_.assign_at_time({name, index}, earliest_offset);
    }
  }
}

Result<bool> RangeReader::next(ConsumedRecord& record) {
  for (;;) {
    auto has_record = consumer_.next(record);
    if (!has_record.value_or(false) || in_group_ || follows_) return has_record;
    if (current_ == nullptr || current_->first != *record.partition) current_ = &*ranges_.find(*record.partition);
    if (record.offset < current_->second.end) return true;
  }
}

Result<OffsetRanges> ranges_of_last(int64_t count, OffsetRanges ranges, const ConsumerSettings& settings,
                                    Environment& environment) {
  TRY(RecordPlaces tails, read_tails(count, ranges, settings, environment));
  std::priority_queue<std::pair<int64_t, TopicPartition>> latest;
  for (auto& [partition, range] : ranges) {
    range.start = range.end;
    if (!tails[partition].empty()) latest.emplace(tails[partition].back().timestamp, partition);
  }
  for (; count > 0 && !latest.empty(); --count) {
    const TopicPartition partition = latest.top().second;
    latest.pop();
    auto& tail = tails[partition];
    ranges[partition].start = tail.back().offset;
    tail.pop_back();
    if (!tail.empty()) latest.emplace(tail.back().timestamp, partition);
  }
  return ranges;
}

}  // namespace castellan::cli::records
