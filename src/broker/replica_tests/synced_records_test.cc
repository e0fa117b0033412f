// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a broker with default settings has on disk when it commits a record, and what it claims after a crash.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "log/directory/partition_folder.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"
#include "protocol/wire/messages/config_record.h"
#include "protocol/wire/messages/remove_topic_record.h"
#include "replica/manager/directories/adoption.h"
#include "replica/manager/lifecycle/log_opener.h"
#include "replica/manager/lifecycle/log_reopener.h"

namespace castellan::broker {
namespace synced_records_test {

using namespace std::chrono_literals;
using Operation = io::MemoryFileSystem::Operation;

// Its tasks wait while it is held.
class HeldWorkers final : public io::Workers {
 public:
  void run(Task task) override {
    if (is_held) tasks.push_back(std::move(task));
    else task();
  }

  bool is_held = false;
  std::vector<Task> tasks;
};

// One broker with the topic "t". Its first three records are in a flushed log, and its journal has a file.
class SyncedRecords : public testing::Test {
 protected:
  SyncedRecords() {
    start({});
    topic_ = test_->create_topic("t", 1);
    produce(3);
    test_->pass(21s);
  }

  void start(const image::Image& image, bool holds_opens = false) {
    const auto use_held_workers = [this](Surroundings& surroundings) {
      surroundings.threads = [this](std::string_view /*kind*/, size_t /*number*/) { return &workers_; };
    };
    test_ = std::make_unique<TestBroker>(settings_, disk_, use_held_workers);
    test_->image = image;
    workers_.is_held = holds_opens;
    test_->start();
  }
  void lose_power(const std::function<void(image::Image&)>& while_down = nullptr) {
    image::Image image = std::exchange(test_, nullptr)->image;
    workers_ = {};
    disk_->fail_when(nullptr);
    disk_->crash();
    if (while_down) while_down(image);
    start(image);
  }
  void run_held_tasks() {
    while (!workers_.tasks.empty())
      for (const auto& task : std::exchange(workers_.tasks, {})) task();
  }
  void release_workers() {
    workers_.is_held = false;
    run_held_tasks();
    test_->loop.run();
  }
  void fail(Operation failing, const std::string& path_part, int error) {
    disk_->fail_when([=](Operation operation, const std::string& path) {
      return operation == failing && path.contains(path_part) ? std::optional(error) : std::nullopt;
    });
  }
  void produce(int records) {
    for (int i = 0; i < records; ++i) test_->produce("t", test_->clock.wall().milliseconds);
  }
  std::shared_ptr<TestRequest> send(int16_t acks) {
    return test_->send(broker::produce("t", 0, batch_of({"value"}), acks), 9);
  }
  void set_sync(const std::string& value) {
    test_->apply(
        wire::ConfigRecord{.resource_type = 2, .resource_name = "t", .name = "castellan.sync.enable", .value = value},
        0);
    test_->publish();
  }
  store::Partition& partition() const { return *test_->broker->partitions().find("t", 0).partition; }
  bool has_entries() const { return test_->broker->partitions().logs().journals().has_entries({topic_, 0}); }
  std::optional<wire::SyncedRun> claim() const {
    const io::ControllerRequest& sent = test_->controller.requests.at(0);
    const auto request = wire::decode_exactly<wire::BrokerRegistrationRequest>(sent.api_version, sent.body).value();
    return wire::decode_synced_run(request.unknown_tagged_fields);
  }

  std::shared_ptr<io::MemoryFileSystem> disk_ = std::make_shared<io::MemoryFileSystem>();
  config::ConfigMap settings_{{"castellan.log.journal.max.bytes", "1048576"}};
  HeldWorkers workers_;
  std::unique_ptr<TestBroker> test_;
  TopicId topic_;
};

TEST_F(SyncedRecords, acknowledged_records_survive_a_power_failure_without_a_flush_of_their_log) {
  produce(5);
  EXPECT_EQ(partition().log()->recovery_point(), 3);
  lose_power();
  EXPECT_EQ(partition().high_watermark(), 8);
  EXPECT_EQ(claim(), (wire::SyncedRun{10, {}}));
}

TEST_F(SyncedRecords, a_power_failure_before_the_logs_are_open_keeps_the_claim) {
  const image::Image image = std::exchange(test_, nullptr)->image;
  test_ = std::make_unique<TestBroker>(settings_, disk_);
  test_->controller.on_call = [](const io::ControllerRequest& request) -> Result<Bytes> {
    if (request.api_key != wire::BrokerRegistrationRequest::info().key)
      return castellan::fail(ErrorCode::NOT_CONTROLLER, "none");
    return wire::encode_to_bytes(wire::BrokerRegistrationResponse{.broker_epoch = 11}, request.api_version);
  };
  TestBroker::must(test_->broker->open_directories());
  test_->broker->start([] {}, [](const std::string& /*reason*/) {});
  test_->loop.run();
  test_->image = image;
  lose_power();
  EXPECT_EQ(claim(), (wire::SyncedRun{11, {}}));
}

TEST_F(SyncedRecords, a_record_behind_a_truncation_during_a_clean_start_waits_for_the_sync_of_that_truncation) {
  test_->create_topic("opened-last", 1);
  test_->broker->partitions().close(10);
  start(std::exchange(test_, nullptr)->image, true);
  run_held_tasks();
  // The start does not end without the result of its last open.
  const Task end_of_last_open = std::move(test_->loop.tasks.back());
  test_->loop.tasks.pop_back();
  test_->loop.run();
  ASSERT_FALSE(test_->broker->partitions().opener().has_started());

  TestBroker::must(test_->broker->partitions().reopener().truncate(partition(), 1));
  ASSERT_TRUE(partition().offline());
  test_->pass(10ms);
  run_held_tasks();
  test_->loop.run();
  ASSERT_FALSE(partition().offline());
  const Task flush = std::move(workers_.tasks.back());
  workers_.tasks.pop_back();
  release_workers();
  end_of_last_open();
  test_->pass(50ms);
  const auto request = send(-1);
  ASSERT_EQ(partition().log()->log_end_offset(), 2);
  EXPECT_FALSE(request->answered());
  flush();
  test_->loop.run();
  EXPECT_TRUE(request->answered());
}

TEST_F(SyncedRecords, only_acks_all_and_consumers_wait_for_the_disk) {
  workers_.is_held = true;
  EXPECT_TRUE(send(1)->answered());
  const auto waiting = send(-1);
  EXPECT_FALSE(waiting->answered());
  EXPECT_EQ(partition().high_watermark(), 3);
  release_workers();
  EXPECT_TRUE(waiting->answered());
  EXPECT_EQ(partition().high_watermark(), 5);
}

TEST_F(SyncedRecords, a_large_append_is_flushed_and_not_written_twice) {
  const std::string value(100'000, 'v');
  EXPECT_EQ(error_of(test_->call<wire::ProduceResponse>(broker::produce("t", 0, batch_of({value})), 9)),
            ErrorCode::NONE);
  EXPECT_EQ(partition().log()->recovery_point(), 4);
  EXPECT_FALSE(has_entries());
}

TEST_F(SyncedRecords, a_log_is_flushed_within_20_seconds_or_when_the_journal_fills) {
  produce(1);
  test_->pass(19s);
  EXPECT_TRUE(has_entries());
  test_->pass(1100ms);
  EXPECT_FALSE(has_entries());
  produce(100);
  test_->pass(50ms);
  EXPECT_FALSE(has_entries());
}

TEST_F(SyncedRecords, records_that_a_start_finds_in_the_page_cache_are_synced_before_they_are_committed) {
  workers_.is_held = true;
  send(1);
  const image::Image image = std::exchange(test_, nullptr)->image;
  workers_ = {};
  start(image);
  EXPECT_EQ(partition().high_watermark(), 4);
  lose_power();
  EXPECT_EQ(partition().high_watermark(), 4);
}

TEST_F(SyncedRecords, a_topic_that_opts_out_syncs_until_the_journal_lists_it) {
  workers_.is_held = true;
  set_sync("false");
  EXPECT_FALSE(send(-1)->answered());
  release_workers();
  workers_.is_held = true;
  EXPECT_TRUE(send(-1)->answered());
  set_sync("true");
  EXPECT_FALSE(send(-1)->answered());
  release_workers();
  lose_power();
  EXPECT_EQ(partition().high_watermark(), 6);
  EXPECT_EQ(claim(), (wire::SyncedRun{10, {topic_}}));
}

TEST_F(SyncedRecords, a_broker_that_opts_out_claims_nothing) {
  settings_["castellan.log.sync.enable"] = "false";
  lose_power();
  workers_.is_held = true;
  EXPECT_TRUE(send(-1)->answered());
  lose_power();
  EXPECT_EQ(claim(), std::nullopt);
}

TEST_F(SyncedRecords, a_damaged_journal_claims_nothing) {
  lose_power([this](auto& /*image*/) { TestBroker::must(disk_->remove("/data/castellan.journal.0")); });
  EXPECT_EQ(claim(), std::nullopt);
  EXPECT_EQ(partition().high_watermark(), 3);
}

TEST_F(SyncedRecords, a_clean_stop_leaves_no_journal) {
  produce(2);
  test_->broker->partitions().stop();
  test_->broker->partitions().close(10);
  for (const auto& entry : disk_->list("/data").value()) EXPECT_FALSE(entry.name.contains("journal")) << entry.name;
  lose_power();
  EXPECT_EQ(partition().high_watermark(), 5);
}

TEST_F(SyncedRecords, a_journal_without_space_leaves_the_appends_to_flushes_for_a_while) {
  fail(Operation::write, "castellan.journal", ENOSPC);
  produce(2);
  EXPECT_EQ(partition().log()->recovery_point(), 5);
  disk_->fail_when(nullptr);
  test_->pass(1s);
  produce(1);
  EXPECT_EQ(partition().log()->recovery_point(), 5);
}

TEST_F(SyncedRecords, an_io_error_of_the_journal_takes_its_directory_offline) {
  fail(Operation::sync, "castellan.journal", EIO);
  EXPECT_NE(error_of(TestBroker::read<wire::ProduceResponse>(*send(-1))), ErrorCode::NONE);
  EXPECT_TRUE(test_->failure.contains("castellan.journal.0")) << test_->failure;
}

TEST_F(SyncedRecords, a_log_that_has_lost_its_end_in_a_failed_sync_gets_it_from_the_journal) {
  produce(4);
  fail(Operation::sync, "00.log", ENOSPC);
  workers_.is_held = true;
  test_->pass(21s);
  std::exchange(workers_.tasks, {}).at(0)();
  disk_->fail_when(nullptr);
  disk_->open("/data/t-0/00000000000000000000.log", io::OpenMode::read_only).value()->forget_cached(0);
  release_workers();
  test_->pass(1s);
  EXPECT_EQ(values_of(test_->call<wire::FetchResponse>(fetch("t", 0, 0), 12)).size(), 7U);
}

TEST_F(SyncedRecords, a_replica_that_cannot_be_opened_gets_its_entries_into_its_folder) {
  produce(4);
  lose_power([this](auto& /*image*/) { fail(Operation::open, "00.log", EACCES); });
  ASSERT_TRUE(partition().offline());
  for (int i = 0; i < 100 && has_entries(); ++i) test_->pass(1s);
  EXPECT_FALSE(has_entries());
  lose_power();
  EXPECT_EQ(partition().high_watermark(), 7);
}

TEST_F(SyncedRecords, a_stray_gets_the_records_that_only_the_journal_has) {
  produce(4);
  lose_power([this](image::Image& image) {
    TestBroker::must(
        image::apply(image, {.message = wire::RemoveTopicRecord{.topic_id = topic_.value}}, image.last_offset + 1));
  });
  EXPECT_FALSE(has_entries());
  const auto entries = disk_->list("/data").value();
  const auto stray = std::ranges::find_if(entries, [](const auto& entry) { return entry.name.ends_with("-stray"); });
  ASSERT_NE(stray, entries.end());
  EXPECT_EQ(log::Log::open(*disk_, "/data/" + stray->name, {.is_partition = true}, {}).value()->log_end_offset(), 7);
}

TEST_F(SyncedRecords, a_stray_of_a_partition_that_is_still_assigned_gets_the_entries_of_its_directory) {
  produce(4);
  const std::string stray = "/data/" + log::folder_name({"t", 0}, log::FolderKind::stray, Uuid{1, 2});
  lose_power([&](auto& /*image*/) { TestBroker::must(disk_->rename("/data/t-0", stray)); });
  EXPECT_EQ(log::Log::open(*disk_, stray, {.is_partition = true}, {}).value()->log_end_offset(), 7);
}

TEST_F(SyncedRecords, a_folder_that_an_adoption_displaces_gets_its_entries) {
  produce(4);
  const std::string stray = "/data/" + log::folder_name({"t", 0}, log::FolderKind::stray, Uuid{1, 2});
  std::string displaced;
  lose_power([&](auto& /*image*/) {
    TestBroker::must(disk_->make_directories(stray));
    store::AdoptionPlan plan{.log_dirs = {"/data"}};
    auto& adoption = plan.adoptions.emplace_back();
    adoption.name = {"t", 0};
    adoption.stray = stray;
    adoption.directory = "/data";
    adoption.displaced = {"/data/t-0"};
    Prng prng(1);
    displaced = store::adopt(*disk_, plan, prng).value().at(0).stray;
  });
  EXPECT_EQ(log::Log::open(*disk_, displaced, {.is_partition = true}, {}).value()->log_end_offset(), 7);
}

TEST_F(SyncedRecords, a_folder_that_an_operator_moves_after_a_crash_gets_its_entries) {
  produce(4);
  settings_["log.dirs"] = "/data,/other";
  lose_power([this](auto& /*image*/) {
    TestBroker::must(disk_->make_directories("/other"));
    TestBroker::must(disk_->rename("/data/t-0", "/other/t-0"));
  });
  EXPECT_EQ(partition().directory(), "/other");
  EXPECT_EQ(partition().high_watermark(), 7);
  EXPECT_EQ(claim(), std::nullopt);
}

TEST_F(SyncedRecords, a_folder_that_an_operator_moves_into_a_cleanly_stopped_directory_gets_its_entries) {
  produce(4);
  settings_["log.dirs"] = "/data,/other";
  lose_power([this](auto& /*image*/) {
    TestBroker::must(disk_->make_directories("/other"));
    TestBroker::must(disk_->replace_file("/other/.kafka_cleanshutdown", as_bytes(R"({"version":0,"brokerEpoch":10})")));
    TestBroker::must(disk_->rename("/data/t-0", "/other/t-0"));
  });
  EXPECT_EQ(partition().high_watermark(), 7);
}

TEST(SyncedReplicas, each_follower_has_the_committed_records_after_a_power_failure) {
  TestCluster cluster(3);
  for (const int32_t broker : {2, 3}) TestBroker::must(cluster.disk(broker).sync_directory("/"));
  cluster.create_topic("t", {1, 2, 3});
  for (const auto* value : {"a", "b", "c", "d"}) ASSERT_EQ(cluster.produce(1, "t", value), ErrorCode::NONE);
  for (const int32_t follower : {2, 3}) {
    EXPECT_LT(cluster.partition(follower, "t").log()->recovery_point(), 4);
    cluster.cut_off(follower);
    cluster.restart(follower, [&] { cluster.disk(follower).crash(); });
    EXPECT_EQ(cluster.values(follower, "t"), (std::vector<std::string>{"a", "b", "c", "d"}));
  }
}

TEST(SyncedReplicas, a_leader_whose_sync_does_not_end_resigns_and_returns_afterwards) {
  TestCluster cluster(3);
  cluster.enable_directory_assignment();
  cluster.create_topic("t", {1, 2, 3});
  ASSERT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  store::Flusher::hold(cluster.partition(1, "t"));
  ASSERT_EQ(cluster.produce(1, "t", "b", 1), ErrorCode::NONE);
  cluster.run_for(29s);
  EXPECT_EQ(cluster.leader("t"), 1);
  cluster.run_for(13s);
  ASSERT_EQ(cluster.leader("t"), 2);
  EXPECT_EQ(cluster.produce(2, "t", "c"), ErrorCode::NONE);
  cluster.at(1).partitions().flusher().release(cluster.partition(1, "t").id());
  cluster.run_for(15s);
  EXPECT_EQ(cluster.isr("t").size(), 3U);
}

TEST(SyncedReplicas, a_pause_of_the_process_is_no_hung_sync) {
  TestCluster cluster(3, {{"replica.lag.time.max.ms", "4000"}});
  cluster.enable_directory_assignment();
  cluster.create_topic("t", {1, 2, 3});
  ASSERT_EQ(cluster.produce(1, "t", "a"), ErrorCode::NONE);
  store::Flusher::hold(cluster.partition(1, "t"));
  ASSERT_EQ(cluster.produce(1, "t", "b", 1), ErrorCode::NONE);
  cluster.run_for(5200ms);
  cluster.advance_clock(600s);
  cluster.pass(1ms);
  EXPECT_FALSE(cluster.partition(1, "t").replica().has_resigned());
  cluster.run_for(6s);
  EXPECT_TRUE(cluster.partition(1, "t").replica().has_resigned());
}

TEST(SyncedReplicas, truncated_records_do_not_return_from_the_journal) {
  TestCluster cluster(2);
  for (const int32_t broker : {1, 2}) TestBroker::must(cluster.disk(broker).sync_directory("/"));
  cluster.create_topic("t", {1, 2});
  for (const auto* value : {"a", "b"}) ASSERT_EQ(cluster.produce(1, "t", value), ErrorCode::NONE);
  cluster.cut_off(2);
  for (const auto* value : {"x", "y"}) ASSERT_EQ(cluster.produce(1, "t", value, 1), ErrorCode::NONE);
  cluster.elect("t", 2, {1, 2});
  cluster.reconnect(2);
  cluster.run_for(2s);
  cluster.cut_off(1);
  cluster.restart(1, [&] { cluster.disk(1).crash(); });
  EXPECT_EQ(cluster.values(1, "t"), (std::vector<std::string>{"a", "b"}));
}

}  // namespace synced_records_test
}  // namespace castellan::broker
