// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a broker makes of the folders that it finds in its log directories.

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace folders_test {

using Values = std::vector<std::string>;

void write(io::MemoryFileSystem& disk, const std::string& path, std::string_view text) {
  ASSERT_TRUE(disk.make_directories(path.substr(0, path.rfind('/'))).has_value());
  auto file = disk.open(path, io::OpenMode::create);
  ASSERT_TRUE(file && (*file)->write_at(0, as_bytes(text)));
}

// A broker with one topic "t" that was killed, and the next one on its disk.
class Folders : public testing::Test {
 protected:
  void begin(config::ConfigMap settings = {}) {
    settings_ = std::move(settings);
    test_ = std::make_unique<TestBroker>(settings_, disk_);
    test_->start();
  }
  void put(std::initializer_list<std::string_view> values) {
    for (const auto value : values) {
      const auto response = test_->call<wire::ProduceResponse>(produce("t", 0, batch_of({value})), 9);
      ASSERT_EQ(error_of(response), ErrorCode::NONE);
    }
  }
  void restart_after_kill() {
    auto metadata = test_->image;
    test_.reset();
    test_ = std::make_unique<TestBroker>(settings_, disk_);
    test_->image = metadata;
    test_->start();
  }
  Values from(int64_t offset) { return values_of(test_->call<wire::FetchResponse>(fetch("t", 0, offset, 0), 12)); }

  std::shared_ptr<io::MemoryFileSystem> disk_ = std::make_shared<io::MemoryFileSystem>();
  config::ConfigMap settings_;
  std::unique_ptr<TestBroker> test_;
};

TEST_F(Folders, records_of_a_topic_that_was_made_again_survive_what_was_deleted_in_the_first_one) {
  begin();
  const TopicId first = test_->create_topic("t", 1);
  put({"a", "b", "c"});
  wire::DeleteRecordsRequest remove;
  remove.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .offset = 2}}});
  remove.timeout_ms = 1000;
  EXPECT_EQ(test_->call<wire::DeleteRecordsResponse>(remove, 2).topics.at(0).partitions.at(0).low_watermark, 2);
  test_->delete_topic(first);
  test_->create_topic("t", 1);
  put({"x"});
  restart_after_kill();
  EXPECT_EQ(from(0), (Values{"x"}));
}

TEST_F(Folders, records_with_attributes_of_later_releases_are_read_after_a_restart_like_all_others) {
  begin();
  test_->create_topic("t", 1);
  Bytes odd = batch_of({"a"});
  store_big_endian<int16_t>(odd.data() + record::header::attributes, 0x4080);
  record::set_crc(odd);
  ASSERT_EQ(error_of(test_->call<wire::ProduceResponse>(produce("t", 0, odd), 9)), ErrorCode::NONE);
  put({"b"});
  restart_after_kill();
  EXPECT_EQ(from(0), (Values{"a", "b"}));
}

TEST_F(Folders, a_tiered_topic_is_refused_by_name_also_when_it_becomes_one) {
  begin();
  test_->create_topic("tiered", 1, {{"remote.storage.enable", "true"}});
  test_->create_topic("t", 1, {{"remote.storage.enable", "false"}});
  put({"a"});
  test_->apply(
      wire::ConfigRecord{.resource_type = 2, .resource_name = "t", .name = "remote.storage.enable", .value = "TRUE"},
      0);
  test_->publish();
  for (const std::string topic : {"tiered", "t"}) {
    const auto response = test_->call<wire::ProduceResponse>(produce(topic, 0, batch_of({"b"})), 9);
    EXPECT_EQ(error_of(response), ErrorCode::KAFKA_STORAGE_ERROR);
    const auto& reason = test_->broker->partitions().find(topic, 0).partition->offline_reason();
    EXPECT_TRUE(reason.contains("topic " + topic + " has remote.storage.enable=true")) << reason;
  }
}

TEST_F(Folders, of_other_programs_stay_as_they_are) {
  write(*disk_, "/data/backup-3.to-delete/dump", "important");
  write(*disk_, "/data/postgres-15/PG_VERSION", "15");
  begin({{"log.segment.delete.delay.ms", "0"}});
  test_->create_topic("t", 1);
  test_->pass(std::chrono::seconds(120));
  EXPECT_TRUE(disk_->exists("/data/backup-3.to-delete/dump"));
  EXPECT_TRUE(disk_->exists("/data/postgres-15/PG_VERSION"));
}

TEST_F(Folders, another_programs_folder_is_not_taken_for_a_new_partition) {
  write(*disk_, "/data/t-0/PG_VERSION", "15");
  begin();
  test_->create_topic("t", 1);
  auto* partition = test_->broker->partitions().find("t", 0).partition;
  ASSERT_TRUE(partition->offline());
  EXPECT_NE(partition->offline_reason().find("/data/t-0 is in its way"), std::string::npos)
      << partition->offline_reason();
  ASSERT_TRUE(disk_->rename("/data/t-0", "/elsewhere"));
  restart_after_kill();
  put({"a"});
}

TEST_F(Folders, a_partition_in_two_new_directories_is_offline_until_one_copy_is_moved_away) {
  begin();
  test_->create_topic("t", 1);
  put({"a"});
  const auto entries = *disk_->list("/data/t-0");
  uint64_t id = 0x2222;
  for (const std::string directory : {"/one", "/two"}) {
    for (const auto& entry : entries)
      write(*disk_, directory + "/t-0/" + entry.name, as_text(*disk_->read_file("/data/t-0/" + entry.name)));
    const log::MetaProperties properties{.cluster_id = "cluster", .node_id = 1, .directory_id = Uuid{++id, 1}};
    ASSERT_TRUE(log::write_meta_properties(*disk_, directory, properties, {}));
  }
  settings_["log.dirs"] = "/one,/two";
  restart_after_kill();
  const std::string reason = test_->broker->partitions().find("t", 0).partition->offline_reason();
  EXPECT_TRUE(reason.contains("in /one and in /two")) << reason;
  ASSERT_TRUE(disk_->rename("/two/t-0", "/elsewhere"));
  restart_after_kill();
  EXPECT_EQ(from(0), (Values{"a"}));
}

TEST_F(Folders, offsets_are_not_given_out_again_when_the_files_of_a_log_are_gone) {
  begin();
  test_->create_topic("t", 1);
  put({"a", "b", "c"});
  bool stopped = false;
  test_->broker->begin_shutdown([&] { stopped = true; });
  test_->loop.run();
  ASSERT_TRUE(stopped);
  ASSERT_TRUE(disk_->remove("/data/t-0/00000000000000000000.log").has_value());
  restart_after_kill();
  put({"d"});
  EXPECT_EQ(from(3), (Values{"d"}));
  EXPECT_EQ(error_of(test_->call<wire::FetchResponse>(fetch("t", 0, 0), 12)), ErrorCode::OFFSET_OUT_OF_RANGE);
}

TEST_F(Folders, a_missing_index_is_rebuilt_on_a_worker_before_the_partition_is_served) {
  begin();
  test_->create_topic("t", 1, {{"internal.segment.bytes", "100"}});
  put({"a", "b", "c"});
  for (const bool clean : {true, false}) {
    for (const char* name : {"00000000000000000000.index", "00000000000000000001.timeindex"}) {
      if (clean) test_->broker->begin_shutdown([] {});
      test_->loop.run();
      const std::string index = io::join("/data/t-0", name);
      ASSERT_TRUE(disk_->exists(index) && disk_->remove(index));
      auto metadata = test_->image;
      test_.reset();
      test_ = std::make_unique<TestBroker>(settings_, disk_);
      test_->image = metadata;
      disk_->fail_when([&](auto /*operation*/, const std::string& path) {
        EXPECT_TRUE(path != index || test_->workers.working) << path;
        return std::nullopt;
      });
      test_->start();
      disk_->fail_when(nullptr);
      EXPECT_TRUE(disk_->exists(index)) << index;
      EXPECT_EQ(from(1), (Values{"b"}));
    }
  }
}

TEST_F(Folders, of_a_topic_that_was_made_again_while_the_broker_was_away_is_set_aside) {
  begin();
  const TopicId first = test_->create_topic("t", 1);
  put({"old"});
  // Another broker hears of it, this one is dead.
  auto metadata = std::make_unique<TestBroker>(settings_, std::make_shared<io::MemoryFileSystem>());
  metadata->image = test_->image;
  metadata->start();
  metadata->delete_topic(first);
  metadata->create_topic("other", 1);  // takes the id that the first one had
  metadata->create_topic("t", 1);
  test_->image = metadata->image;
  restart_after_kill();
  EXPECT_EQ(from(0), Values{});
  put({"new"});
  EXPECT_EQ(from(0), (Values{"new"}));
  const auto folders = *disk_->list("/data");
  EXPECT_TRUE(std::ranges::any_of(
      folders, [](const auto& entry) { return entry.name.starts_with("t-0.") && entry.name.ends_with("-stray"); }));
}

TEST_F(Folders, a_partition_in_two_directories_is_opened_where_the_metadata_says) {
  begin({{"log.dirs", "/data"}});
  test_->create_topic("t", 1);
  put({"a"});
  // A copy that is behind, as an interrupted move leaves it, in a directory that comes first.
  const auto entries = *disk_->list("/data/t-0");
  for (const auto& entry : entries) {
    const auto bytes = disk_->read_file("/data/t-0/" + entry.name);
    ASSERT_TRUE(bytes);
    write(*disk_, "/another/t-0/" + entry.name, as_text(*bytes));
  }
  put({"b"});
  log::MetaProperties properties{
      .version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = Uuid{0x2222, 0x8000000000000002}};
  ASSERT_TRUE(log::write_meta_properties(*disk_, "/another", properties, {}).has_value());
  settings_["log.dirs"] = "/another,/data";
  restart_after_kill();
  EXPECT_EQ(from(0), (Values{"a", "b"}));
}

}  // namespace folders_test
}  // namespace castellan::broker
