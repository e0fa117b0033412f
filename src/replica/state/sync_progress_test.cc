// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/sync_progress.h"

#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "common/base/prng.h"

namespace castellan::partition {
namespace sync_progress_test {

// A log whose appends have one offset each, with its disk and its journal.
class Model {
 public:
  void append(size_t bytes, bool has_room) {
    if (has_room && progress.may_journal(end, bytes)) {
      progress.on_journaled(end, end + 1, bytes);
      queued_.emplace_back(end, bytes);
    }
    progress.require(++end);
    begin_flush(progress.needs_flush());
  }
  void begin_flush(bool is_wanted) {
    if (!is_wanted || flushing_ >= 0) return;
    progress.on_flush_begun(flushing_ = end);
    ++flushes;
  }
  void end_flush(bool succeeds) {
    if (flushing_ < 0) return;
    if (succeeds) flushed_ = flushing_, is_truncation_synced_ = true;
    flushing_ = -1;
    progress.on_flush_ended(succeeds);
    begin_flush(progress.needs_flush());
  }
  void write_entry() {
    if (queued_.empty()) return;
    const auto [offset, bytes] = queued_.front();
    queued_.pop_front();
    if (is_truncation_synced_) journaled_.insert(offset);
    progress.on_journal_written(offset, offset + 1, bytes);
  }
  void fail_journal() {
    queued_.clear();
    progress.on_journal_failed();
    begin_flush(progress.needs_flush());
  }
  void truncate(int64_t offset) {
    end = offset;
    flushed_ = std::min(flushed_, end);
    journaled_.erase(journaled_.lower_bound(end), journaled_.end());
    queued_.clear();
    flushing_ = -1;
    is_truncation_synced_ = false;
    progress.on_truncated(end);
    begin_flush(progress.needs_flush());
  }
  bool is_busy() const { return flushing_ >= 0 || !queued_.empty(); }
  // Returns the log end after a power failure and a replay.
  int64_t end_on_disk() const {
    int64_t found = flushed_;
    while (journaled_.contains(found)) ++found;
    return found;
  }

  SyncProgress progress{0, true};
  int64_t end = 0;
  int flushes = 0;

 private:
  std::deque<std::pair<int64_t, size_t>> queued_;
  std::set<int64_t> journaled_;
  int64_t flushed_ = 0;
  int64_t flushing_ = -1;
  bool is_truncation_synced_ = true;
};

TEST(SyncProgressTest, the_durable_end_never_passes_the_disk_and_reaches_the_log_end) {
  for (uint64_t seed = 0; seed < 2000; ++seed) {
    Prng random(seed);
    Model model;
    for (int step = 0; step < 100; ++step) {
      const uint64_t choice = random.below(20);
      if (choice < 8) model.append(random.chance(0.2) ? 50'000 : 100, random.chance(0.9));
      else if (choice < 13) model.write_entry();
      else if (choice < 17) model.end_flush(random.chance(0.8));
      else if (choice == 17) model.begin_flush(true);
      else if (choice == 18) model.fail_journal();
      else if (random.chance(0.3)) model.truncate(random.between(0, model.end));
      ASSERT_LE(model.progress.durable_end(), model.end_on_disk()) << seed;
      ASSERT_TRUE(model.is_busy() || model.progress.durable_end() == model.end) << seed;
    }
  }
}

TEST(SyncProgressTest, small_appends_return_to_the_journal_during_the_flush_of_a_large_one) {
  Model model;
  model.append(max_journaled_bytes + 1, true);
  model.append(100, true);
  model.write_entry();
  EXPECT_EQ(model.progress.durable_end(), 0);
  EXPECT_FALSE(model.progress.awaits_only_journal());
  model.append(100, true);
  model.end_flush(true);
  EXPECT_EQ(model.progress.durable_end(), 2);
  EXPECT_TRUE(model.progress.awaits_only_journal());
  EXPECT_EQ(model.flushes, 1);
}

TEST(SyncProgressTest, a_background_flush_delays_no_entry) {
  Model model;
  model.append(100, true);
  model.begin_flush(true);
  model.append(100, true);
  model.write_entry();
  model.write_entry();
  EXPECT_EQ(model.progress.durable_end(), 2);
}

}  // namespace sync_progress_test
}  // namespace castellan::partition
