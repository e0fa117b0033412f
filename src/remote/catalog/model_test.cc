// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Compares each lookup with a model that goes offset by offset. The segments come from several histories that share
// prefixes, as unclean elections make them.

#include <gtest/gtest.h>

#include "common/base/prng.h"
#include "remote/catalog/log_start.h"
#include "remote/catalog/retention.h"
#include "remote/catalog/test_segments.h"

namespace castellan::catalog {
namespace model_test {

using enum SegmentState;
using Ids = std::vector<uint64_t>;
using Epochs = std::vector<int32_t>;  // The index is the offset.

constexpr int64_t offsets = 48;

struct ModelSegment {
  RemoteSegment value;
  Epochs source;  // the log that it was uploaded from
  bool was_finished = false;
};

std::vector<log::EpochEntry> entries_of(const Epochs& epochs, int64_t from, int64_t until) {
  std::vector<log::EpochEntry> entries;
  for (int64_t offset = from; offset < until; ++offset)
    if (entries.empty() || entries.back().epoch != epochs[offset]) entries.push_back({epochs[offset], offset});
  return entries;
}

class CatalogModel : public testing::Test {
 protected:
  void generate(uint64_t seed) {
    prng_ = Prng(seed);
    std::vector<Epochs> logs{Epochs(offsets, 0)};
    // The even epochs have records. The odd ones are left for entries without any.
    for (int32_t epoch = 2, last = 2 * static_cast<int32_t>(prng_.below(6)); epoch <= last; epoch += 2) {
      Epochs next = logs[prng_.below(logs.size())];
      std::fill(next.begin() + prng_.between(1, offsets - 1), next.end(), epoch);
      logs.push_back(std::move(next));
    }
    own_ = logs[prng_.below(logs.size())];
    log_start_ = prng_.chance(0.4) ? 0 : prng_.between(0, offsets / 2);
    log_end_ = prng_.chance(0.6) ? offsets : prng_.between(log_start_, offsets);
    first_known_ = prng_.chance(0.9) ? log_start_ : prng_.between(log_start_, log_end_);
    cache_ = epochs_from(entries_of(own_, first_known_, log_end_));
    if (prng_.chance(0.5)) cache_.assign(99, log_end_);
    catalog_ = {};
    segments_.clear();
    for (uint64_t id = 1, last = prng_.below(20); id <= last; ++id)
      add(id, prng_.chance(0.6) ? own_ : logs[prng_.below(logs.size())]);
  }

  void add(uint64_t id, const Epochs& source) {
    const int64_t start = prng_.between(0, offsets - 1);
    const int64_t end = std::min(offsets, start + prng_.between(1, prng_.chance(0.2) ? 40 : 10));
    auto entries = entries_of(source, prng_.chance(0.8) ? start : prng_.between(start, end - 1), end);
    if (entries.back().epoch > 0 && prng_.chance(0.3))
      entries.insert(entries.end() - 1, {entries.back().epoch - 1, entries.back().start_offset});
    ModelSegment segment{test_segment(id, start, end, entries), source};
    segment.value.max_timestamp += prng_.chance(0.1) ? 20 : 0;
    segment.value.state = prng_.chance(0.6) ? copy_finished : static_cast<SegmentState>(prng_.below(4));
    segment.was_finished = segment.value.state == copy_finished || (segment.value.state > copy_finished && id % 3 != 0);
    for (const SegmentState state : {copy_started, copy_finished, delete_started, delete_finished})
      if (state <= segment.value.state && (state != copy_finished || segment.was_finished))
        catalog_.apply(segment.value, state);
    if (prng_.chance(0.3)) catalog_.apply(segment.value, copy_started);  // a producer's late retry
    segments_.push_back(std::move(segment));
  }

  // The segment has this log's record at the offset, and an offset that both sides know proves it.
  bool serves(const ModelSegment& segment, int64_t offset) const {
    const RemoteSegment& value = segment.value;
    const int64_t proof = std::max({offset, first_known_, value.epochs.front().start_offset});
    return value.state == copy_finished && offset >= value.start_offset &&
           proof < std::min(value.end_offset, log_end_) && segment.source[proof] == own_[proof];
  }
  bool valid(const ModelSegment& segment) const { return serves(segment, segment.value.end_offset - 1); }

  // The end of the furthest segment that serves the offset, or -1.
  int64_t reach(int64_t offset, bool only_valid) const {
    int64_t best = -1;
    for (const ModelSegment& segment : segments_) {
      int64_t end = offset;
      while (serves(segment, end) && (!only_valid || valid(segment))) ++end;
      if (end > offset) best = std::max(best, end);
    }
    return best;
  }
  int64_t first_served(int64_t offset, bool only_valid) const {
    while (offset < offsets && reach(offset, only_valid) < 0) ++offset;
    return offset;
  }
  uint64_t valid_bytes_from(int64_t offset) const {
    uint64_t bytes = 0;
    for (; offset < offsets; ++offset) bytes += reach(offset, true) < 0 ? 0 : 10;
    return bytes;
  }
  const ModelSegment& model_of(const SegmentPtr& segment) const { return segments_[segment->id.low - 1]; }

  template <class Predicate>
  Ids ids_where(Predicate predicate, int64_t RemoteSegment::* order = &RemoteSegment::start_offset) const {
    Ids ids;
    for (const ModelSegment& segment : segments_)
      if (segment.value.state != delete_finished && predicate(segment.value)) ids.push_back(segment.value.id.low);
    std::ranges::stable_sort(ids, {}, [&](uint64_t id) { return segments_[id - 1].value.*order; });
    return ids;
  }

  template <class Check>
  void for_each_seed(Check check) {
    for (uint64_t seed = 1; seed <= 1000 && !HasFailure(); ++seed) {
      SCOPED_TRACE(fmt::format("seed {}", seed));
      generate(seed);
      check(History{cache_, log_start_, log_end_});
    }
  }

  Prng prng_{0};
  Epochs own_;
  int64_t log_start_ = 0, log_end_ = 0, first_known_ = 0;
  log::LeaderEpochCache cache_;
  std::vector<ModelSegment> segments_;
  TestCatalog catalog_;
};

TEST_F(CatalogModel, reads_find_the_segment_that_agrees_furthest) {
  for_each_seed([&](const History& history) {
    for (int64_t offset = -1; offset <= offsets; ++offset) {
      const auto held = catalog_->holding(history, offset);
      ASSERT_EQ(held ? held->end_offset : -1, reach(offset, false)) << offset;
      const int64_t first = first_served(offset, false);
      const auto next = catalog_->next_from(history, offset);
      ASSERT_EQ(next ? next->end_offset : -1, reach(first, false)) << offset;
      if (!next) continue;
      EXPECT_EQ(std::max(offset, next->segment->start_offset), first);
      EXPECT_EQ(model_of(next->segment).source[next->end_offset - 1], own_[next->end_offset - 1]);
    }
  });
}

TEST_F(CatalogModel, a_chain_has_only_valid_segments_and_no_gap) {
  for_each_seed([&](const History& history) {
    int64_t highest = -1;
    for (int64_t from = 0; from < offsets; ++from) {
      highest = std::max(highest, reach(from, true));
      const int64_t until = prng_.between(from, offsets);
      int64_t offset = from;
      for (const SegmentPtr& segment : catalog_->covering(history, from, until)) {
        ASSERT_TRUE(offset < until && valid(model_of(segment)) && segment->start_offset <= offset);
        ASSERT_EQ(segment->end_offset, reach(offset, true));
        offset = segment->end_offset;
      }
      EXPECT_TRUE(offset >= until || reach(offset, true) < 0);
    }
    EXPECT_EQ(catalog_->uploaded_end(history), highest > log_start_ ? highest : -1);
  });
}

TEST_F(CatalogModel, lookups_without_a_history_see_every_finished_segment) {
  for_each_seed([&](const History&) {
    EXPECT_EQ(ids_of(catalog_->all()), ids_where([](const RemoteSegment&) { return true; }));
    for (int64_t from = 0; from <= offsets; ++from) {
      const auto within = [&](int64_t until) {
        const auto overlaps = [&](const RemoteSegment& segment) {
          return segment.state == copy_finished &&
                 std::max(from, segment.start_offset) < std::min(until, segment.end_offset);
        };
        return ids_where(overlaps, &RemoteSegment::end_offset);
      };
      const int64_t until = from + prng_.between(0, 5);
      EXPECT_EQ(ids_of(catalog_->finished_holding(from)), within(from + 1));
      EXPECT_EQ(catalog_->has_finished_between(from, until), !within(until).empty());
    }
  });
}

TEST_F(CatalogModel, the_deleted_end_has_a_deleted_segment_behind_it) {
  for_each_seed([&](const History& history) {
    // A deleted segment proves a log start above each offset of its epochs up to its own offsets.
    int64_t proven = -1;
    for (const auto& [value, source, was_finished] : segments_) {
      if (!was_finished || value.state == copy_finished) continue;
      for (int64_t deleted = value.epochs.front().start_offset; deleted < value.end_offset; ++deleted)
        for (int64_t offset = first_known_; offset <= deleted && offset < log_end_; ++offset)
          if (own_[offset] == source[deleted]) proven = std::max(proven, offset + 1);
    }
    EXPECT_EQ(catalog_->deleted_end(history), proven);
  });
}

TEST_F(CatalogModel, the_start_after_deletions_hides_no_readable_offset) {
  for_each_seed([&](const History& history) {
    const int64_t local_start = prng_.between(log_start_, log_end_);
    const int64_t limit = std::clamp(catalog_->deleted_end(history), log_start_, local_start);
    const int64_t start = start_after_deletions(*catalog_, history, local_start);
    EXPECT_EQ(start, std::min(limit, first_served(log_start_, false)));
  });
}

TEST_F(CatalogModel, the_interrupted_retention_of_another_history_leaves_no_gap_behind_the_start) {
  for_each_seed([&](const History& history) {
    catalog_ = {};
    for (ModelSegment& segment : segments_) {
      segment.value.state = copy_finished;
      catalog_.add(segment.value);
    }
    int64_t local_start = log_start_;
    while (reach(local_start, false) >= 0) ++local_start;
    const LogStart start{prng_.between(0, offsets), 2 * static_cast<int32_t>(prng_.below(6))};
    const auto leader = epochs_from({{start.leader_epoch, start.offset}});
    std::vector<SegmentPtr> expired = garbage(*catalog_, {leader, start.offset, offsets}, {});
    std::ranges::sort(expired, {}, &RemoteSegment::id);  // The order of the deletions does not matter.
    for (const SegmentPtr& segment : expired) {
      catalog_.apply(*segment, delete_started, {start, DeletionCause::garbage});
      segments_[segment->id.low - 1].value.state = delete_started;
      const int64_t raised = std::max(log_start_, recorded_start(*catalog_, history));
      for (int64_t offset = log_start_; offset < raised; ++offset)
        ASSERT_TRUE(offset < start.offset && (own_[offset] <= start.leader_epoch || reach(offset, false) < 0));
      for (int64_t offset = std::max(raised, first_known_); offset < local_start; ++offset)
        ASSERT_GE(reach(offset, false), 0) << offset;
    }
  });
}

TEST_F(CatalogModel, retention_by_size_keeps_the_limit_and_no_whole_segment_more) {
  for_each_seed([&](const History& history) {
    const RetentionInput input{.retention_bytes = prng_.between(0, 400), .local_bytes_not_uploaded = prng_.below(99)};
    const auto suffices = [&](int64_t start) {
      return valid_bytes_from(start) + input.local_bytes_not_uploaded >= static_cast<uint64_t>(input.retention_bytes);
    };
    const int64_t start = retained_start(*catalog_, history, input);
    EXPECT_TRUE(start == log_start_ || (start > log_start_ && suffices(start) && reach(start - 1, true) >= start));
    const int64_t next = reach(first_served(start, true), true);
    EXPECT_TRUE(next < 0 || !suffices(next));
    EXPECT_EQ(retained_start(*catalog_, {cache_, start, log_end_}, input), start);
    EXPECT_GE(remote_size(*catalog_, history).bytes, valid_bytes_from(log_start_));
    EXPECT_EQ(remote_size(*catalog_, {cache_, 0, log_end_}).bytes, valid_bytes_from(0));
  });
}

TEST_F(CatalogModel, retention_by_time_drops_only_offsets_that_are_expired_or_in_neither_tier) {
  for_each_seed([&](const History& history) {
    const int64_t limit = prng_.between(0, offsets + 20), local_start = prng_.between(log_start_, log_end_);
    const int64_t start =
        retained_start(*catalog_, history, {.retention_ms = 100, .now = {100 + limit}, .local_start = local_start});
    ASSERT_GE(start, log_start_);
    for (int64_t offset = log_start_; offset < start; ++offset) {
      const bool is_expired = std::ranges::any_of(segments_, [&](const ModelSegment& segment) {
        return serves(segment, offset) && segment.value.max_timestamp < limit;
      });
      EXPECT_TRUE(is_expired || (reach(offset, false) < 0 && offset < local_start)) << offset;
    }
    const auto next = catalog_->covering(history, start, start + 1);
    EXPECT_TRUE(next.empty() || next.front()->max_timestamp >= limit);
  });
}

TEST_F(CatalogModel, garbage_has_no_offset_that_is_still_needed) {
  for_each_seed([&](const History& history) {
    const Uuid own_upload{1, prng_.below(20)};
    const int32_t latest = cache_.latest().value_or(log::EpochEntry{}).epoch;
    const auto is_garbage = [&](const RemoteSegment& segment) {
      if (segment.state == delete_started) return true;
      if (segment.id == own_upload || segment.epochs.back().epoch > latest) return false;
      for (int64_t offset = std::max(segment.start_offset, log_start_); offset < segment.end_offset; ++offset)
        if (segment.state == copy_finished || reach(offset, true) < 0) return false;
      return true;
    };
    EXPECT_EQ(ids_of(garbage(*catalog_, history, own_upload)), ids_where(is_garbage));
  });
}

// These walks take one segment at a time.
void expect_totals_of_plain_walks(const PartitionCatalog& catalog, const History& history, int64_t until) {
  RemoteSize size;
  int64_t counted_end = 0;
  catalog.visit_chain(history, history.log_start, [&](const SegmentPtr& segment) {
    const int64_t from = std::max(std::exchange(counted_end, segment->end_offset), segment->start_offset);
    size.bytes += segment->size * (segment->end_offset - from) / (segment->end_offset - segment->start_offset);
    ++size.segments;
    return true;
  });
  EXPECT_EQ(remote_size(catalog, history), size);
  const auto chain = catalog.covering(history, history.log_start, history.log_end);
  EXPECT_EQ(catalog.covered_end(history), chain.empty() ? history.log_start : chain.back()->end_offset);
  int64_t missing = 0;
  for (int64_t offset = history.log_start; offset < until;) {
    const auto next = catalog.next_from(history, offset);
    missing += std::clamp(next ? next->segment->start_offset : until, offset, until) - offset;
    offset = next ? next->end_offset : until;
  }
  EXPECT_EQ(catalog.missing_offsets(history, until), missing);
}

TEST_F(CatalogModel, running_totals_equal_the_plain_walks_after_each_change) {
  for_each_seed([&](const History& history) {
    const auto compare = [&] {
      expect_totals_of_plain_walks(*catalog_, history, log_end_);
      const std::set<Uuid> excluded{{1, prng_.below(50)}, {1, prng_.below(50)}};
      const auto late = epochs_from({{0, prng_.between(0, 9)}, {2, prng_.between(9, 30)}, {6, prng_.between(30, 50)}});
      const History other{prng_.chance(0.5) ? late : cache_, prng_.between(0, 20), prng_.between(20, 50), &excluded};
      expect_totals_of_plain_walks(*catalog_, other, prng_.between(0, offsets));
    };
    const Epochs& source = segments_.empty() ? own_ : segments_.front().source;
    std::vector<RemoteSegment> uploads;
    for (int64_t start = 0; start < offsets; start = uploads.back().end_offset) {
      const int64_t end = std::min(offsets, start + prng_.between(1, 3));
      const int64_t first_known = prng_.chance(0.9) ? start : prng_.between(start, end);
      uploads.push_back(test_segment(20 + uploads.size(), start, end, entries_of(source, first_known, end)));
      if (first_known == end) uploads.back().epochs = {{source[start], end}};
      uploads.back().size = static_cast<int32_t>(prng_.between(1, INT32_MAX));
    }
    const auto any_upload = [&]() -> RemoteSegment& { return uploads[prng_.below(uploads.size())]; };
    if (prng_.chance(0.3)) std::ranges::reverse(uploads);
    while (prng_.chance(0.5)) std::swap(uploads.front(), any_upload());
    if (prng_.chance(0.7)) catalog_ = {};
    for (const RemoteSegment& upload : uploads) {
      catalog_.add(upload);
      compare();
    }
    for (const ModelSegment& overlapping : segments_) {
      catalog_.add(overlapping.value, prng_.chance(0.5) ? copy_finished : delete_finished);
      compare();
      const SegmentState state = prng_.chance(0.5) ? copy_finished : delete_started;
      catalog_.apply(any_upload(), state);
      compare();
    }
  });
}

}  // namespace model_test
}  // namespace castellan::catalog
