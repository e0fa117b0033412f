// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A replica that a reassignment adds syncs its copy before it joins the ISR, because the old replica is removed then.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "protocol/wire/messages/partition_change_record.h"

namespace castellan::broker {
namespace added_replica_test {

using namespace std::chrono_literals;
using Operation = io::MemoryFileSystem::Operation;

// Broker 1 leads and has one record. The controller refuses ISR changes until the test sets `grants`.
struct Reassignment : TestCluster {
  explicit Reassignment(const config::ConfigMap& settings = {}) : TestCluster(2, settings) {
    TestBroker::must(disk(2).sync_directory("/"));  // The log directory survives a power failure.
    create_topic("t", {1});
    write("a");
    grants = false;
    disk(2).fail_when([this](Operation operation, const std::string& path) -> std::optional<int> {
      if (operation != Operation::sync || !path.contains("/t-0/") || !path.ends_with(".log")) return std::nullopt;
      ++syncs;
      advance_clock(sync_time);
      return sync_error;
    });
  }
  ~Reassignment() { disk(2).fail_when(nullptr); }

  void add_broker_2() {
    wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = image.topics.by_name("t")->id.value};
    change.replicas = std::vector{1, 2};
    change.adding_replicas = std::vector{2};
    change.directories.emplace();
    for (const NodeId id : {NodeId{1}, NodeId{2}})
      change.directories->push_back(at(id.value).partitions().directories().by_path("/data")->id.value);
    TestBroker::must(image::apply(image, {.version = 1, .message = std::move(change)}, image.last_offset + 1));
    image.last_offset = image.last_offset + 1;
    release_metadata(2);
    run_for(1s);
  }
  void write(std::string_view value) {
    EXPECT_EQ(produce(1, "t", value, 1), ErrorCode::NONE);
    run_for(1s);
  }
  std::vector<std::string> values_after_power_failure() {
    restart(2, [&] {
      cut_off(2);
      disk(2).crash();
    });
    return values(2, "t");
  }

  int syncs = 0;  // of broker 2's segment
  std::chrono::milliseconds sync_time{};
  std::optional<int> sync_error;
};

TEST(AddedReplica, has_synced_its_copy_when_it_joins_the_isr) {
  Reassignment cluster;
  cluster.grants = true;
  cluster.add_broker_2();
  ASSERT_EQ(cluster.isr("t"), (std::vector{1, 2}));
  EXPECT_EQ(cluster.values_after_power_failure(), (std::vector<std::string>{"a"}));
}

TEST(AddedReplica, syncs_before_its_first_fetch_after_a_restart) {
  Reassignment cluster;
  cluster.add_broker_2();
  cluster.write("b");
  cluster.cut_off(2);
  cluster.elect("t", 1, {1});  // The leader forgets the earlier fetches.
  cluster.sync_error = ENOSPC;
  cluster.restart(2, [] {});
  cluster.reconnect(2);
  cluster.grants = true;
  cluster.run_for(3s);
  EXPECT_EQ(cluster.isr("t"), std::vector{1});
  cluster.sync_error.reset();
  cluster.run_for(10s);
  ASSERT_EQ(cluster.isr("t"), (std::vector{1, 2}));
  EXPECT_EQ(cluster.values_after_power_failure(), (std::vector<std::string>{"a", "b"}));
}

TEST(AddedReplica, syncs_before_its_first_fetch_in_a_new_leader_epoch) {
  Reassignment cluster;
  cluster.add_broker_2();
  cluster.write("b");
  cluster.cut_off(2);
  cluster.elect("t", 1, {1});
  cluster.reconnect(2);
  cluster.grants = true;
  cluster.run_for(3s);
  ASSERT_EQ(cluster.isr("t"), (std::vector{1, 2}));
  EXPECT_EQ(cluster.values_after_power_failure(), (std::vector<std::string>{"a", "b"}));
}

// A replica that synced before each fetch would never catch up with its producers.
TEST(AddedReplica, fetches_for_thirty_seconds_after_a_slow_sync_before_it_syncs_again) {
  Reassignment cluster(unsynced_broker);
  cluster.sync_time = 40s;
  cluster.add_broker_2();
  ASSERT_EQ(cluster.syncs, 1);
  cluster.write("b");
  cluster.write("c");
  EXPECT_EQ(cluster.values(2, "t"), (std::vector<std::string>{"a", "b", "c"}));
  EXPECT_EQ(cluster.syncs, 1);
  cluster.run_for(30s);
  cluster.write("d");
  EXPECT_EQ(cluster.syncs, 2);
}

}  // namespace added_replica_test
}  // namespace castellan::broker
