// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a start believes of checkpoints and folders, after a crash or after an operator has moved them.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "log/damage_testing.h"
#include "log/segment.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "system/io/forwarding_files.h"

namespace castellan::broker {
namespace restarts_test {

using Operation = io::MemoryFileSystem::Operation;
const std::string first_segment = "/data/t-0/00000000000000000000.log";

TEST(Restarts, the_recovery_point_is_stored_as_often_as_the_high_watermark) {
  TestCluster cluster(1);
  cluster.create_topic("t", {1}, {{"flush.messages", "1"}});
  for (const auto* value : {"a", "b"}) ASSERT_EQ(cluster.produce(1, "t", value), ErrorCode::NONE);
  cluster.run_for(std::chrono::seconds(6));
  cluster.restart(1, [&] { log::flip_bits(cluster.disk(1), first_segment, 30, 1); });
  ASSERT_EQ(cluster.partition(1, "t").damage().size(), 1U);
  EXPECT_EQ(cluster.partition(1, "t").damage()[0].end_offset, 1);
}

}  // namespace restarts_test
}  // namespace castellan::broker
