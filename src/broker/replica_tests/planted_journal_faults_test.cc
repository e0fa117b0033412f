// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The planted faults of the journal that the simulator finds seldom or never. Each test passes only if the fault
// changes its result.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "broker/testing/test_moves.h"
#include "common/base/planted_fault.h"
#include "log/journal/replay.h"

namespace castellan::broker {
namespace planted_journal_faults_test {

using namespace std::chrono_literals;
using Operation = io::MemoryFileSystem::Operation;
using Values = std::vector<std::string>;

// Broker 1 has two records that broker 2 lacks.
struct Diverged : TestCluster {
  Diverged() : TestCluster(2) {
    TestBroker::must(disk(1).sync_directory("/"));
    create_topic("t", {1, 2});
    for (const auto* value : {"a", "b"}) EXPECT_EQ(produce(1, "t", value), ErrorCode::NONE);
    cut_off(2);
    for (const auto* value : {"x", "y"}) EXPECT_EQ(produce(1, "t", value, 1), ErrorCode::NONE);
  }
  void truncate() {
    elect("t", 2, {1, 2});
    reconnect(2);
    run_for(2s);
  }
  Values values_after_power_failure() {
    cut_off(1);
    restart(1, [this] {
      disk(1).fail_when(nullptr);
      disk(1).crash();
    });
    return values(1, "t");
  }
};

TEST(PlantedJournalFault, without_a_cut_truncated_records_return) {
  const auto run = [] {
    Diverged cluster;
    cluster.truncate();
    return cluster.values_after_power_failure();
  };
  EXPECT_EQ(run(), (Values{"a", "b"}));
  const ScopedFault fault(Fault::journal_cut_omitted);
  EXPECT_EQ(run(), (Values{"a", "b", "x", "y"}));
}

TEST(PlantedJournalFault, an_entry_behind_an_unsynced_truncation_loses_a_committed_record) {
  const auto loses_committed_record = [] {
    Diverged cluster;
    cluster.at(1).partitions().flusher().flush(cluster.partition(1, "t"));
    cluster.run_for(1s);
    cluster.disk(1).fail_when([](Operation operation, const std::string& path) {
      return operation == Operation::sync && path.ends_with(".log") ? std::optional(EMFILE) : std::nullopt;
    });
    cluster.truncate();
    EXPECT_EQ(cluster.produce(2, "t", "c", 1), ErrorCode::NONE);
    cluster.run_for(2s);
    const bool is_committed = cluster.partition(2, "t").high_watermark() == 3;
    return is_committed && !std::ranges::contains(cluster.values_after_power_failure(), "c");
  };
  EXPECT_FALSE(loses_committed_record());
  const ScopedFault fault(Fault::journal_entry_before_flush);
  EXPECT_TRUE(loses_committed_record());
}

TEST(PlantedJournalFault, a_replay_that_ignores_epochs_continues_another_history) {
  const log::ReplayFacts facts{
      .batch_offset = 5, .batch_epoch = 1, .preceding_epoch = 1, .log_end = 5, .log_last_epoch = 2};
  EXPECT_EQ(log::decide_replay(facts), log::ReplayAction::conflict);
  const ScopedFault fault(Fault::journal_replay_ignores_epoch);
  EXPECT_EQ(log::decide_replay(facts), log::ReplayAction::append);
}

class PlantedMoveFault : public move_tests::MoveFixture, public testing::WithParamInterface<bool> {};

TEST_P(PlantedMoveFault, a_move_that_compares_recovery_points_ends_with_an_unsynced_copy) {
  std::optional<ScopedFault> fault;
  if (GetParam()) fault.emplace(Fault::move_compares_recovery_points);
  begin();
  // A record arrives during each flush of the copy before its rename.
  bool is_unsynced = false;
  std::optional<bool> was_unsynced_at_swap;
  disk_->fail_when([&](Operation operation, const std::string& path) {
    if (operation == Operation::rename && path == from_ + "/t-0") was_unsynced_at_swap = is_unsynced;
    if (!path.starts_with(to_) || !path.ends_with(".log")) return std::optional<int>();
    if (operation == Operation::write || operation == Operation::sync) is_unsynced = operation == Operation::write;
    if (operation == Operation::sync && path.contains("-future/")) test_->loop.post([this] { put("c"); });
    return std::optional<int>();
  });
  ASSERT_EQ(move("t", to_), ErrorCode::NONE);
  wait_until_moved();
  disk_->fail_when(nullptr);
  EXPECT_EQ(values().back(), "c");
  EXPECT_EQ(was_unsynced_at_swap, GetParam());
}

INSTANTIATE_TEST_SUITE_P(Journal, PlantedMoveFault, testing::Bool());

}  // namespace planted_journal_faults_test
}  // namespace castellan::broker
