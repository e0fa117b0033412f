// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/parallel_workers.h"

#include <gtest/gtest.h>

#include <array>

namespace castellan::io {
namespace parallel_workers_test {

struct Thread : Workers {
  void run(Task task) override { tasks.push_back(std::move(task)); }
  void step() {
    const auto task = std::move(tasks.front());
    tasks.pop_front();
    task();
  }
  std::deque<Task> tasks;
};

struct ParallelWorkersTest : testing::Test {
  void add(int count) {
    for (int i = 0; i < count; ++i) workers.run([this] { ++done; });
  }
  std::vector<size_t> queued() const {
    return {threads[0].tasks.size(), threads[1].tasks.size(), threads[2].tasks.size()};
  }

  std::array<Thread, 3> threads;
  ParallelWorkers workers{[this](size_t number) { return number < threads.size() ? &threads[number] : nullptr; }};
  int done = 0;
};

TEST_F(ParallelWorkersTest, uses_no_more_threads_than_tasks_or_than_exist) {
  workers.set_threads(5);
  add(1);
  EXPECT_EQ(queued(), (std::vector<size_t>{1, 0, 0}));
  add(9);
  EXPECT_EQ(queued(), (std::vector<size_t>{1, 1, 1}));
}

TEST_F(ParallelWorkersTest, a_slow_thread_holds_up_one_task_only) {
  workers.set_threads(2);
  add(10);
  while (!threads[1].tasks.empty()) threads[1].step();
  EXPECT_EQ(done, 9);
}

TEST_F(ParallelWorkersTest, the_number_of_threads_changes_while_tasks_wait) {
  add(10);
  EXPECT_EQ(queued(), (std::vector<size_t>{1, 0, 0}));
  workers.set_threads(3);
  EXPECT_EQ(queued(), (std::vector<size_t>{1, 1, 1}));
  workers.set_threads(1);
  for (Thread& thread : threads) thread.step();
  EXPECT_EQ(queued(), (std::vector<size_t>{1, 0, 0}));
}

TEST_F(ParallelWorkersTest, is_idle_when_the_last_task_has_ended) {
  int idle = 0;
  workers.when_idle([&] { ++idle; });
  EXPECT_EQ(idle, 1);
  workers.set_threads(2);
  add(2);
  workers.when_idle([&] { ++idle; });
  threads[0].step();
  EXPECT_EQ(idle, 1);
  threads[1].step();
  EXPECT_EQ(idle, 2);
}

}  // namespace parallel_workers_test
}  // namespace castellan::io
