// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker moves replicas between its own log directories while castellan.balance.mode is on.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "replica/manager/moves/directory_moves.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace directory_balancer_test {

using namespace std::chrono_literals;

// Four partitions of 30 kB are in /data, and /other is empty.
struct TwoDirectories : TestBroker {
  TwoDirectories() : TestBroker({{"log.dirs", "/data,/other"}, {"castellan.balance.interval.ms", "1000"}}) {
    const log::MetaProperties other{
        .version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = Uuid{9, 0x8000000000000009}};
    must(log::write_meta_properties(*files, "/other", other, clock.wall()));
    start();
    create_topic("t", 4);
    const Bytes batch = batch_of({std::string(30'000, 'x')});
    for (int32_t index = 0; index < 4; ++index) call<wire::ProduceResponse>(broker::produce("t", index, batch), 9);
  }

  void set(const std::string& broker_name, const std::string& key, const std::string& value) {
    apply(wire::ConfigRecord{.resource_type = 4, .resource_name = broker_name, .name = key, .value = value}, 0);
    publish();
  }
  int moved_after(std::chrono::seconds time) {
    for (int step = 0; step < 10 * time.count(); ++step) pass(100ms);
    int moved = 0;
    for (int32_t index = 0; index < 4; ++index)
      moved += broker->partitions().find("t", index).partition->directory() == "/other" ? 1 : 0;
    return moved;
  }
};

TEST(DirectoryBalancer, only_the_mode_full_evens_out_directories_and_not_for_excluded_topics) {
  TwoDirectories test;
  EXPECT_EQ(test.moved_after(3s), 0);
  test.set("", "castellan.balance.mode", "repair");
  EXPECT_EQ(test.moved_after(3s), 0);
  test.set("", "castellan.balance.exclude.topics", "(");
  test.set("", "castellan.balance.mode", "full");
  EXPECT_EQ(test.moved_after(3s), 0);
  test.set("", "castellan.balance.exclude.topics", "t");
  EXPECT_EQ(test.moved_after(3s), 0);
  test.set("", "castellan.balance.exclude.topics", "");
  EXPECT_EQ(test.moved_after(3s), 2);
}

TEST(DirectoryBalancer, a_cordoned_directory_is_emptied_within_the_limits) {
  TwoDirectories test;
  test.set("", "castellan.balance.mode", "repair");
  test.set("", "castellan.balance.max.moves.per.broker", "2");
  test.set("", "castellan.balance.throttle.bytes.per.second", "1");
  test.set("1", "cordoned.log.dirs", "/data");
  EXPECT_EQ(test.moved_after(5s), 0);
  EXPECT_EQ(test.broker->moves().all().size(), 2);
  test.set("1", "replica.alter.log.dirs.io.max.bytes.per.second", "1000000");
  EXPECT_EQ(test.moved_after(5s), 4);
}

TEST(DirectoryBalancer, nothing_moves_to_a_full_or_cordoned_directory) {
  TwoDirectories test;
  test.files->set_capacity(test.files->disk_space("/").value().total_bytes -
                           test.files->disk_space("/").value().usable_bytes + 20'000);
  test.set("", "castellan.balance.mode", "full");
  test.set("1", "cordoned.log.dirs", "/data");
  EXPECT_EQ(test.moved_after(3s), 0);
  test.files->set_capacity(1 << 30);
  test.set("1", "cordoned.log.dirs", "*");
  EXPECT_EQ(test.moved_after(3s), 0);
}

TEST(DirectoryBalancer, a_move_that_fails_is_not_repeated_in_each_interval) {
  TwoDirectories test;
  int attempts = 0;
  test.files->fail_when([&](auto operation, const std::string& path) -> std::optional<int> {
    if (operation != io::MemoryFileSystem::Operation::make_directory || !path.ends_with("-future")) return {};
    ++attempts;
    return ENOSPC;
  });
  test.set("", "castellan.balance.mode", "repair");
  test.set("1", "cordoned.log.dirs", "/data");
  EXPECT_EQ(test.moved_after(20s), 0);
  EXPECT_EQ(attempts, 4);
  test.files->fail_when(nullptr);
  test.pass(1h);
  EXPECT_EQ(test.moved_after(5s), 4);
}

}  // namespace directory_balancer_test
}  // namespace castellan::broker
