// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "metadata/balance/testing.h"

namespace castellan::balance {
namespace schedule_test {

constexpr auto always = [](const Move& /*move*/) { return true; };

// Partition i goes to the i-th list, and the lists repeat.
std::vector<Move> moves_to(const Model& model, const std::vector<BrokerIds>& targets) {
  std::vector<Move> moves;
  moves.reserve(model.partitions.size());
  for (uint32_t at = 0; at < model.partitions.size(); ++at) moves.push_back({at, targets[at % targets.size()]});
  return moves;
}

TEST(Schedule, limits_what_a_broker_receives_and_counts_the_running_moves) {
  Model model = model_with("--");
  add_partitions(model, 10, {0});
  Schedule schedule(model, {.max_moves_per_broker = 3}, moves_to(model, {{1}}));
  EXPECT_EQ(schedule.take_wave({}, always).size(), 3U);
  EXPECT_EQ(schedule.take_wave(std::vector<Transfer>(2, {0, {1}}), always).size(), 1U);
  EXPECT_EQ(schedule.waiting_bytes(), 600);
  EXPECT_TRUE(schedule.take_wave({}, [](const Move& /*move*/) { return false; }).empty());
}

TEST(Schedule, lets_a_broker_send_twice_as_many_or_one_wide_move) {
  Model model = model_with("----");
  add_partitions(model, 9, {0});
  const Settings one{.max_moves_per_broker = 1};
  EXPECT_EQ(Schedule(model, one, moves_to(model, {{1}, {2}, {3}})).take_wave({}, always).size(), 2U);
  EXPECT_EQ(Schedule(model, one, moves_to(model, {{1, 2, 3}})).take_wave({}, always).size(), 1U);
}

TEST(Schedule, starts_a_move_only_when_an_earlier_one_has_made_room) {
  Model model = model_with("---");
  add_partitions(model, 1, {0});
  add_partitions(model, 1, {1});
  model.brokers[1].capacity = 200;
  for (const bool is_finished : {false, true}) {
    Schedule schedule(model, {}, moves_to(model, {{1}, {2}}));
    const std::vector<Move> first = schedule.take_wave({}, always);
    ASSERT_EQ(first.size(), 1U);
    if (is_finished) schedule.on_finished(first[0]);
    else schedule.on_abandoned(first[0]);
    EXPECT_EQ(schedule.take_wave({}, always).size(), is_finished ? 1U : 0U);
  }
}

TEST(Schedule, keeps_a_request_within_its_limit) {
  Model model = model_with("---");
  add_partitions(model, 3000, {0, 1});
  EXPECT_EQ(Schedule(model, {}, moves_to(model, {{1, 0}})).take_wave({}, always).size(), Schedule::max_moves_per_wave);
}

}  // namespace schedule_test
}  // namespace castellan::balance
