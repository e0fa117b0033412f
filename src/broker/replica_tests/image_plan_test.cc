// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/image_plan.h"

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"

namespace castellan::broker {
namespace image_plan_test {

namespace step = store::image_step;

template <class... Steps>
bool has_steps(const store::ImagePlan& plan) {
  auto next = plan.begin();
  return plan.size() == sizeof...(Steps) && (std::holds_alternative<Steps>(*next++) && ...);
}

struct ImagePlans : testing::Test, TestCluster {
  ImagePlans() : TestCluster(2) {
    create_topic("t", {1});
    before = image;
  }
  store::ImagePlan plan(int32_t broker) const { return store::plan_changes(NodeId{broker}, before, image); }

  image::Image before;
};

TEST_F(ImagePlans, a_start_ends_after_the_recoveries) {
  const auto steps = store::plan_start(NodeId{1}, image, {step::InspectFolder{}});
  EXPECT_TRUE((has_steps<step::InspectFolder, step::Update, step::AwaitRecoveries, step::FinishStart>(steps)));
}

TEST_F(ImagePlans, a_topic_that_is_created_again_is_removed_and_purged_first) {
  delete_topic("t");
  create_topic("t", {1});
  EXPECT_TRUE((has_steps<step::Remove, step::PurgeCheckpoints, step::Update>(plan(1))));
}

TEST_F(ImagePlans, an_election_concerns_only_the_brokers_of_its_partition) {
  elect("t", 1, {1});
  EXPECT_TRUE(has_steps<step::Update>(plan(1)));
  EXPECT_TRUE(plan(2).empty());
}

}  // namespace image_plan_test
}  // namespace castellan::broker
