// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/lifecycle.h"

#include <gtest/gtest.h>

#include "broker/testing/test_broker.h"
#include "log/directory/meta_properties.h"
#include "replica/manager/replica_manager.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_request.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_response.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_heartbeat_response.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/broker_registration_response.h"
#include "protocol/wire/messages/feature_level_record.h"
#include "protocol/wire/messages/register_broker_record.h"
#include "protocol/wire/messages/unfence_broker_record.h"
#include "protocol/wire/messages/unregister_broker_record.h"

namespace castellan::broker {
namespace lifecycle_test {

int count(const TestBroker& test, int16_t api_key) {
  return static_cast<int>(std::ranges::count(test.controller.requests, api_key, &io::ControllerRequest::api_key));
}

const int16_t registration = wire::BrokerRegistrationRequest::info().key;
const int16_t heartbeat = wire::BrokerHeartbeatRequest::info().key;

template <class Response>
Result<Bytes> encoded(const Response& response, const io::ControllerRequest& request) {
  return wire::encode_to_bytes(response, request.api_version);
}

TEST(Lifecycle, a_refused_registration_is_tried_again_until_its_time_is_over) {
  TestBroker test(config::ConfigMap{{"initial.broker.registration.timeout.ms", "5000"}});
  test.controller.on_call = [&](const io::ControllerRequest& request) {
    return encoded(wire::BrokerRegistrationResponse{.error_code = static_cast<int16_t>(ErrorCode::DUPLICATE_BROKER_REGISTRATION)}, request);
  };
  TestBroker::must(test.broker->open_directories());
  test.broker->start([] {}, [&](std::string reason) { test.failure = reason; });
  test.loop.run();
  for (int i = 0; i < 30; ++i) test.pass(std::chrono::milliseconds(200));
  EXPECT_GT(count(test, registration), 4);
  EXPECT_NE(test.failure.find("DUPLICATE_BROKER_REGISTRATION"), std::string::npos);
  EXPECT_EQ(count(test, heartbeat), 0);
}

TEST(Lifecycle, a_duplicate_registration_is_announced_and_repeated_when_the_predecessor_is_fenced) {
  TestBroker test;
  test.controller.on_call = [&](const io::ControllerRequest& request) {
    return encoded(wire::BrokerRegistrationResponse{.error_code = static_cast<int16_t>(ErrorCode::DUPLICATE_BROKER_REGISTRATION)}, request);
  };
  TestBroker::must(test.broker->open_directories());
  test.broker->start([] {}, [](std::string) {});
  test.loop.run();
  EXPECT_EQ(test.duplicate_registrations, 1);
  for (int i = 0; i < 10; ++i) test.pass(std::chrono::seconds(1));
  const int before = count(test, registration);
  for (const bool is_fenced : {false, true}) {
    test.apply(wire::RegisterBrokerRecord{.broker_id = 1, .incarnation_id = Uuid{4, 4}, .broker_epoch = 5, .fenced = is_fenced}, 3);
    test.publish();
    test.pass(std::chrono::milliseconds(1));
    EXPECT_EQ(count(test, registration), before + is_fenced);
  }
  EXPECT_EQ(test.duplicate_registrations, 1);
}

TEST(Lifecycle, says_what_is_missing_until_it_is_unfenced) {
  TestBroker test;
  EXPECT_EQ(test.broker->not_ready_because(), "the broker has not started yet");
  bool refuses = true;
  const auto good = test.controller.on_call;
  test.controller.on_call = [&](const io::ControllerRequest& request) -> Result<Bytes> {
    if (!refuses) return good(request);
    return encoded(wire::BrokerRegistrationResponse{.error_code = static_cast<int16_t>(ErrorCode::DUPLICATE_BROKER_REGISTRATION)}, request);
  };
  TestBroker::must(test.broker->open_directories());
  test.broker->start([] {}, [](std::string) {});
  test.loop.run();
  EXPECT_EQ(test.broker->not_ready_because(), "the broker is not registered with the controller: DUPLICATE_BROKER_REGISTRATION");
  refuses = false;
  test.pass(std::chrono::seconds(1));
  EXPECT_NE(test.broker->not_ready_because().find("which does not have its registration"), std::string::npos);
  test.start_after_registration();
  EXPECT_EQ(test.broker->not_ready_because(), "");
  test.broker->begin_shutdown([] {});
  test.loop.run();
  EXPECT_EQ(test.broker->not_ready_because(), "the broker has stopped");
}

TEST(Lifecycle, its_state_is_starting_until_it_has_caught_up_and_stays_running_when_it_is_fenced) {
  TestBroker test;
  bool is_fenced = true;
  const auto good = test.controller.on_call;
  test.controller.on_call = [&](const io::ControllerRequest& request) {
    return request.api_key == heartbeat ? encoded(wire::BrokerHeartbeatResponse{.is_fenced = is_fenced}, request) : good(request);
  };
  const auto state = [&] {
    test.pass(std::chrono::seconds(3));
    return test.broker->lifecycle().kafka_state();
  };
  TestBroker::must(test.broker->open_directories());
  test.broker->start([] {}, [](std::string) {});
  test.loop.run();
  EXPECT_EQ(state(), 1);
  test.apply(wire::RegisterBrokerRecord{.broker_id = 1, .incarnation_id = test.broker->options().incarnation.value, .broker_epoch = 10}, 3);
  test.publish();
  EXPECT_EQ(state(), 2);
  is_fenced = false;
  EXPECT_EQ(state(), 3);
  is_fenced = true;
  EXPECT_EQ(state(), 3);
  EXPECT_TRUE(test.broker->lifecycle().fenced());
}

TEST(Lifecycle, serves_no_client_until_its_own_metadata_shows_it_as_unfenced) {
  TestBroker test;
  TestBroker::must(test.broker->open_directories());
  int announcements = 0;
  test.broker->start([&] { ++announcements; }, [](std::string) {});
  test.loop.run();
  wire::RegisterBrokerRecord record;
  record.broker_id = 1;
  record.incarnation_id = test.broker->options().incarnation.value;
  record.broker_epoch = 10;
  record.fenced = true;
  test.apply(record, 3);
  test.publish();
  test.pass(std::chrono::seconds(1));
  ASSERT_EQ(test.broker->not_ready_because(), "the broker's metadata does not show it as unfenced yet");
  EXPECT_EQ(announcements, 0);
  test.apply(wire::UnfenceBrokerRecord{.id = 1, .epoch = 10}, 0);
  test.publish();
  EXPECT_EQ(announcements, 1);
  EXPECT_EQ(test.broker->not_ready_because(), "");
  test.publish();
  EXPECT_EQ(announcements, 1);
}

TEST(Lifecycle, registers_again_if_its_epoch_is_that_of_another_incarnation) {
  TestBroker test;
  TestBroker::must(test.broker->open_directories());
  test.broker->start([] {}, [](std::string) {});
  test.loop.run();
  test.apply(wire::RegisterBrokerRecord{.broker_id = 1, .incarnation_id = Uuid{9, 9}, .broker_epoch = 10}, 3);
  test.publish();
  for (int i = 0; i < 15; ++i) test.pass(std::chrono::milliseconds(100));
  EXPECT_EQ(count(test, registration), 2);
  EXPECT_FALSE(test.broker->lifecycle().running());
}

TEST(Lifecycle, registers_its_directories_features_and_a_clean_stop_before) {
  auto disk = std::make_shared<io::MemoryFileSystem>();
  {
    TestBroker test({}, disk);
    test.start();
    test.broker->begin_shutdown([] {});
    test.loop.run();
  }
  TestBroker test({}, disk);
  test.start();
  auto request = wire::decode_exactly<wire::BrokerRegistrationRequest>(4, test.controller.requests.front().body);
  ASSERT_TRUE(request.has_value());
  EXPECT_EQ(request->log_dirs, std::vector<Uuid>{test_directory});
  EXPECT_EQ(request->previous_broker_epoch, 10);
  EXPECT_EQ(std::ranges::count(request->features, "metadata.version", &wire::BrokerRegistrationRequest::Feature::name), 1);
}

TEST(Lifecycle, a_stop_before_the_registration_keeps_the_epoch_of_the_clean_stop_before) {
  auto disk = std::make_shared<io::MemoryFileSystem>();
  for (const bool registers : {true, false}) {
    TestBroker test({}, disk);
    test.controller.silent = !registers;
    TestBroker::must(test.broker->open_directories());
    test.broker->start([] {}, [](const std::string&) {});
    test.loop.run();
    if (registers) test.start_after_registration();
    bool stopped = false;
    test.broker->begin_shutdown([&] { stopped = true; });
    test.pass(std::chrono::seconds(10));
    ASSERT_TRUE(stopped);
  }
  TestBroker test({}, disk);
  test.start();
  EXPECT_EQ(wire::decode_exactly<wire::BrokerRegistrationRequest>(4, test.controller.requests.front().body)->previous_broker_epoch, 10);
}

TEST(Lifecycle, a_stop_that_was_not_clean_tells_no_epoch) {
  auto disk = std::make_shared<io::MemoryFileSystem>();
  {
    TestBroker test({}, disk);
    test.start();
  }
  TestBroker test({}, disk);
  test.start();
  EXPECT_EQ(wire::decode_exactly<wire::BrokerRegistrationRequest>(4, test.controller.requests.front().body)->previous_broker_epoch, -1);
}

TEST(Lifecycle, a_controller_that_does_not_know_the_epoch_gets_a_new_registration) {
  TestBroker test;
  test.start();
  ASSERT_TRUE(test.ready);
  const auto usual = test.controller.on_call;
  test.controller.on_call = [&](const io::ControllerRequest& request) -> Result<Bytes> {
    if (request.api_key != heartbeat) return usual(request);
    test.controller.on_call = usual;
    return encoded(wire::BrokerHeartbeatResponse{.error_code = static_cast<int16_t>(ErrorCode::STALE_BROKER_EPOCH)}, request);
  };
  test.pass(std::chrono::seconds(2));
  EXPECT_EQ(count(test, registration), 2);
}

TEST(Lifecycle, heartbeats_come_at_their_interval_and_no_more_often) {
  TestBroker test;
  test.start();
  const int before = count(test, heartbeat);
  for (int i = 0; i < 20; ++i) test.pass(std::chrono::milliseconds(500));
  EXPECT_EQ(count(test, heartbeat) - before, 5);
}

TEST(Lifecycle, a_broker_that_leaves_serves_until_the_controller_lets_it_go) {
  TestBroker test;
  test.start();
  const auto usual = test.controller.on_call;
  test.controller.on_call = [&](const io::ControllerRequest& request) -> Result<Bytes> {
    return request.api_key == heartbeat ? encoded(wire::BrokerHeartbeatResponse{.is_caught_up = true, .is_fenced = false}, request) : usual(request);
  };
  bool done = false;
  test.broker->begin_shutdown([&] { done = true; });
  test.loop.run();
  EXPECT_FALSE(done);
  test.controller.on_call = usual;
  test.pass(std::chrono::milliseconds(50));
  EXPECT_TRUE(done);
  EXPECT_TRUE(test.files->exists("/data/.kafka_cleanshutdown"));
}

TEST(Lifecycle, a_controlled_shutdown_waits_until_the_controller_knows_the_directory_of_a_new_replica) {
  TestBroker test(config::ConfigMap{{"log.dirs", "/data,/other"}});
  const log::MetaProperties other{.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = Uuid{9, 0x8000000000000009}};
  TestBroker::must(log::write_meta_properties(*test.files, "/other", other, test.clock.wall()));
  test.apply(wire::FeatureLevelRecord{.name = "metadata.version", .feature_level = 33}, 0);
  test.start();
  wire::PartitionRecord unassigned{.partition_id = 1, .topic_id = test.create_topic("t", 1).value};
  unassigned.replicas = unassigned.isr = {1};
  unassigned.leader = 1;
  unassigned.leader_epoch = unassigned.partition_epoch = 0;
  unassigned.directories = {Uuid{}};
  test.apply(unassigned, 1);
  test.publish();
  const int16_t assignment = wire::AssignReplicasToDirsRequest::info().key;
  test.controller.on_call = [&, usual = test.controller.on_call](const io::ControllerRequest& request) {
    return request.api_key == assignment ? encoded(wire::AssignReplicasToDirsResponse{}, request) : usual(request);
  };
  std::optional<int> sent_before_stop;
  test.broker->begin_shutdown([&] { sent_before_stop = count(test, assignment); });
  for (int i = 0; i < 20; ++i) test.pass(std::chrono::milliseconds(10));
  EXPECT_EQ(sent_before_stop, 1);
}

TEST(Lifecycle, a_broker_whose_controller_is_silent_leaves_all_the_same) {
  TestBroker test;
  test.start();
  test.controller.on_call = [](const io::ControllerRequest&) -> Result<Bytes> { return fail(ErrorCode::NETWORK_EXCEPTION, "gone"); };
  bool done = false;
  test.broker->begin_shutdown([&] { done = true; });
  for (int i = 0; i < 100 && !done; ++i) test.pass(std::chrono::milliseconds(100));
  EXPECT_TRUE(done);
}

TEST(Lifecycle, a_broker_with_many_replicas_waits_longer_for_the_controller) {
  TestBroker test;
  test.start();
  test.create_topic("t", 2000);
  test.controller.on_call = [](const io::ControllerRequest&) -> Result<Bytes> { return fail(ErrorCode::NETWORK_EXCEPTION, "gone"); };
  bool done = false;
  test.broker->begin_shutdown([&] { done = true; });
  test.pass(std::chrono::milliseconds(4400));
  EXPECT_FALSE(done);
  test.pass(std::chrono::milliseconds(200));
  EXPECT_TRUE(done);
}

TEST(Lifecycle, a_cordoned_directory_is_told_to_the_controller_at_once_and_gets_no_new_partitions) {
  TestBroker test(config::ConfigMap{{"log.dirs", "/data,/other"}});
  const Uuid other{9, 0x8000000000000009};
  TestBroker::must(log::write_meta_properties(*test.files, "/other", {.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = other}, test.clock.wall()));
  wire::FeatureLevelRecord version;
  version.name = "metadata.version";
  version.feature_level = 33;
  test.apply(version, 0);
  test.start();
  const int before = count(test, heartbeat);
  const auto cordon = [&](std::optional<std::string> directories) {
    wire::ConfigRecord record;
    record.resource_type = 4;
    record.resource_name = "1";
    record.name = "cordoned.log.dirs";
    record.value = std::move(directories);
    test.apply(record, 0);
    test.publish();
    return wire::decode_exactly<wire::BrokerHeartbeatRequest>(test.controller.requests.back().api_version, test.controller.requests.back().body)->cordoned_log_dirs;
  };
  EXPECT_EQ(cordon("/data"), (std::vector<Uuid>{test_directory}));
  EXPECT_EQ(count(test, heartbeat), before + 1);
  auto& directories = test.broker->partitions().directories();
  directories.by_path("/other")->partitions = 100;
  EXPECT_EQ(directories.roomiest()->path, "/other");
  EXPECT_EQ(cordon("*")->size(), 2u);
  EXPECT_EQ(directories.roomiest()->path, "/data") << "what is given to this broker all the same must lie somewhere";
  EXPECT_EQ(cordon(std::nullopt)->size(), 0u);
}

TEST(Lifecycle, a_directory_that_fails_is_told_to_the_controller_at_once) {
  TestBroker test(config::ConfigMap{{"log.dirs", "/data,/other"}});
  TestBroker::must(log::write_meta_properties(*test.files, "/other", {.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = Uuid{9, 0x8000000000000009}}, test.clock.wall()));
  test.start();
  const int before = count(test, heartbeat);
  auto* other = test.broker->partitions().directories().by_path("/other");
  test.broker->partitions().fail_directory(*other, {ErrorCode::KAFKA_STORAGE_ERROR, "it burns"});
  test.loop.run();
  ASSERT_EQ(count(test, heartbeat), before + 1);
  auto beat = wire::decode_exactly<wire::BrokerHeartbeatRequest>(test.controller.requests.back().api_version, test.controller.requests.back().body);
  EXPECT_EQ(beat->offline_log_dirs, (std::vector<Uuid>{Uuid{9, 0x8000000000000009}}));
  EXPECT_EQ(test.failure, "");
}

// Three log directories, and a controller that the test can silence.
struct FailingDirectories {
  FailingDirectories() {
    for (const uint64_t number : {2, 3}) {
      const log::MetaProperties meta{.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = Uuid{number, 0x8000000000000009}};
      TestBroker::must(log::write_meta_properties(*test.files, fmt::format("/disk{}", number), meta, test.clock.wall()));
    }
    test.start();
    test.controller.on_call = [this, usual = test.controller.on_call](const io::ControllerRequest& request) -> Result<Bytes> {
      if (silent) return fail(ErrorCode::NETWORK_EXCEPTION, "gone");
      return usual(request);
    };
  }
  void burn(const std::string& path) {
    auto& partitions = test.broker->partitions();
    partitions.fail_directory(*partitions.directories().by_path(path), {ErrorCode::KAFKA_STORAGE_ERROR, "it burns"});
    test.loop.run();
  }
  void pass_seconds(int seconds) {
    for (int i = 0; i < seconds; ++i) test.pass(std::chrono::seconds(1));
  }

  TestBroker test{config::ConfigMap{{"log.dirs", "/data,/disk2,/disk3"}, {"log.dir.failure.timeout.ms", "5000"}}};
  bool silent = false;
};

TEST(Lifecycle, a_failed_directory_of_which_no_controller_hears_ends_the_broker) {
  FailingDirectories broker;
  broker.burn("/disk2");
  broker.silent = true;
  broker.pass_seconds(2);
  broker.burn("/disk3");
  broker.pass_seconds(4);
  EXPECT_EQ(broker.test.failure, "") << "the first was told, the second has a second left";
  broker.pass_seconds(2);
  EXPECT_TRUE(broker.test.failure.contains("log.dir.failure.timeout.ms that log directory /disk3 has failed")) << broker.test.failure;
}

TEST(Lifecycle, a_failed_directory_that_is_told_late_but_in_time_ends_nothing) {
  FailingDirectories broker;
  broker.silent = true;
  broker.burn("/disk2");
  broker.pass_seconds(3);
  broker.silent = false;
  broker.pass_seconds(10);
  EXPECT_EQ(broker.test.failure, "");
}

// As a controller has it below metadata.version 3.7-IV2.
void forget_directories(TestBroker& test) {
  const Uuid incarnation = test.broker->options().incarnation.value;
  test.apply(wire::RegisterBrokerRecord{.broker_id = 1, .incarnation_id = incarnation, .broker_epoch = 10, .fenced = false}, 2);
  test.publish();
}

TEST(Lifecycle, a_failed_directory_that_the_metadata_does_not_have_ends_a_broker_that_is_not_alone) {
  for (const bool alone : {true, false}) {
    FailingDirectories broker;
    if (!alone) broker.test.apply(wire::RegisterBrokerRecord{.broker_id = 2, .broker_epoch = 20, .fenced = false}, 2);
    forget_directories(broker.test);
    broker.burn("/disk2");
    broker.pass_seconds(6);
    EXPECT_EQ(broker.test.failure.empty(), alone);
  }
}

TEST(Lifecycle, tells_its_directories_when_the_metadata_version_begins_to_have_them) {
  TestBroker test;
  test.apply(wire::FeatureLevelRecord{.name = "metadata.version", .feature_level = 16}, 0);
  test.start();
  forget_directories(test);
  test.create_topic("t", 1);
  test.pass(std::chrono::seconds(2));
  ASSERT_EQ(count(test, registration), 1);
  test.controller.on_call = [&, usual = test.controller.on_call](const io::ControllerRequest& request) -> Result<Bytes> {
    if (request.api_key == registration && count(test, registration) == 2) return fail(ErrorCode::NETWORK_EXCEPTION, "gone");
    return usual(request);
  };
  test.apply(wire::FeatureLevelRecord{.name = "metadata.version", .feature_level = 17}, 0);
  test.publish();
  for (int i = 0; i < 5; ++i) test.pass(std::chrono::seconds(2));
  EXPECT_EQ(count(test, registration), 3) << "until it is answered, and no longer";
  EXPECT_GT(count(test, static_cast<int16_t>(wire::ApiKey::ASSIGN_REPLICAS_TO_DIRS)), 0);
  EXPECT_EQ(test.broker->not_ready_because(), "");
}

TEST(Lifecycle, without_a_controlled_shutdown_a_broker_asks_nobody_and_still_closes_its_logs) {
  TestBroker test(config::ConfigMap{{"controlled.shutdown.enable", "false"}});
  test.start();
  const int before = count(test, heartbeat);
  bool done = false;
  test.broker->begin_shutdown([&] { done = true; });
  test.loop.run();
  EXPECT_TRUE(done);
  EXPECT_EQ(count(test, heartbeat), before);
  EXPECT_TRUE(test.files->exists("/data/.kafka_cleanshutdown"));
}

TEST(Lifecycle, a_broker_that_is_unregistered_stays_out_whether_it_was_fenced_or_not) {
  for (const bool fenced : {false, true}) {
    TestBroker test;
    test.start();
    wire::BrokerHeartbeatResponse answer{.is_caught_up = true, .is_fenced = fenced};
    test.controller.on_call = [&, usual = test.controller.on_call](const io::ControllerRequest& request) {
      return request.api_key == heartbeat ? encoded(answer, request) : usual(request);
    };
    test.pass(std::chrono::seconds(2));
    ASSERT_EQ(test.broker->not_ready_because().contains("fenced"), fenced);
    answer.error_code = static_cast<int16_t>(ErrorCode::BROKER_ID_NOT_REGISTERED);
    test.apply(wire::UnregisterBrokerRecord{.broker_id = 1, .broker_epoch = 10}, 0);
    test.publish();
    for (int i = 0; i < 30; ++i) test.pass(std::chrono::seconds(1));
    EXPECT_EQ(count(test, registration), 1) << "fenced: " << fenced;
  }
}

// Until they have, the controller does not let it go.
TEST(Lifecycle, tells_at_once_that_it_knows_of_another_brokers_controlled_shutdown) {
  TestBroker test;
  test.start();
  wire::RegisterBrokerRecord other{.broker_id = 2, .broker_epoch = 20, .fenced = false};
  test.apply(other, 3);
  test.publish();
  test.loop.run();
  const int before = count(test, wire::BrokerHeartbeatRequest::info().key);
  other.in_controlled_shutdown = true;
  test.apply(other, 3);
  test.publish();
  test.loop.run();
  EXPECT_EQ(count(test, wire::BrokerHeartbeatRequest::info().key), before + 1);
}

}  // namespace lifecycle_test
}  // namespace castellan::broker
