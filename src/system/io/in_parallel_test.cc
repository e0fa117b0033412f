// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/in_parallel.h"

#include <gtest/gtest.h>

#include <latch>
#include <thread>

namespace castellan::io {
namespace in_parallel_test {

TEST(InParallel, each_index_is_visited_once) {
  for (const size_t count : {0U, 1U, 1000U}) {
    std::vector<int> visits(count);
    for_each_in_parallel(count, 4, "test", [&](size_t index) { ++visits[index]; });
    EXPECT_EQ(visits, std::vector<int>(count, 1));
  }
}

TEST(InParallel, the_threads_work_at_the_same_time) {
  std::latch all(3);
  std::vector<std::thread::id> threads(3);
  for_each_in_parallel(3, 3, "test", [&](size_t index) {
    threads[index] = std::this_thread::get_id();
    all.arrive_and_wait();
  });
  EXPECT_EQ(std::set(threads.begin(), threads.end()).size(), 3U);
}

TEST(InParallel, one_thread_is_the_caller) {
  const auto caller = std::this_thread::get_id();
  for_each_in_parallel(10, 1, "test", [&](size_t /*index*/) { EXPECT_EQ(std::this_thread::get_id(), caller); });
}

}  // namespace in_parallel_test
}  // namespace castellan::io
