// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The fixture of the tests in which a replica moves between two log directories. One thread.

#pragma once

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "protocol/wire/messages/alter_replica_log_dirs_request.h"
#include "protocol/wire/messages/alter_replica_log_dirs_response.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker::move_tests {

using Values = std::vector<std::string>;

class MoveFixture : public testing::Test {
 protected:
  void begin(config::ConfigMap of_topic = {}) {
    for (const auto& [path, number] : {std::pair("/one", 1), std::pair("/two", 2)}) {
      ASSERT_TRUE(disk_->make_directories(path).has_value());
      const log::MetaProperties properties{.version = 1,
                                           .cluster_id = "cluster",
                                           .node_id = 1,
                                           .directory_id = Uuid{static_cast<uint64_t>(number), 0x8000000000000007}};
      ASSERT_TRUE(log::write_meta_properties(*disk_, path, properties, {}).has_value());
    }
    test_ = std::make_unique<TestBroker>(settings_, disk_);
    test_->start();
    test_->create_topic("t", 1, std::move(of_topic));
    put("a"), put("b");
    from_ = partition().directory();
    to_ = from_ == "/one" ? "/two" : "/one";
  }
  store::Partition& partition() { return *test_->broker->partitions().find("t", 0).partition; }
  void put(std::string_view value) {
    record::BatchBuilder builder({});
    builder.append(test_->clock.wall().milliseconds, as_bytes("key"), as_bytes(value));
    ASSERT_EQ(error_of(test_->call<wire::ProduceResponse>(produce("t", 0, builder.finish()), 9)), ErrorCode::NONE);
  }
  void restart_after_kill() {
    const auto metadata = test_->image;
    test_ = std::make_unique<TestBroker>(settings_, disk_);
    test_->image = metadata;
    test_->start();
  }
  void wait_until_moved() {
    for (int i = 0; i < 100 && partition().directory() == from_; ++i) test_->pass(std::chrono::seconds(10));
    ASSERT_EQ(partition().directory(), to_);
  }
  Values values() { return values_of(test_->call<wire::FetchResponse>(fetch("t", 0, 0, 0), 12)); }
  ErrorCode move(const std::string& topic, const std::string& directory) {
    wire::AlterReplicaLogDirsRequest request;
    request.dirs.push_back({.path = directory, .topics = {{.name = topic, .partitions = {0}}}});
    const auto response = test_->call<wire::AlterReplicaLogDirsResponse>(request, 2);
    return static_cast<ErrorCode>(response.results.at(0).partitions.at(0).error_code);
  }

  std::shared_ptr<io::MemoryFileSystem> disk_ = std::make_shared<io::MemoryFileSystem>();
  config::ConfigMap settings_ = {{"log.dirs", "/one,/two"}, {"log.segment.delete.delay.ms", "0"}};
  std::unique_ptr<TestBroker> test_;
  std::string from_, to_;
};

}  // namespace castellan::broker::move_tests
