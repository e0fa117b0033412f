// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The folders of new partitions get to the disk beside the loop, soon after their first records.

#include <gtest/gtest.h>

#include <cerrno>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"

namespace castellan::broker {
namespace new_folders_test {

using Operation = io::MemoryFileSystem::Operation;

class NewFolders : public testing::Test {
 protected:
  void SetUp() override { start(); }
  void start(const config::ConfigMap& settings = {}) {
    broker.emplace(settings, disk);
    broker->image = metadata;
    broker->start();
  }
  ErrorCode write(int32_t partition) {
    return error_of(broker->call<wire::ProduceResponse>(produce("t", partition, batch_of({"a"})), 9));
  }
  // The machine loses power, then somebody removes the folder: the broker knows that it existed.
  bool is_missed_after_a_power_cut(int32_t partition) {
    metadata = broker->image;
    broker.reset();
    disk->crash();
    TestBroker::must(disk->remove_all(fmt::format("/data/t-{}", partition)));
    start();
    return error_of(broker->call<wire::FetchResponse>(fetch("t", partition, 0, 1, 0), 12)) ==
           ErrorCode::KAFKA_STORAGE_ERROR;
  }

  std::shared_ptr<io::MemoryFileSystem> disk = std::make_shared<io::MemoryFileSystem>();
  image::Image metadata;
  std::optional<TestBroker> broker;
};

TEST_F(NewFolders, are_on_disk_soon_and_noted_however_many_they_are) {
  broker->create_topic("t", 120);
  for (int32_t partition = 0; partition < 120; ++partition) EXPECT_EQ(write(partition), ErrorCode::NONE);
  broker->loop.run();
  EXPECT_TRUE(is_missed_after_a_power_cut(119));
}

TEST_F(NewFolders, wait_while_no_file_can_be_opened) {
  start(unsynced_broker);
  broker->create_topic("t", 1);
  EXPECT_EQ(write(0), ErrorCode::NONE);
  int refused = 0;
  disk->fail_when([&](Operation operation, const std::string& path) {
    const bool refuse = operation == Operation::sync && path.ends_with("partition.metadata") && refused++ == 0;
    return refuse ? std::optional(EMFILE) : std::nullopt;
  });
  broker->create_topic("u", 1);
  EXPECT_EQ(error_of(broker->call<wire::ProduceResponse>(produce("u", 0, batch_of({"a"})), 9)), ErrorCode::NONE);
  broker->loop.run();
  EXPECT_EQ(refused, 1);
  broker->pass(std::chrono::seconds(2));
  EXPECT_EQ(refused, 2);
  EXPECT_EQ(broker->failure, "");
}

TEST_F(NewFolders, that_cannot_be_synced_take_their_directory_offline) {
  broker->create_topic("t", 1);
  disk->fail_when([](Operation operation, const std::string& path) {
    const bool fails = operation == Operation::sync && path.ends_with("partition.metadata");
    return fails ? std::optional(EIO) : std::nullopt;
  });
  write(0);
  broker->loop.run();
  EXPECT_NE(broker->failure.find("partition.metadata"), std::string::npos) << broker->failure;
}

TEST_F(NewFolders, of_a_topic_that_is_deleted_meanwhile_are_nobodys_loss) {
  const TopicId topic = broker->create_topic("t", 1);
  const TopicId other = broker->create_topic("u", 60);
  for (int32_t partition = 0; partition < 60; ++partition) {
    EXPECT_EQ(error_of(broker->call<wire::ProduceResponse>(produce("u", partition, batch_of({"a"})), 9)),
              ErrorCode::NONE);
  }
  EXPECT_EQ(write(0), ErrorCode::NONE);
  broker->delete_topic(topic);
  broker->delete_topic(other);
  broker->loop.run();
  EXPECT_EQ(broker->failure, "");
  broker->create_topic("t", 1);
  EXPECT_EQ(write(0), ErrorCode::NONE);
  broker->loop.run();
  EXPECT_TRUE(is_missed_after_a_power_cut(0));
}

}  // namespace new_folders_test
}  // namespace castellan::broker
