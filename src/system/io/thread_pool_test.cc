// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/thread_pool.h"

#include <gtest/gtest.h>

#include <latch>

namespace castellan::io {
namespace thread_pool_test {

TEST(ThreadPool, starts_a_thread_for_each_blocked_task_up_to_its_limit) {
  size_t threads = 0;
  std::latch may_end(1), have_ended(3);
  ThreadPool pool(2, [&](size_t number, std::function<void()> work) {
    EXPECT_EQ(number, threads++);
    return std::thread(std::move(work));
  });
  for (const size_t expected : {1U, 2U, 2U}) {
    pool.run([&] {
      may_end.wait();
      have_ended.count_down();
    });
    EXPECT_EQ(threads, expected);
  }
  may_end.count_down();
  have_ended.wait();
}

TEST(ThreadPool, asks_again_for_a_thread_that_was_refused) {
  std::latch have_ended(2);
  ThreadPool pool(1, [attempts = 0](size_t /*number*/, std::function<void()> work) mutable {
    return attempts++ == 0 ? std::thread() : std::thread(std::move(work));
  });
  for (int i = 0; i < 2; ++i) pool.run([&] { have_ended.count_down(); });
  have_ended.wait();
}

TEST(ThreadPool, a_stop_drops_waiting_and_later_tasks) {
  ThreadPool pool(1, [](size_t /*number*/, const std::function<void()>& /*work*/) { return std::thread(); });
  const auto held = std::make_shared<int>();
  pool.run([held] {});
  pool.stop();
  pool.run([held] {});
  EXPECT_EQ(held.use_count(), 1);
}

}  // namespace thread_pool_test
}  // namespace castellan::io
