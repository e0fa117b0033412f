// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The fixture of the tests in which a broker examines its strays with its copy of the metadata log. One thread.

#pragma once

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "metadata/image/metadata_record.h"
#include "protocol/record/builder.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace strays_test {

using std::chrono::seconds;

// The broker has had t-0, and is down.
class Strays : public testing::Test {
 protected:
  Strays() {
    TestBroker before({}, disk_);
    before.start();
    topic_ = before.create_topic("t", 1).value;
    before.produce("t", 1);
    TestBroker::must(disk_->make_directories("/data/__cluster_metadata-0"));
  }

  template <class Message>
  void log(Message message) {
    record::BatchBuilder builder({.base_offset = next_offset_++});
    builder.append(0, std::nullopt, image::encode_metadata_record({.version = 0, .message = std::move(message)}));
    const Bytes batch = builder.finish();
    metadata_log_.insert(metadata_log_.end(), batch.begin(), batch.end());
  }
  wire::PartitionRecord partition_on(int32_t broker) const {
    return {.partition_id = 0,
            .topic_id = topic_,
            .replicas = {broker},
            .isr = {broker},
            .leader = broker,
            .leader_epoch = 0,
            .partition_epoch = 0};
  }
  void log_reassignment_to(int32_t broker) {
    log(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = topic_, .replicas = std::vector{broker}});
  }

  // The records up to offset 10 are committed.
  void start(const std::function<void()>& fill_image = [] {}) {
    TestBroker::must(disk_->replace_file("/data/__cluster_metadata-0/00000000000000000000.log", metadata_log_));
    test_.emplace(config::ConfigMap{}, disk_);
    test_->image.last_offset = Offset{10};
    fill_image();
    test_->start();
  }
  void start_with_partition_on_broker_2() {
    start([this] {
      test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_}, 0);
      test_->apply(partition_on(2), 0);
    });
  }
  size_t strays() { return test_->broker->partitions().logs().strays().count(); }
  bool is_kept_after_the_delay() {
    EXPECT_EQ(strays(), 1U);
    test_->pass(seconds(59));
    EXPECT_EQ(strays(), 1U);
    test_->pass(seconds(2));
    const auto entries = *disk_->list("/data");
    EXPECT_EQ(std::ranges::count_if(entries, [](const auto& entry) { return entry.name.starts_with("t-0."); }),
              strays());
    return strays() == 1;
  }

  std::shared_ptr<io::MemoryFileSystem> disk_ = std::make_shared<io::MemoryFileSystem>();
  Uuid topic_;
  Bytes metadata_log_;
  int64_t next_offset_ = 0;
  std::optional<TestBroker> test_;
};

}  // namespace strays_test
}  // namespace castellan::broker
