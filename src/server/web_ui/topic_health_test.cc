// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/topic_health.h"

#include <gtest/gtest.h>

namespace castellan::web_ui {
namespace topic_health_test {

std::vector<NodeId> nodes(std::string_view digits) {
  std::vector<NodeId> ids;
  for (const char digit : digits) ids.push_back(NodeId{digit - '0'});
  return ids;
}

TEST(TopicHealth, a_partition_is_classified_by_its_isr) {
  struct Row {
    std::string_view replicas, isr, adding;
    size_t min_isr;
    Trouble expected;
  };
  for (const Row& row : std::initializer_list<Row>{
           {"123", "123", "", 2, {}},
           {"123", "12", "", 2, {.under_replicated = 1}},
           {"123", "1", "", 2, {.under_min_isr = 1, .under_replicated = 1}},
           {"123", "", "", 2, {.offline = 1}},
           {"1", "1", "", 2, {}},  // the effective minimum is at most the number of replicas
           {"1234", "123", "4", 2, {.reassigning = 1}},
           {"12", "1", "2", 2, {.reassigning = 1}},
           {"1234", "12", "4", 2, {.under_replicated = 1, .reassigning = 1}},
       }) {
    image::PartitionState state;
    state.replicas = nodes(row.replicas);
    state.directories.resize(state.replicas.size());
    state.isr = nodes(row.isr);
    state.adding = nodes(row.adding);
    state.leader = state.isr.empty() ? no_node : state.isr.front();
    EXPECT_EQ(trouble_of(image::Partition(state), row.min_isr), row.expected) << row.replicas << " isr " << row.isr;
  }
}

}  // namespace topic_health_test
}  // namespace castellan::web_ui
