// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a start believes of checkpoints and folders, after a crash or after an operator has moved them.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "log/damage_testing.h"
#include "log/segment.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "system/io/forwarding_files.h"

namespace castellan::broker {
namespace restarts_test {

using Operation = io::MemoryFileSystem::Operation;
const std::string first_segment = "/data/t-0/00000000000000000000.log";

TEST(Restarts, the_recovery_point_is_stored_as_often_as_the_high_watermark) {
  TestCluster cluster(1);
  cluster.create_topic("t", {1}, {{"flush.messages", "1"}});
  for (const auto* value : {"a", "b"}) ASSERT_EQ(cluster.produce(1, "t", value), ErrorCode::NONE);
  cluster.run_for(std::chrono::seconds(6));
  cluster.restart(1, [&] { log::flip_bits(cluster.disk(1), first_segment, 30, 1); });
  ASSERT_EQ(cluster.partition(1, "t").damage().size(), 1U);
  EXPECT_EQ(cluster.partition(1, "t").damage()[0].end_offset, 1);
}

// One broker with the log directories /a and /b. New folders are created in /a.
struct TwoDirectories {
  TwoDirectories() { start({}); }
  void start(const image::Image& image, const std::function<void(Surroundings&)>& adapt = nullptr) {
    test = std::make_unique<TestBroker>(config::ConfigMap{{"log.dirs", "/a,/b"}}, disk, adapt);
    test->image = image;
    test->start();
  }
  image::Image stop(bool is_clean = true) {
    if (is_clean) test->broker->partitions().close(10);
    return std::exchange(test, nullptr)->image;
  }
  TopicId create_topic(int records, int64_t deleted) const {
    const TopicId id = test->create_topic("t", 1);
    for (int i = 0; i < records; ++i) test->produce("t", test->clock.wall().milliseconds);
    wire::DeleteRecordsRequest request;
    request.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .offset = deleted}}});
    test->send(request, 2);
    return id;
  }
  void move_folder(const std::string& from, const std::string& to, bool is_clean) {
    const auto image = stop(is_clean);
    TestBroker::must(disk->rename(from + "/t-0", to + "/t-0"));
    start(image);
  }
  store::Partition& partition() const { return *test->broker->partitions().find("t", 0).partition; }

  std::shared_ptr<io::MemoryFileSystem> disk = std::make_shared<io::MemoryFileSystem>();
  std::unique_ptr<TestBroker> test;
};

TEST(Restarts, checkpoint_entries_follow_a_folder_that_an_operator_moves) {
  for (const bool is_clean : {true, false}) {
    TwoDirectories node;
    const TopicId first = node.create_topic(10, 9);
    for (const auto& [from, to] : {std::pair{"/a", "/b"}, {"/b", "/a"}}) {
      node.move_folder(from, to, is_clean);
      EXPECT_EQ(node.partition().log()->log_start_offset(), 9);
    }
    node.test->delete_topic(first);
    node.test->create_topic("takes-the-first-topic-id", 0);
    node.create_topic(5, 0);
    node.move_folder("/a", "/b", is_clean);
    EXPECT_EQ(node.partition().log()->log_start_offset(), 0);
    EXPECT_EQ(node.partition().log()->log_end_offset(), 5);
  }
}

TEST(Restarts, checkpoint_entries_that_apache_kafka_has_moved_with_their_folder_stay) {
  TwoDirectories node;
  node.create_topic(10, 9);
  const auto image = node.stop();
  TestBroker::must(node.disk->rename("/a/t-0", "/b/t-0"));
  for (const auto file : {log::log_start_name, log::recovery_point_name, log::high_watermark_name})
    TestBroker::must(node.disk->rename(io::join("/a", file), io::join("/b", file)));
  node.start(image);
  EXPECT_EQ(node.partition().log()->log_start_offset(), 9);
}

// Kills the broker after five records, and moves their folder into a directory that was shut down cleanly. The broker
// then starts, and cannot open that folder.
void move_crashed_folder_and_fail_its_open(TwoDirectories& node, bool loses_power) {
  const std::string mark = "/b/.kafka_cleanshutdown";
  const auto first_image = node.stop();
  const Bytes clean = node.disk->read_file(mark, 4096).value();
  node.start(first_image);
  node.create_topic(2, 0);
  node.test->pass(std::chrono::seconds(21));
  for (int i = 0; i < 3; ++i) node.test->produce("t", node.test->clock.wall().milliseconds);
  const auto image = node.stop(false);
  TestBroker::must(node.disk->sync_directory("/"));
  if (loses_power) node.disk->crash();
  TestBroker::must(node.disk->replace_file(mark, clean));
  TestBroker::must(node.disk->rename("/a/t-0", "/b/t-0"));
  for (const auto* directory : {"/a", "/b"}) TestBroker::must(node.disk->sync_directory(directory));
  node.disk->fail_when([](Operation operation, const std::string& path) {
    const bool fails = operation == Operation::open && path.starts_with("/b/t-0/") && path.ends_with(".log");
    return fails ? std::optional(EMFILE) : std::nullopt;
  });
  node.start(image);
}

TEST(Restarts, a_stop_before_the_replay_of_a_moved_folder_loses_no_record) {
  TwoDirectories node;
  move_crashed_folder_and_fail_its_open(node, true);
  ASSERT_TRUE(node.partition().offline());
  const auto image = node.stop();
  node.disk->fail_when(nullptr);
  node.start(image);
  EXPECT_EQ(node.partition().log()->log_end_offset(), 5);
}

TEST(Restarts, a_crashed_folder_is_synced_before_the_file_with_its_entries_is_removed) {
  TwoDirectories node;
  move_crashed_folder_and_fail_its_open(node, false);
  for (int i = 0; i < 30; ++i) node.test->pass(std::chrono::seconds(1));
  ASSERT_TRUE(node.partition().offline());
  ASSERT_FALSE(node.test->broker->partitions().logs().journals().has_entries(node.partition().id()));
  node.disk->fail_when(nullptr);
  node.test->pass(std::chrono::seconds(3));
  ASSERT_FALSE(node.partition().offline());
  const auto image = node.stop(false);
  node.disk->crash();
  node.start(image);
  EXPECT_EQ(values_of(node.test->call<wire::FetchResponse>(fetch("t", 0, 0, 0), 12)).size(), 5U);
}

TEST(Restarts, checkpoint_entries_without_a_folder_are_dropped) {
  TwoDirectories node;
  node.create_topic(1, 0);
  const auto image = node.stop();
  const std::string file = io::join("/b", log::log_start_name);
  TestBroker::must(node.disk->replace_file(file, as_bytes("0\n2\nt 0 9\ngone 0 9\n")));
  node.start(image);
  EXPECT_TRUE(log::read_checkpoint(*node.disk, file).value().empty());
}

struct FailingStat final : io::ForwardingFiles {
  using ForwardingFiles::ForwardingFiles;
  bool is_directory(const std::string& path) const override { return path != failing && below().is_directory(path); }
  Result<int64_t> modified_ms(const std::string& path) const override {
    return path == failing ? unexpected(io::storage_error("stat", path, EIO)) : below().modified_ms(path);
  }
  std::string failing = "/a/t-0";
};

TEST(Restarts, a_folder_that_cannot_be_examined_is_not_taken_for_lost) {
  TwoDirectories node;
  node.create_topic(3, 0);
  FailingStat files(*node.disk);
  node.start(node.stop(), [&](Surroundings& given) {
    const Surroundings changed{.files = files,
                               .clock = given.clock,
                               .loop = given.loop,
                               .workers = given.workers,
                               .controller = given.controller,
                               .brokers = given.brokers};
    std::destroy_at(&given);
    std::construct_at(&given, changed);
  });
  EXPECT_TRUE(node.partition().offline_reason().contains("Input/output error"));
  files.failing.clear();
  node.test->pass(std::chrono::seconds(1));
  EXPECT_FALSE(node.partition().offline());
  node.stop();
}

TEST(Restarts, a_truncation_that_a_killed_follower_had_not_synced_is_synced_by_the_next_process) {
  for (const int64_t offset : {0, 1}) {
    TestCluster cluster(2);
    cluster.create_topic("t", {1, 2});
    for (const auto* value : {"a", "b"}) ASSERT_EQ(cluster.produce(1, "t", value), ErrorCode::NONE);
    cluster.cut_off(2);
    log::Log& log = *cluster.partition(2, "t").log();
    TestBroker::must(log.flush());
    log.set_high_watermark(0);
    TestBroker::must(log.truncate_to(offset));
    TestBroker::must(cluster.disk(2).sync_directory("/"));
    cluster.restart(2, [] {});
    cluster.restart(2, [&] { cluster.disk(2).crash(); });
    EXPECT_EQ(cluster.partition(2, "t").log()->log_end_offset(), offset);
  }
}

TEST(Restarts, a_sync_that_fails_inside_an_open_is_remembered_without_a_mark) {
  TestCluster cluster(1);
  cluster.create_topic("t", {1});
  ASSERT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  io::MemoryFileSystem& disk = cluster.disk(1);
  TestBroker::must(disk.sync_directory("/"));
  cluster.restart(1, [&] {
    const auto file = disk.open(first_segment, io::OpenMode::read_write).value();
    TestBroker::must(file->write_at(*file->size(), as_bytes("a torn tail")));
    disk.fail_when([](Operation operation, const std::string& path) {
      const bool fails =
          (operation == Operation::sync && path == first_segment) || path.ends_with(log::failed_sync_mark);
      return fails ? std::optional(ENOSPC) : std::nullopt;
    });
  });
  ASSERT_TRUE(cluster.partition(1, "t").offline());
  disk.fail_when(nullptr);
  cluster.run_for(std::chrono::seconds(1));
  TestBroker::must(cluster.partition(1, "t").log()->flush());
  cluster.restart(1, [&] { disk.crash(); });
  EXPECT_EQ(cluster.values(1, "t"), std::vector<std::string>{"a"});
}

}  // namespace restarts_test
}  // namespace castellan::broker
