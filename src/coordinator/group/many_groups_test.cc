// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Work that grows with the number of groups is done in bounded steps.

#include "coordinator/group/harness.h"

namespace castellan::group {
namespace many_groups_test {

using testing::Harness;

constexpr size_t group_count = 3000;

struct ManyGroups : ::testing::Test {
  ManyGroups() {
    h.topics.set("t", 1, Uuid{1, 2});
    for (size_t i = 0; i < group_count; ++i) h.commit_offset(std::to_string(i), "", -1, 7);
    h.finish_loading();
  }
  size_t groups_with_offsets() const { return h.shard.state().offsets().all().size(); }

  Harness h;
};

TEST_F(ManyGroups, lose_the_offsets_of_a_deleted_topic_in_steps_and_do_not_show_them_meanwhile) {
  const Uuid new_id{3, 4};
  h.topics.set("t", 1, new_id);
  auto commit = Harness::commit_request("1000", "", -1, 8);
  commit.topics[0].topic_id = new_id;
  h.shard.step(h.now, TopicsDeleted{{{"t", Uuid{1, 2}}}});
  h.send(commit, 9);
  EXPECT_GT(groups_with_offsets(), group_count - 200);
  EXPECT_EQ(h.fetch_offset("999"), -1);
  EXPECT_EQ(h.fetch_offset("1000"), 8);
  h.advance(1000);
  EXPECT_EQ(groups_with_offsets(), 1U);
  EXPECT_EQ(h.fetch_offset("1000"), 8);
}

TEST_F(ManyGroups, expire_in_steps) {
  h.now.wall = h.now.wall + Configuration().offsets_retention;
  h.advance(Configuration().retention_check_interval.count());
  EXPECT_GT(groups_with_offsets(), 0U);
  EXPECT_LT(groups_with_offsets(), group_count);
  h.advance(100);
  EXPECT_EQ(h.shard.state().groups().size(), 0U);
}

}  // namespace many_groups_test
}  // namespace castellan::group
