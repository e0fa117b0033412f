// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/waiting.h"

#include <gtest/gtest.h>

#include <deque>

namespace castellan::store {
namespace waiting_test {

struct Probe : Waiting {
  using Waiting::take_changed;
  using Waiting::Waiting;
  bool try_complete() override {
    ++looks;
    return complete;
  }
  void expire() override { ++expired; }
  bool complete = false;
  int looks = 0;
  int expired = 0;
};

struct WaitingTest : testing::Test, io::Loop {
  void post(Task task) override { tasks.push_back(std::move(task)); }
  void wake_at(MonotonicTime /*due*/) override {}
  void run() {
    for (; !tasks.empty(); tasks.pop_front()) tasks.front()();
  }

  std::deque<Task> tasks;
  Deadlines deadlines;
  WaitingList a, b;
  std::shared_ptr<Probe> probe = std::make_shared<Probe>(*this);
};

TEST_F(WaitingTest, is_looked_at_when_one_of_its_partitions_moves_until_it_is_done) {
  probe->watch(a), probe->watch(b);
  probe->start(deadlines, {100});
  a.look(), run();
  EXPECT_EQ(probe->looks, 1);
  probe->complete = true;
  b.look(), run();
  EXPECT_TRUE(probe->done());
  a.look(), b.look(), run();
  EXPECT_EQ(probe->looks, 2);
  EXPECT_TRUE(a.empty() && b.empty());
  EXPECT_EQ(deadlines.size(), 0U);
}

TEST_F(WaitingTest, runs_after_the_changes_and_once_for_all_of_them) {
  std::vector<WaitingList> lists(100);
  for (size_t i = 0; i < lists.size(); ++i) probe->watch(lists[i], 1000 + i);
  lists[7].look(), lists[3].look(), lists[7].look();
  EXPECT_EQ(probe->looks, 0);
  run();
  EXPECT_EQ(probe->looks, 1);
  EXPECT_EQ(probe->take_changed(), (std::vector<size_t>{1007, 1003}));
  lists[3].look();
  EXPECT_EQ(probe->take_changed(), std::vector<size_t>{1003});
}

TEST_F(WaitingTest, a_new_log_end_wakes_only_followers) {
  const auto follower = std::make_shared<Probe>(*this, Sees::log_end);
  probe->watch(a), follower->watch(a);
  a.look_at_log_end(), run();
  EXPECT_EQ(probe->looks, 0);
  a.look(), run();
  EXPECT_EQ(probe->looks, 1);
  EXPECT_EQ(follower->looks, 2);
}

TEST_F(WaitingTest, expires_once_and_leaves_its_lists) {
  probe->watch(a);
  probe->start(deadlines, {100});
  deadlines.run_due({100});
  EXPECT_EQ(probe->expired, 1);
  EXPECT_TRUE(a.empty());
  probe->complete = true;
  probe->look();
  EXPECT_EQ(probe->looks, 0);
}

TEST_F(WaitingTest, a_change_before_the_deadline_counts_though_its_task_has_not_run) {
  probe->watch(a);
  probe->start(deadlines, {100});
  probe->complete = true;
  a.look();
  deadlines.run_due({100}), run();
  EXPECT_EQ(probe->looks, 1);
  EXPECT_EQ(probe->expired, 0);
}

TEST_F(WaitingTest, goes_on_where_it_still_waits_when_a_partition_goes) {
  {
    WaitingList goes;
    probe->watch(goes), probe->watch(a);
    probe->start(deadlines, {100});
  }
  probe->complete = true;
  a.look(), run();
  EXPECT_TRUE(probe->done());
  EXPECT_TRUE(a.empty());
}

TEST_F(WaitingTest, leaves_its_lists_when_it_is_destroyed) {
  probe->watch(a), probe->watch(a);
  a.look();
  probe.reset();
  EXPECT_TRUE(a.empty());
  run();
}

TEST_F(WaitingTest, a_change_between_its_look_and_its_registration_counts) {
  const uint64_t seen_a = a.changes(), seen_b = b.changes();
  b.look();
  probe->watch(a, 1, seen_a);
  run();
  EXPECT_EQ(probe->looks, 0);
  probe->watch(b, 2, seen_b);
  run();
  EXPECT_EQ(probe->looks, 1);
  EXPECT_EQ(probe->take_changed(), std::vector<size_t>{2});
}

TEST_F(WaitingTest, a_watch_reports_one_change_for_each_start) {
  int changes = 0;
  ChangeWatch watch([&] { ++changes; });
  EXPECT_FALSE(watch.is_watching());
  watch.start(a, Sees::committed);
  a.look_at_log_end();
  EXPECT_TRUE(watch.is_watching());
  a.look(), a.look();
  EXPECT_EQ(changes, 1);
  EXPECT_FALSE(watch.is_watching());
  watch.start(a, Sees::log_end);
  watch.start(b, Sees::log_end);
  a.look();
  EXPECT_EQ(changes, 1);
  b.look_at_log_end();
  EXPECT_EQ(changes, 2);
}

TEST_F(WaitingTest, a_watch_leaves_any_place_of_its_list_and_outlives_the_list) {
  for (const int destroyed : {0, 1, 2}) {
    std::string reported;
    std::vector<std::unique_ptr<ChangeWatch>> watches;
    WaitingList list;
    for (const char name : {'0', '1', '2'}) {
      watches.push_back(std::make_unique<ChangeWatch>([&reported, name] { reported += name; }));
      watches.back()->start(list, Sees::committed);
    }
    watches[destroyed].reset();
    list.look();
    EXPECT_EQ(reported, std::string("210").erase(2 - destroyed, 1));
    watches[(destroyed + 1) % 3]->start(list, Sees::committed);
  }
}

}  // namespace waiting_test
}  // namespace castellan::store
