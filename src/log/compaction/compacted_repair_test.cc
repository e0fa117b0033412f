// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The repair of a compacted log copies the leader's whole log. The two states of compaction never mix.

#include "log/replica_testing.h"

namespace castellan::log {
namespace compacted_repair_test {

constexpr auto whole_log = RepairTask::Purpose::repair_whole_log;

// Keys k and a to e in three sealed segments, and z in the active one. The second segment overwrites k.
struct CompactedPair {
  CompactedPair() {
    for (Replica* replica : {&follower, &leader}) {
      for (const auto* key : {"k", "a", "k", "b", "c", "d"}) {
        replica->data(key, fmt::format("at {}", replica->log->log_end_offset()));
        if (replica->log->log_end_offset() % 2 == 0) replica->roll();
      }
      replica->data("z", "1");
      replica->set_segment_bytes(200);
    }
  }
  void expect_same_batches() {
    EXPECT_TRUE(follower.log->integrity().damaged_ranges().empty());
    EXPECT_EQ(follower.read_all(*follower.log), leader.read_all(*leader.log));
  }

  Replica follower, leader;
};

TEST(CompactedRepair, takes_the_leaders_log_whichever_of_them_is_compacted) {
  for (const bool leader_is_compacted : {false, true}) {
    for (const int64_t damaged : {1, 2, 6}) {
      CompactedPair pair;
      (leader_is_compacted ? pair.leader : pair.follower).compact(1);
      pair.follower.damage({damaged});
      pair.follower.repair_from(pair.leader, whole_log);
      pair.expect_same_batches();
    }
  }
}

TEST(CompactedRepair, replaces_only_the_segment_if_the_leader_has_its_original_batches) {
  CompactedPair pair;
  const auto before = pair.follower.read_all(*pair.follower.log);
  pair.leader.compact(1);
  pair.follower.damage({3});
  pair.follower.repair_from(pair.leader);
  EXPECT_EQ(pair.follower.read_all(*pair.follower.log), before);
}

TEST(CompactedRepair, copies_the_log_if_the_leader_has_compacted_the_damaged_batch_away) {
  CompactedPair pair;
  pair.leader.compact(1);
  pair.follower.damage({0});
  pair.follower.repair_from(pair.leader);
  pair.expect_same_batches();
}

TEST(CompactedRepair, goes_on_to_the_successors_of_the_batches_that_the_leader_has_removed) {
  CompactedPair pair;
  pair.leader.data("a", "behind the follower's end");
  pair.leader.roll();
  pair.leader.compact(1);
  pair.follower.damage({3});
  pair.follower.repair_from(pair.leader, whole_log);
  pair.expect_same_batches();
  EXPECT_EQ(pair.follower.log->log_end_offset(), 8);
}

TEST(CompactedRepair, takes_the_old_batch_where_the_leader_is_damaged) {
  CompactedPair pair;
  const auto intact = pair.leader.read_all(*pair.leader.log);
  pair.leader.damage({1, 6});
  pair.leader.stop();
  pair.leader.start();
  pair.follower.damage({0, 4});
  pair.follower.repair_from(pair.leader, whole_log);
  EXPECT_EQ(pair.follower.read_all(*pair.follower.log), intact);
}

TEST(CompactedRepair, leaves_what_both_have_lost_as_damage_and_keeps_its_bytes) {
  CompactedPair pair;
  pair.leader.damage({3});
  pair.leader.stop();
  pair.leader.start();
  pair.follower.damage({0, 3});
  pair.follower.repair_from(pair.leader, whole_log);
  const auto& damage = pair.follower.log->integrity().damaged_ranges();
  ASSERT_EQ(damage.size(), 1U);
  EXPECT_EQ(std::pair(damage[0].first_offset, damage[0].end_offset), std::pair(int64_t{3}, int64_t{4}));
  const auto names = pair.follower.files.list(pair.follower.directory).value();
  EXPECT_EQ(std::ranges::count_if(names, [](const auto& one) { return one.name.starts_with("damaged-offset-3"); }), 1);
}

TEST(CompactedRepair, is_not_installed_after_an_append) {
  CompactedPair pair;
  pair.follower.damage({1});
  pair.follower.stop();
  pair.follower.start();
  const auto task = pair.follower.copy_from(pair.leader, whole_log);
  pair.follower.data("y", "1");
  EXPECT_FALSE(task->is_current(*pair.follower.log));
}

TEST(CompactedRepair, an_installation_that_fails_at_any_step_leaves_the_old_log_or_the_new_one) {
  for (const bool loses_power : {false, true}) {
    bool installed = false;
    for (int failing = 0; !installed; ++failing) {
      SCOPED_TRACE(fmt::format("operation {}, power failure {}", failing, loses_power));
      CompactedPair pair;
      Replica& follower = pair.follower;
      pair.leader.compact(1);
      follower.damage({3});
      follower.stop();
      follower.start();
      const auto task = follower.copy_from(pair.leader, whole_log);
      follower.stop();
      ASSERT_TRUE(follower.files.open(follower.path(segment_file_name(4, ".log.cleaned")), io::OpenMode::create));
      follower.files.fail_when([=, operations = 0](auto /*operation*/, const std::string& /*path*/) mutable {
        const int number = operations++;
        return number == failing || (loses_power && number > failing) ? std::optional(EIO) : std::nullopt;
      });
      installed = task->install().has_value();
      task->discard();
      follower.files.fail_when(nullptr);
      Prng random(failing);
      if (loses_power) follower.files.crash(&random);
      follower.options.clean_shutdown = false;
      follower.start();
      if (follower.log->read(0, 1, 7, true)->first_offset == 0) {
        ASSERT_EQ(follower.log->integrity().damaged_ranges().size(), 1U);
        EXPECT_EQ(follower.log->integrity().damaged_ranges()[0].first_offset, 3);
      } else {
        EXPECT_EQ(follower.read_all(*follower.log), pair.leader.read_all(*pair.leader.log));
      }
    }
  }
}

TEST(CompactedRepair, of_a_lost_abort_marker_leaves_its_transaction_aborted) {
  Replica follower, leader;
  for (Replica* replica : {&follower, &leader}) {
    replica->data("a", "aborted", 7);
    replica->roll();
    replica->marker(7, 0, false);
    replica->roll();
    replica->data("b", "1");
  }
  follower.stop();
  for (const auto suffix : {log_suffix, transaction_index_suffix})
    ASSERT_TRUE(follower.files.remove(follower.path(segment_file_name(1, suffix))));
  follower.start();
  follower.repair_from(leader, whole_log);
  EXPECT_EQ(follower.log->aborted_transactions(0, *follower.log->read(0, 1000, 3, true))->size(), 1U);
}

// The follower has copied a compacted log, and could not see where epoch 1 began.
TEST(CompactedRepair, corrects_the_start_of_an_epoch) {
  Replica follower, leader;
  for (const auto& [offset, epoch] : {std::pair(0, 0), {1, 1}, {2, 1}, {3, 1}, {4, 4}}) {
    const Bytes batch = leader.batch(1, {.base_offset = offset, .leader_epoch = epoch});
    ASSERT_TRUE(leader.log->append_as_follower(batch, leader.now));
    ASSERT_TRUE(offset == 1 || offset == 2 || follower.log->append_as_follower(batch, leader.now));
  }
  follower.damage({0});
  follower.repair_from(leader, whole_log);
  EXPECT_EQ(follower.log->leader_epochs().entries(), (std::vector<EpochEntry>{{0, 0}, {1, 1}, {4, 4}}));
}

}  // namespace compacted_repair_test
}  // namespace castellan::log
