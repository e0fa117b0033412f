// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/completions.h"

#include <gtest/gtest.h>

#include <deque>

namespace castellan::io::completions_test {

struct Queue final : Loop, Workers {
  void post(Task task) override { tasks.push_back(std::move(task)); }
  void run(Task task) override { post(std::move(task)); }
  void wake_at(MonotonicTime /*due*/) override {}
  void drain() {
    for (; !tasks.empty(); tasks.pop_front()) tasks.front()();
  }

  std::deque<Task> tasks;
};

TEST(Completions, a_bound_callback_runs_at_once_while_its_owner_exists) {
  Queue queue;
  auto completions = std::make_unique<Completions>(queue, queue);
  int sum = 0;
  const auto add = completions->bind([&sum](int value) { sum += value; });
  add(1);
  completions.reset();
  add(2);
  EXPECT_EQ(sum, 1);
}

TEST(Completions, a_stop_drops_results_that_are_already_posted) {
  Queue queue;
  Completions completions(queue, queue);
  int sum = 0;
  const auto add = completions.on_loop<int>([&sum](const Result<int>& value) { sum += *value; });
  add(1);
  EXPECT_EQ(sum, 0);
  queue.drain();
  add(2);
  completions.stop();
  queue.drain();
  EXPECT_EQ(sum, 1);
}

TEST(Completions, work_and_its_result_need_not_be_copyable) {
  Queue queue;
  const Completions completions(queue, queue);
  int got = 0;
  completions.on_worker([value = std::make_unique<int>(7)] mutable { return std::move(value); },
                        [&got, one = std::make_unique<int>(1)](std::unique_ptr<int> value) { got = *value + *one; });
  queue.drain();
  EXPECT_EQ(got, 8);
}

}  // namespace castellan::io::completions_test
