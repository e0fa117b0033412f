// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/state_shard.h"

#include <gtest/gtest.h>

#include "common/base/prng.h"

namespace castellan::share {
namespace state_shard_test {

using namespace std::chrono_literals;
using enum DeliveryState;

const TopicId topic{Uuid{7, 7}};
const Key key{"g", topic, 0};

TEST(Combine, SaysOfEachOffsetWhatTheStrongestBatchSays) {
  Prng prng(1);
  const auto at = [](std::span<const StateBatch> batches, int64_t offset) {
    std::pair<int16_t, DeliveryState> strongest{-1, available};
    for (const auto& [first, last, state, count] : batches) {
      if (first <= offset && offset <= last) strongest = std::max(strongest, {count, state});
    }
    return strongest;
  };
  for (int round = 0; round < 2000; ++round) {
    std::vector<StateBatch> batches(prng.below(8));
    for (auto& batch : batches)
      batch = {prng.between(0, 20), prng.between(0, 30), prng.chance(0.5) ? available : archived,
               static_cast<int16_t>(prng.below(3))};
    const int64_t start = prng.between(-1, 10);
    const auto combined = combine(batches, {}, start);
    for (int64_t offset = 0; offset <= 31; ++offset)
      ASSERT_EQ(at(combined, offset), at(batches, offset < start ? -1 : offset));
    for (size_t i = 1; i < combined.size(); ++i) {
      ASSERT_LT(combined[i - 1].last_offset, combined[i].first_offset);
      ASSERT_NE(at(combined, combined[i].first_offset - 1), at(combined, combined[i].first_offset));
    }
  }
}

struct ShareState : testing::Test {
  ShareState() {
    image::Topic known;
    for (const int32_t index : {0, 1, 2}) known.partitions.set(index, image::Partition{});
    configuration.topics.by_id.set(topic, known);
    configuration.updates_per_snapshot = 3;
    shard.finish_loading(now);
  }

  void perform() {
    for (auto actions = shard.take_actions(); !actions.empty(); actions = shard.take_actions()) {
      for (const auto& action : actions) {
        if (const auto* given = std::get_if<StateShard::Response>(&action)) result = given->state;
        if (const auto* prune = std::get_if<StateShard::Prune>(&action)) log_start = prune->offset;
        const auto* append = std::get_if<runtime::Append>(&action);
        if (!append) continue;
        const Result<int64_t> offset = std::ssize(log);
        shard.step(now, runtime::Appended{append->id, appends ? offset : fail(ErrorCode::NOT_ENOUGH_REPLICAS, "")});
        if (appends) log.insert(log.end(), append->records.begin(), append->records.end());
        if (commits) shard.step(now, runtime::CommittedUpTo{std::ssize(log)});
      }
    }
  }
  // OPERATION_NOT_ATTEMPTED: no response yet.
  ErrorCode call(Operation operation, const State& state = {}, const Key& of = key) {
    result = fail(ErrorCode::OPERATION_NOT_ATTEMPTED, "");
    shard.call(now, 1, {operation, of, state});
    perform();
    return result ? ErrorCode::NONE : result.error().code;
  }
  void pass(std::chrono::milliseconds time) {
    now = {now.monotonic + time, now.wall + time};
    shard.step(now, runtime::Tick{});
    perform();
  }

  Now now;
  StateShard::Configuration configuration;
  StateShard shard{configuration};
  std::vector<runtime::Record> log;
  int64_t log_start = 0;
  bool appends = true;
  bool commits = true;
  Result<State> result;
};

TEST_F(ShareState, RefusesWhatCannotBeAndWhoIsOutOfDate) {
  EXPECT_EQ(call(Operation::read), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(call(Operation::initialize, {.state_epoch = -1}), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(call(Operation::initialize, {}, {"g", topic, -1}), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(call(Operation::initialize, {}, {std::string(40000, 'g'), topic, 0}), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(call(Operation::initialize, {}, {"g", topic, 3}), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(call(Operation::initialize, {.state_epoch = 2}), ErrorCode::NONE);
  EXPECT_EQ(call(Operation::initialize, {.state_epoch = 1}), ErrorCode::FENCED_STATE_EPOCH);
  EXPECT_EQ(call(Operation::write, {.state_epoch = 1}), ErrorCode::FENCED_STATE_EPOCH);
  EXPECT_EQ(call(Operation::write, {.state_epoch = 2, .state_batches = {{5, 4}}}), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(call(Operation::read, {.leader_epoch = -1}), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(call(Operation::read, {.leader_epoch = 4}), ErrorCode::NONE);
  EXPECT_EQ(call(Operation::initialize, {.state_epoch = 3}), ErrorCode::NONE);
  EXPECT_EQ(call(Operation::write, {.state_epoch = 3, .leader_epoch = 3}), ErrorCode::FENCED_LEADER_EPOCH);
}

TEST_F(ShareState, ALateWriteTakesNothingBack) {
  call(Operation::initialize);
  const State later{.start_offset = 10, .delivery_complete_count = 2, .state_batches = {{11, 12, acknowledged, 2}}};
  call(Operation::write, later);
  call(Operation::write, {.start_offset = 5, .delivery_complete_count = 4, .state_batches = {{11, 12, available, 1}}});
  call(Operation::read);
  EXPECT_EQ(result, later);
}

TEST_F(ShareState, AnEpochIsInitializedAgainOnlyUntilALeaderHasUsedIt) {
  call(Operation::initialize, {.start_offset = 3});
  call(Operation::initialize, {.start_offset = 0});
  call(Operation::read_summary);
  EXPECT_EQ(result->start_offset, 0);
  call(Operation::write, {.start_offset = 10});
  EXPECT_EQ(call(Operation::initialize, {.start_offset = 0}), ErrorCode::NONE);
  call(Operation::read_summary);
  EXPECT_EQ(result->start_offset, 10);
}

TEST_F(ShareState, NobodyHearsOfWhatIsNotCommitted) {
  commits = false;
  EXPECT_EQ(call(Operation::initialize), ErrorCode::OPERATION_NOT_ATTEMPTED);
  pass(5s);
  EXPECT_EQ(result.error().code, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(call(Operation::read_summary), ErrorCode::OPERATION_NOT_ATTEMPTED);
  shard.resign();
  perform();
  EXPECT_EQ(result.error().code, ErrorCode::NOT_COORDINATOR);
}

TEST_F(ShareState, IdleStateIsWrittenOnceMoreAndGoesWithItsTopic) {
  call(Operation::initialize);
  for (int i = 0; i < 4; ++i) pass(5min);
  EXPECT_EQ(log.size(), 2U);
  EXPECT_EQ(log_start, 1);
  configuration.topics = {};
  pass(5min);
  EXPECT_EQ(log.back(), tombstone_record(key));
}

TEST_F(ShareState, UnknownRecordsAreSkippedAndDamagedOnesAreNot) {
  EXPECT_TRUE(shard.load({.key = Bytes{0, 9}}, {}));
  EXPECT_FALSE(shard.load({.key = Bytes{0, 0, 1}}, {}));
}

TEST_F(ShareState, WhatIsLeftOfTheLogAlwaysGivesWhatIsInMemory) {
  Prng prng(2);
  for (int32_t step = 0; step < 5000; ++step) {
    appends = prng.chance(0.9);
    const int64_t first = step + prng.between(0, 30);
    const auto operation = prng.chance(0.7) ? Operation::write : static_cast<Operation>(prng.below(5));
    call(operation, {step / 50, step / 20, step, step % 7, {{first, first + 3, acknowledged, 1}}},
         {"g", topic, static_cast<int32_t>(prng.below(3))});
    if (prng.chance(0.01)) shard.on_topics_deleted(now, {topic});
    pass(std::chrono::seconds(prng.below(60)));

    StoredStates loaded;
    for (const auto& record : std::span(log).subspan(static_cast<size_t>(log_start)))
      ASSERT_TRUE(replay({.key = record.key, .value = record.value}, loaded));
    ASSERT_EQ(loaded.size(), shard.states().size()) << step;
    for (const auto& [of, stored] : shard.states()) ASSERT_EQ(loaded[of].state, stored.state) << step;
  }
  EXPECT_GT(log_start, std::ssize(log) - 100);
}

}  // namespace state_shard_test
}  // namespace castellan::share
