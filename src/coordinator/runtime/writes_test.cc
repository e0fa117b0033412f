// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/runtime/writes.h"

#include <gtest/gtest.h>

#include "coordinator/runtime/change_index.h"

namespace castellan::runtime {
namespace writes_test {

using enum ErrorCode;
using Outcomes = std::vector<std::pair<int, ErrorCode>>;

struct WritesTest : testing::Test {
  void write(int number, std::optional<Transactional> transactional = {}) {
    writes.add({{Record{}}, {number}, transactional}, number, {1000});
  }
  std::vector<int> append(Result<int64_t> offset) {
    return writes.on_appended({writes.hand_out().value().id, std::move(offset)});
  }
  Outcomes settled(int64_t now = 0) {
    Outcomes all;
    while (auto one = writes.take_settled({now})) all.emplace_back(one->outcome, one->error);
    return all;
  }

  Writes<int, int> writes;
};

TEST_F(WritesTest, AnOutcomeWaitsForItsRecordsAndForThoseBefore) {
  write(1);
  write(2);
  writes.add({}, 3);
  append(10);
  writes.on_committed(11);
  EXPECT_EQ(settled(), Outcomes{});
  writes.on_committed(12);
  EXPECT_EQ(settled(), (Outcomes{{1, NONE}, {2, NONE}, {3, NONE}}));
}

TEST_F(WritesTest, AFailedAppendTakesBackWhatCameAfterItAndKeepsItsReasonToItself) {
  write(1);
  append(0);
  write(2, Transactional{7, 0});
  write(3);
  EXPECT_EQ(append(fail(INVALID_PRODUCER_EPOCH, "")), (std::vector{2, 3}));
  EXPECT_EQ(settled(), (Outcomes{{2, INVALID_PRODUCER_EPOCH}, {3, COORDINATOR_NOT_AVAILABLE}}));
  writes.resign();
  EXPECT_EQ(settled(), (Outcomes{{1, NOT_COORDINATOR}}));
}

TEST_F(WritesTest, AnOutcomeAfterAFailedAppendWaitsForTheBatchBeforeIt) {
  write(1);
  append(0);
  write(2);
  append(fail(NOT_ENOUGH_REPLICAS, ""));
  writes.add({}, 3);
  writes.on_committed(1);
  EXPECT_EQ(settled(), (Outcomes{{2, COORDINATOR_NOT_AVAILABLE}, {1, NONE}, {3, NONE}}));
}

TEST_F(WritesTest, AMarkerTakesAnOffset) {
  writes.add({.transactional = Transactional{7, 0, Marker{}}}, 1);
  append(0);
  EXPECT_EQ(settled(), Outcomes{});
  writes.on_committed(1);
  EXPECT_EQ(settled(), (Outcomes{{1, NONE}}));
}

TEST_F(WritesTest, AnOutcomeWhoseTimeIsOverIsSettledOnce) {
  write(1);
  writes.add({}, 2);
  append(0);
  EXPECT_EQ(settled(writes.next_deadline().nanoseconds), (Outcomes{{1, COORDINATOR_NOT_AVAILABLE}}));
  writes.on_committed(1);
  EXPECT_EQ(settled(2000), (Outcomes{{2, NONE}}));
}

TEST_F(WritesTest, AnIndexFindsTheOldestUncommittedChangeAndLooksAtEachOnce) {
  const std::array keys{0, 1};
  ChangeIndex<int, int> index;
  int looks = 0;
  const auto oldest = [&](int key) {
    index.update(writes, [&](int change) { return ++looks, &keys.at(change % 2); });
    return index.oldest(key) ? *index.oldest(key) : -1;
  };
  write(2);
  append(0);
  write(4);
  EXPECT_EQ(oldest(0), 2);
  EXPECT_EQ(oldest(1), -1);
  write(5);
  writes.on_committed(1);
  EXPECT_EQ(oldest(0), 4);
  EXPECT_EQ(oldest(1), 5);
  EXPECT_EQ(looks, 3);
  append(fail(NOT_ENOUGH_REPLICAS, ""));
  write(7);
  EXPECT_EQ(oldest(0), -1);
  EXPECT_EQ(oldest(1), 7);
}

}  // namespace writes_test
}  // namespace castellan::runtime
