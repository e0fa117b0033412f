// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/recent_batches.h"

#include <gtest/gtest.h>

namespace castellan::store {
namespace recent_batches_test {

class RecentBatchesTest : public testing::Test {
 protected:
  void SetUp() override { find(0, 1); }

  void add(const std::string& bytes) {
    const uint64_t begin = std::exchange(end_, end_ + bytes.size());
    batches_.add(memory_, now_, {tail_, begin, end_}, as_bytes(bytes));
  }
  std::string find(uint64_t begin, uint64_t end) {
    const auto records = batches_.find(now_, {tail_, begin, end});
    return records ? std::string(as_text(records->view)) : "none";
  }

  RecentBatchMemory memory_;
  RecentBatches batches_;
  TailRange::Tail tail_{1, 0, 0};
  MonotonicTime now_;
  uint64_t end_ = 0;
};

TEST_F(RecentBatchesTest, exactly_the_ranges_of_whole_appends_are_found) {
  add("ab"), add("cd"), add("ef");
  for (uint64_t begin = 0; begin < 8; ++begin) {
    for (uint64_t end = begin + 1; end <= 8; ++end) {
      const bool is_whole = begin % 2 == 0 && end % 2 == 0 && end <= 6;
      EXPECT_EQ(find(begin, end), is_whole ? std::string("abcdef").substr(begin, end - begin) : "none");
    }
  }
}

TEST_F(RecentBatchesTest, nothing_is_copied_before_the_first_reader) {
  batches_ = {};
  add("ab");
  EXPECT_EQ(find(0, 2), "none");
}

TEST_F(RecentBatchesTest, a_copy_of_another_log_or_segment_or_epoch_is_not_used) {
  for (const TailRange::Tail next : {TailRange::Tail{2, 0, 0}, {2, 7, 0}, {2, 7, 1}}) {
    add("ab");
    tail_ = next;
    add("cd");
    EXPECT_EQ(find(end_ - 4, end_ - 2), "none");
    EXPECT_EQ(find(end_ - 4, end_), "none");
    EXPECT_EQ(find(end_ - 2, end_), "cd");
  }
}

TEST_F(RecentBatchesTest, a_range_with_an_append_that_was_not_copied_is_not_found) {
  add("ab");
  end_ += 2;
  add("ef");
  EXPECT_EQ(find(0, 6), "none");
  add(std::string(RecentBatches::max_range_bytes + 1, 'x'));
  EXPECT_EQ(find(6, end_), "none");
}

TEST_F(RecentBatchesTest, other_partitions_evict_a_copy_but_not_from_a_response) {
  add("ab");
  auto response = batches_.find(now_, {tail_, 0, 2});
  for (size_t bytes = 0; bytes <= RecentBatchMemory::max_bytes; bytes += 1000)
    memory_.keep(std::make_shared<RecentBatch>(RecentBatch{.appended_at = now_, .bytes = Bytes(1000)}));
  EXPECT_EQ(as_text(response.value().view), "ab");
  response.reset();
  EXPECT_EQ(find(0, 2), "none");
}

}  // namespace recent_batches_test
}  // namespace castellan::store
