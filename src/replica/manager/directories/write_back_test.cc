// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/write_back.h"

#include <gtest/gtest.h>

#include <numeric>

namespace castellan::store {
namespace write_back_test {

// The loop and the workers in one; the test says when they run.
struct Tasks final : io::Loop, io::Workers {
  void post(Task task) override { waiting.push_back(std::move(task)); }
  void run(Task task) override { waiting.push_back(std::move(task)); }
  void wake_at(MonotonicTime /*due*/) override {}
  void run_all() {
    for (; !waiting.empty(); waiting.pop_front()) waiting.front()();
  }
  std::deque<Task> waiting;
};

// Keeps nothing, and notes where each piece begins that is sent to the disk.
class NotingFile final : public io::File {
 public:
  explicit NotingFile(std::vector<uint64_t>& sent) : sent_(sent) {}
  Result<size_t> read_at(uint64_t /*position*/, std::span<uint8_t> /*buffer*/) const override { return 0; }
  Result<void> write_at(uint64_t /*position*/, BytesView /*bytes*/) override { return {}; }
  Result<void> truncate(uint64_t /*size*/) override { return {}; }
  Result<void> sync() override { return {}; }
  void forget_cached(uint64_t /*position*/) const override {}
  void start_write_back(uint64_t position, uint64_t /*length*/) const override { sent_.push_back(position); }
  Result<uint64_t> size() const override { return 0; }
  const std::string& path() const override { return path_; }

 private:
  std::vector<uint64_t>& sent_;
  std::string path_;
};

class WriteBackTest : public testing::Test {
 protected:
  std::vector<uint64_t> sent_;
  std::shared_ptr<const io::File> file_ = std::make_shared<NotingFile>(sent_);
  Tasks tasks_;
  WriteBack write_back_{tasks_, [this](const std::string& /*path*/) -> io::Workers& { return tasks_; }};
};

TEST_F(WriteBackTest, pieces_go_by_a_worker_one_at_a_time_and_in_order) {
  for (const uint64_t position : {0, 1, 2}) write_back_.add(file_, position, 1);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(tasks_.waiting.size(), 1U);
  tasks_.run_all();
  EXPECT_EQ(sent_, (std::vector<uint64_t>{0, 1, 2}));
}

TEST_F(WriteBackTest, a_file_that_is_closed_meanwhile_is_passed_over) {
  auto closed = std::make_shared<NotingFile>(sent_);
  write_back_.add(closed, 0, 1);
  write_back_.add(file_, 1, 1);
  closed.reset();
  tasks_.run_all();
  EXPECT_EQ(sent_, std::vector<uint64_t>{1});
}

TEST_F(WriteBackTest, what_a_slow_disk_cannot_take_is_left_out_until_it_has_caught_up) {
  for (uint64_t position = 0; position < 2 * WriteBack::max_waiting; ++position) write_back_.add(file_, position, 1);
  tasks_.run_all();
  write_back_.add(file_, WriteBack::max_waiting, 1);
  tasks_.run_all();
  std::vector<uint64_t> expected(WriteBack::max_waiting + 1);
  std::iota(expected.begin(), expected.end(), 0);
  EXPECT_EQ(sent_, expected);
}

}  // namespace write_back_test
}  // namespace castellan::store
