// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The fixture of the tests in which a folder becomes a stray, or a stray returns. One thread.

#pragma once

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker::stray_tests {

constexpr int32_t no_leader = -1;

inline bool is_stray(const io::DirectoryEntry& entry) { return entry.name.ends_with("-stray"); }

// Broker 1 has one record of t-0, and is down. Broker 2 has the other replica.
class StrayFixture : public testing::Test {
 protected:
  StrayFixture() {
    TestBroker before({}, disk_);
    before.start();
    topic_ = before.create_topic("t", 1).value;
    before.produce("t", 1);
  }

  void start_with_leader(int32_t leader, const std::vector<int32_t>& isr, const std::vector<int32_t>& adding = {}) {
    test_.emplace(config::ConfigMap{}, disk_);
    test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
    test_->apply(wire::PartitionRecord{.partition_id = 0,
                                       .topic_id = topic_,
                                       .replicas = {1, 2},
                                       .isr = isr,
                                       .adding_replicas = adding,
                                       .leader = leader,
                                       .leader_epoch = 1,
                                       .partition_epoch = 1},
                 0);
    test_->start();
  }
  // Renames the stray, because each test broker draws the same random names.
  void restart_with_leader(int32_t leader, const std::vector<int32_t>& isr) {
    test_.reset();
    const auto entries = disk_->list("/data").value();
    const auto stray = std::ranges::find_if(entries, is_stray);
    ASSERT_NE(stray, entries.end());
    TestBroker::must(disk_->rename(io::join("/data", stray->name), older_stray_));
    start_with_leader(leader, isr);
  }
  void elect(int32_t leader) {
    test_->apply(
        wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .isr = {{leader}}, .leader = leader}, 0);
    test_->publish();
  }
  void lose_leader() {
    test_->apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .leader = no_leader}, 0);
    test_->publish();
  }
  // Copies the folder with its mark, because the tool marks strays too.
  void add_older_stray() {
    TestBroker::must(disk_->make_directories(older_stray_));
    const auto entries = disk_->list("/data/t-0").value();
    for (const auto& entry : entries) {
      const auto content = disk_->read_file(io::join("/data/t-0", entry.name)).value();
      TestBroker::must(disk_->replace_file(io::join(older_stray_, entry.name), content));
    }
  }
  void fail_operation(io::MemoryFileSystem::Operation failing, std::string part) {
    disk_->fail_when([failing, part = std::move(part)](auto operation, const std::string& path) {
      return operation == failing && path.contains(part) ? std::optional(ENOSPC) : std::nullopt;
    });
  }
  const store::Partition& replica() { return *test_->broker->partitions().hosted({TopicId{topic_}, 0}); }
  int64_t log_end() { return replica().offline() ? -1 : replica().log()->log_end_offset(); }
  bool reports_stray() { return test_->broker->partitions().logs().has_unreplaced_stray(replica()); }
  void expect_replaced() {
    EXPECT_EQ(log_end(), 0);
    EXPECT_FALSE(replica().has_lost_history() || disk_->exists(mark_));
    const auto entries = disk_->list("/data").value();
    EXPECT_EQ(std::ranges::count_if(entries, is_stray), 1);
  }

  std::shared_ptr<io::MemoryFileSystem> disk_ = std::make_shared<io::MemoryFileSystem>();
  const std::string mark_ = "/data/t-0/castellan.lost-history";
  const std::string older_stray_ = "/data/t-0.0123456789abcdef0123456789abcdef-stray";
  Uuid topic_;
  std::optional<TestBroker> test_;
};

}  // namespace castellan::broker::stray_tests
