// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The fixture of the tests of a folder's state, and of the strays beside it. One thread.

#pragma once

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker::stray_tests {

constexpr int32_t no_leader = -1;

inline bool is_stray(const io::DirectoryEntry& entry) { return entry.name.ends_with("-stray"); }

// Broker 1 has one record of t-0, and has stopped cleanly. Broker 2 has the other replica.
class StrayFixture : public testing::Test {
 protected:
  StrayFixture() {
    TestBroker before({}, disk_);
    before.start();
    topic_ = before.create_topic("t", 1).value;
    before.produce("t", 1);
    before.broker->partitions().close(1);
  }

  void start_with_leader(int32_t leader, const std::vector<int32_t>& isr) {
    test_.emplace(settings_, disk_);
    test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
    test_->apply(wire::PartitionRecord{.partition_id = 0,
                                       .topic_id = topic_,
                                       .replicas = replicas_,
                                       .isr = isr,
                                       .leader = leader,
                                       .leader_epoch = 1,
                                       .partition_epoch = 1},
                 0);
    test_->start();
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
  void add_file(std::string_view name) { TestBroker::must(disk_->replace_file(io::join("/data/t-0", name), {})); }
  bool has_file(std::string_view name) { return disk_->exists(io::join("/data/t-0", name)); }
  void fail_operation(io::MemoryFileSystem::Operation failing, std::string part) {
    disk_->fail_when([failing, part = std::move(part)](auto operation, const std::string& path) {
      return operation == failing && path.contains(part) ? std::optional(ENOSPC) : std::nullopt;
    });
  }
  store::Partition& replica() { return *test_->broker->partitions().hosted({TopicId{topic_}, 0}); }
  int64_t log_end() { return replica().offline() ? -1 : replica().log()->log_end_offset(); }
  store::FolderState state() { return replica().replica().folder(); }
  int64_t count_strays() { return std::ranges::count_if(disk_->list("/data").value(), is_stray); }
  // Truncates the log as a follower does. Returns whether its record is then kept as a committed one.
  bool keeps_truncated_record() {
    log::Log& log = *replica().log();
    return log.truncate_to(0).value() && log.folder().take_kept_files().size() == 1;
  }

  std::shared_ptr<io::MemoryFileSystem> disk_ = std::make_shared<io::MemoryFileSystem>();
  config::ConfigMap settings_;
  std::vector<int32_t> replicas_{1, 2};
  Uuid topic_;
  std::optional<TestBroker> test_;
};

}  // namespace castellan::broker::stray_tests
