// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/controller_metrics.h"

#include <gtest/gtest.h>

#include "common/metrics/table.h"
#include "metadata/image/apply.h"

namespace castellan::quorum {
namespace controller_metrics_test {

TEST(ControllerMetrics, an_election_outside_the_elr_is_unclean_unless_it_ends_the_recovery) {
  constexpr Uuid topic{7, 7};
  image::Image image;
  ASSERT_TRUE(image::apply(image, {.message = wire::TopicRecord{.name = "t", .topic_id = topic}}, Offset{0}));
  wire::PartitionRecord partition{.partition_id = 0, .topic_id = topic, .replicas = {1, 2}, .leader = -1};
  partition.leader_recovery_state = static_cast<int8_t>(image::LeaderRecoveryState::RECOVERING);
  partition.eligible_leader_replicas = std::vector{1};
  ASSERT_TRUE(image::apply(image, {.version = 2, .message = partition}, Offset{1}));

  metrics::Registry registry;
  ControllerMetrics metrics(registry, std::chrono::seconds(1));
  const auto& unclean = registry.counter(metric::kafka_controller_controllerstats_uncleanleaderelections_total);
  wire::PartitionChangeRecord election{.partition_id = 0, .topic_id = topic, .leader = 2};
  metrics.count_election(image, {.message = election});
  EXPECT_EQ(unclean.value(), 1U);
  election.leader_recovery_state = static_cast<int8_t>(image::LeaderRecoveryState::RECOVERED);
  metrics.count_election(image, {.message = election});
  EXPECT_EQ(unclean.value(), 1U);
}

}  // namespace controller_metrics_test
}  // namespace castellan::quorum
