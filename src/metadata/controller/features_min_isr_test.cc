// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "metadata/controller/test_features.h"
#include "protocol/wire/file_settings.h"

namespace castellan::controller {
namespace features_min_isr_test {

struct Cluster : FeatureCluster {
  Cluster() { add_controller(100); }

  void add_reporting_broker(int32_t id, int64_t min_isr) {
    add_broker(id);
    auto request = heartbeat_of(id);
    request.unknown_tagged_fields.push_back({.tag = wire::min_isr_tag, .bytes = to_bytes(std::to_string(min_isr))});
    heartbeat(request);
  }
  void set(const std::string& broker, const std::string& value) {
    put(wire::ConfigRecord{.resource_type = 4, .resource_name = broker, .name = "min.insync.replicas", .value = value});
  }
  std::string enable_elr() {
    EXPECT_TRUE(update({{elr, 1}}, upgrade)) << message;
    return image.configs.of_cluster().at("min.insync.replicas");
  }
};

TEST(EnablingElr, keeps_the_min_isr_of_the_brokers_files) {
  Cluster cluster;
  for (const int32_t id : {1, 2}) cluster.add_reporting_broker(id, 2);
  EXPECT_EQ(cluster.enable_elr(), "2");
  EXPECT_EQ(cluster.message, "");
}

TEST(EnablingElr, takes_the_highest_value_and_names_the_other_brokers) {
  Cluster cluster;
  for (const int32_t id : {1, 2}) cluster.add_reporting_broker(id, 1);
  cluster.set("2", "3");
  cluster.add_reporting_broker(3, INT64_MAX);
  cluster.add_broker(4);
  ASSERT_TRUE(cluster.update({{Cluster::elr, 1}}, Cluster::upgrade, true));
  EXPECT_TRUE(cluster.says("broker 1 (1), broker 3 (unknown), broker 4 (unknown)."));
  EXPECT_EQ(cluster.enable_elr(), "3");
}

TEST(EnablingElr, keeps_the_clusters_value_and_names_a_broker_that_loses_its_own) {
  Cluster cluster;
  for (const int32_t id : {1, 2}) cluster.add_reporting_broker(id, 3);
  cluster.set("", "1");
  cluster.set("2", "2");
  EXPECT_EQ(cluster.enable_elr(), "1");
  EXPECT_TRUE(cluster.says("the value of broker 2 (2)."));
}

}  // namespace features_min_isr_test
}  // namespace castellan::controller
