// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/throttled_replicas.h"

#include <gtest/gtest.h>

namespace castellan::config {
namespace throttled_replicas_test {

TEST(ThrottledReplicas, are_named_one_by_one_or_all_together) {
  EXPECT_TRUE(names_replica("*", 3, NodeId{7}));
  EXPECT_TRUE(names_replica("0:1, 3:7", 3, NodeId{7}));
  EXPECT_FALSE(names_replica("0:7,3:1", 3, NodeId{7}));
  EXPECT_FALSE(names_replica("", 3, NodeId{7}));
  EXPECT_FALSE(names_replica("3:x,37", 3, NodeId{7})) << "written by another program";
}

}  // namespace throttled_replicas_test
}  // namespace castellan::config
