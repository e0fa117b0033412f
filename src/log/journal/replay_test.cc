// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/journal/journal_testing.h"
#include "log/segment.h"
#include "system/io/space_limited_files.h"

namespace castellan::log {
namespace replay_test {

using History = std::vector<int32_t>;  // the leader epoch of each offset

// Returns all histories of up to four records in three epochs.
std::vector<History> all_histories() {
  std::vector<History> all{{}};
  for (size_t i = 0; all[i].size() < 4; ++i) {
    for (int32_t epoch = all[i].empty() ? 0 : all[i].back(); epoch < 3; ++epoch) {
      all.push_back(all[i]);
      all.back().push_back(epoch);
    }
  }
  return all;
}

// One leader writes each epoch, so logs with the same epoch at one offset are equal up to it.
bool can_coexist(const History& left, const History& right) {
  bool have_diverged = false;
  for (size_t i = 0; i < std::min(left.size(), right.size()); ++i) {
    if (left[i] == right[i] && have_diverged) return false;
    have_diverged |= left[i] != right[i];
  }
  return true;
}

ReplayAction expected_action(const History& log, const History& journaled, size_t settled_end) {
  const size_t offset = journaled.size() - 1;
  const auto agree_below = [&](size_t end) { return std::equal(log.begin(), log.begin() + end, journaled.begin()); };
  if (offset > log.size()) return ReplayAction::behind_gap;
  if (offset == log.size()) return agree_below(offset) ? ReplayAction::append : ReplayAction::conflict;
  return offset < settled_end || agree_below(offset + 1) ? ReplayAction::skip : ReplayAction::conflict;
}

TEST(DecideReplay, a_batch_is_appended_only_to_its_own_history_and_dropped_only_if_the_log_has_had_it) {
  const auto epoch_at = [](const History& history, size_t at) { return at < history.size() ? history[at] : -1; };
  std::map<ReplayAction, int> seen;
  for (const History& log : all_histories()) {
    for (const History& journaled : all_histories()) {
      if (journaled.empty() || !can_coexist(log, journaled)) continue;
      for (size_t settled_end = 0; settled_end <= log.size(); ++settled_end) {
        const size_t offset = journaled.size() - 1;
        ReplayFacts facts{.batch_offset = static_cast<int64_t>(offset),
                          .batch_epoch = journaled.back(),
                          .preceding_epoch = epoch_at(journaled, offset - 1),
                          .settled_end = static_cast<int64_t>(settled_end),
                          .log_end = std::ssize(log),
                          .log_epoch_at_batch = epoch_at(log, offset),
                          .log_last_epoch = epoch_at(log, log.size() - 1)};
        const ReplayAction action = decide_replay(facts);
        ASSERT_EQ(action, expected_action(log, journaled, settled_end))
            << testing::PrintToString(log) << " " << testing::PrintToString(journaled) << " " << settled_end;
        ++seen[action];
        facts.is_after_other_program = true;
        EXPECT_EQ(decide_replay(facts), offset < log.size() ? action : ReplayAction::conflict);
        facts.log_has_batch = false;
        EXPECT_EQ(decide_replay(facts), offset < settled_end ? ReplayAction::skip : ReplayAction::conflict);
      }
    }
  }
  EXPECT_EQ(seen.size(), 4U);
}

class Replay : public JournalTest {
 protected:
  // Leaves a log that has records of these epochs on disk.
  void flush_log(const History& epochs) {
    const auto log = bench_.open();
    for (const int32_t epoch : epochs) ASSERT_TRUE(log->append_as_follower(batch_at(log->log_end_offset(), epoch), {}));
    ASSERT_TRUE(log->flush());
  }

  ReadEntries entries() const {
    return [this](const VisitEntry& visit) { return journal_->read_entries(first_partition, visit); };
  }

  Result<std::unique_ptr<Log>> open(OpenOptions options = {}) {
    options.journal = entries();
    return Log::open(bench_.files, bench_.directory, bench_.config, options);
  }

  // Returns the names of the files with kept records, each with its number of batches.
  std::map<std::string, size_t> kept() const {
    std::map<std::string, size_t> found;
    for (const auto& entry : bench_.files.list(bench_.directory).value()) {
      if (!entry.name.ends_with(truncated_suffix)) continue;
      found[entry.name] = bench_.files.read_file(bench_.path(entry.name)).value().size() / batch_at(0).size();
    }
    return found;
  }
};

TEST_F(Replay, it_appends_what_the_log_lacks_with_its_epochs_and_rolls_and_can_be_repeated) {
  bench_.config.segment_bytes = 200;
  flush_log({0, 0});
  write(first_partition, 1, 4);
  write(first_partition, 4, 8, 3);
  for (int round = 0; round < 3; ++round) {
    if (round < 2) lose_power();
    const auto log = open({.high_watermark = 7}).value();
    EXPECT_EQ(bench_.records(*log).size(), 8U);
    EXPECT_EQ(log->leader_epochs().latest(), (EpochEntry{3, 4}));
    EXPECT_EQ(log->high_watermark(), 7);
    EXPECT_EQ(log->segments().count(), 4U);
    EXPECT_LT(log->recovery_point(), 8);
  }
  EXPECT_TRUE(kept().empty());
}

TEST_F(Replay, an_only_replica_skips_no_offset_that_the_journal_has) {
  flush_log({0});
  write(first_partition, 1, 4);
  const auto log = open({.recovery_point = 1, .high_watermark = 4, .known_end = 4, .only_replica = true}).value();
  EXPECT_EQ(bench_.records(*log).size(), 4U);
  EXPECT_EQ(log->lost_end(), 0);
}

TEST_F(Replay, a_stored_log_start_may_lie_behind_the_segments_end) {
  flush_log({0});
  write(first_partition, 1, 5);
  const auto log = open({.log_start_offset = 3}).value();
  EXPECT_EQ(log->log_start_offset(), 3);
  EXPECT_EQ(bench_.records(*log).size(), 2U);
  EXPECT_EQ(log->leader_epochs().entries(), (std::vector<EpochEntry>{{0, 3}}));
}

TEST_F(Replay, a_retry_of_a_replayed_batch_is_a_duplicate) {
  flush_log({0});
  Bytes batch =
      bench_.batch(1, {.base_offset = 1, .leader_epoch = 0, .producer_id = 9, .producer_epoch = 0, .base_sequence = 0});
  ASSERT_TRUE(journal_->add({first_partition, 1, 2, 0, batch}, {}));
  work();
  EXPECT_TRUE(open().value()->append_as_leader(batch, 1, {}).value().duplicate);
}

TEST_F(Replay, after_a_clean_shutdown_of_another_program_it_appends_nothing) {
  flush_log({0, 0});
  write(first_partition, 1, 4);
  EXPECT_EQ(open({.clean_shutdown = true, .recovery_point = 2}).value()->log_end_offset(), 2);
  EXPECT_EQ(kept(), (std::map<std::string, size_t>{{"00000000000000000002.committed.0.truncated", 2}}));
}

TEST_F(Replay, it_may_use_the_reserve_of_the_volume) {
  class NearlyFull final : public io::ForwardingFiles {
    using ForwardingFiles::ForwardingFiles;
    Result<io::DiskSpace> disk_space(const std::string& /*path*/) const override {
      return io::DiskSpace{1 << 30, 1 << 20};
    }
  } volume(bench_.files);
  io::SpaceLimitedFiles limited(volume, clock(), {"/data"});
  flush_log({0});
  write(first_partition, 1, 4);
  const auto log = Log::open(limited, bench_.directory, bench_.config, {.journal = entries()}).value();
  EXPECT_EQ(log->log_end_offset(), 4);
  EXPECT_TRUE(io::is_no_space(bench_.try_append(*log, 1).error()));
}

TEST_F(Replay, a_reopened_log_does_not_get_back_what_it_has_truncated) {
  flush_log({0});
  write(first_partition, 1, 5);
  EXPECT_EQ(open({.journal_end = 3}).value()->log_end_offset(), 3);
  EXPECT_TRUE(kept().empty());
}

TEST_F(Replay, records_that_another_program_has_overwritten_are_kept_for_the_operator) {
  flush_log({0, 0, 1, 1});
  write(first_partition, 1, 7);
  EXPECT_EQ(open().value()->log_end_offset(), 4);
  EXPECT_EQ(kept(), (std::map<std::string, size_t>{{"00000000000000000002.committed.0.truncated", 5}}));
}

TEST_F(Replay, records_that_another_release_has_skipped_are_kept_for_the_operator) {
  flush_log({0, 0});
  write(first_partition, 2, 7);
  ASSERT_TRUE(bench_.open()->continue_at(5, {}));
  EXPECT_EQ(open({.only_replica = true}).value()->log_end_offset(), 5);
  EXPECT_EQ(kept(), (std::map<std::string, size_t>{{"00000000000000000002.committed.0.truncated", 5}}));
}

TEST_F(Replay, an_old_conflict_does_not_take_the_records_of_a_later_leader) {
  flush_log({0, 0, 1, 1});
  const Bytes old = batch_at(3, 0);
  const Bytes later = batch_at(4, 2);
  const ReadEntries read = [&](const VisitEntry& visit) -> Result<void> {
    TRY_VOID(visit({.first_offset = 3, .end_offset = 4, .preceding_epoch = 0, .batches = old}));
    return visit({.first_offset = 4, .end_offset = 5, .preceding_epoch = 1, .batches = later});
  };
  EXPECT_EQ(Log::open(bench_.files, bench_.directory, bench_.config, {.journal = read}).value()->log_end_offset(), 5);
  EXPECT_EQ(kept(), (std::map<std::string, size_t>{{"00000000000000000003.committed.0.truncated", 1}}));
}

TEST_F(Replay, a_batch_that_the_active_segment_of_a_compacted_log_lacks_is_no_conflict) {
  bench_.config.cleanup_compact = true;
  flush_log({0});
  {
    const auto copy = bench_.open();
    ASSERT_TRUE(copy->append_as_follower(batch_at(3, 0), {}));
    ASSERT_TRUE(copy->flush());
  }
  write(first_partition, 1, 6);
  EXPECT_EQ(open().value()->log_end_offset(), 6);
  EXPECT_TRUE(kept().empty());
}

TEST_F(Replay, records_behind_a_gap_expire_unless_the_journal_is_damaged) {
  flush_log({0});
  write(first_partition, 5, 7);
  EXPECT_EQ(open().value()->log_end_offset(), 1);
  EXPECT_EQ(open({.is_journal_damaged = true}).value()->log_end_offset(), 1);
  EXPECT_EQ(kept(), (std::map<std::string, size_t>{{"00000000000000000005.0.truncated", 2},
                                                   {"00000000000000000005.committed.0.truncated", 2}}));
}

TEST_F(Replay, without_space_the_open_fails_and_the_next_one_succeeds) {
  flush_log({0});
  write(first_partition, 1, 4);
  bench_.files.set_capacity(1);
  EXPECT_TRUE(io::is_no_space(open().error()));
  bench_.files.set_capacity(1 << 30);
  EXPECT_EQ(open().value()->log_end_offset(), 4);
}

TEST_F(Replay, entries_in_the_folder_are_replayed_flushed_and_removed) {
  flush_log({0});
  write(first_partition, 1, 4);
  ASSERT_TRUE(move_entries_to_folder(bench_.files, bench_.directory, entries()));
  journal_->cut(first_partition, 0);
  work();
  lose_power();
  const std::string file = bench_.path("00000000000000000001.0.journal");
  flip(file, 43);
  EXPECT_EQ(open().error().message,
            file + " is damaged at byte 0. To continue without its later records, remove that file");
  flip(file, 43);
  EXPECT_EQ(open({.clean_shutdown = true}).value()->recovery_point(), 4);
  lose_power();
  EXPECT_FALSE(bench_.files.exists(file));
  EXPECT_EQ(open().value()->log_end_offset(), 4);
}

}  // namespace replay_test
}  // namespace castellan::log
