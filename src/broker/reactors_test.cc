// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Produce and Fetch on reactor 1, with reactor 0 running between two holds of a partition's lock.

#include <latch>
#include <thread>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "common/base/planted_fault.h"
#include "protocol/wire/messages/metadata_request.h"
#include "protocol/wire/messages/metadata_response.h"
#include "protocol/wire/messages/partition_change_record.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace reactors_test {

using enum ErrorCode;
using std::chrono::milliseconds;

struct Others : io::Reactors {
  Duration busy_time(size_t /*reactor*/) override { return {}; }
  bool start(size_t /*reactor*/) override { return true; }

  struct Thread : io::Workers {
    void run(Task task) override { tasks.post(std::move(task)); }
    TestLoop tasks;
  };
  TestLoop other;
  TestChannel other_brokers;
  io::ReactorBalancer balancer{*this, 2, 1};  // moves the fetchers at random
  std::map<std::string, Thread> threads;
  // Runs once, before reactor 1 takes a lock for the nth time from now.
  int locks_until_interruption = 0;
  std::function<void()> interruption;
  MonotonicTime reactor_0_busy_since = MonotonicTime::never();
};

struct TwoReactors : Others, TestBroker {
  explicit TwoReactors(config::ConfigMap settings = {})
      : TestBroker(std::move(settings), nullptr, [this](Surroundings& surroundings) {
          surroundings.other_reactors.push_back({&other, &other_brokers, [this] {
                                                   if (--locks_until_interruption == 0) interruption();
                                                 }});
          surroundings.balancer = &balancer;
          surroundings.reactor_0_busy_since = [this] { return reactor_0_busy_since; };
          surroundings.threads = [this](std::string_view kind, size_t number) {
            return kind.starts_with("validator") ? &threads[fmt::format("{}-{}", kind, number)] : nullptr;
          };
        }) {
    TestBroker::start();
    topic = create_topic("t", 1);
    produce("t", 1'700'000'000'000);
  }

  template <class Body>
  std::shared_ptr<TestRequest> begin(const Body& body, int16_t version) {
    auto request = std::make_shared<TestRequest>(Body::info(), &body, version);
    request->reactor = 1;
    broker->handle(request);
    return request;
  }
  std::shared_ptr<TestRequest> write(const Bytes& batch, const std::string& name = "t", int16_t acks = -1) {
    return begin(broker::produce(name, 0, batch, acks), 9);
  }
  void settle() {
    while (!loop.tasks.empty() || !other.tasks.empty()) loop.run(), other.run();
  }
  void interrupt_at(int lock, std::function<void()> action) {
    locks_until_interruption = lock;
    interruption = std::move(action);
  }
  int64_t log_end() { return broker->partitions().table().find({topic, 0})->log()->log_end_offset(); }
  static ErrorCode error(const std::shared_ptr<TestRequest>& request) {
    return error_of(read<wire::ProduceResponse>(*request));
  }

  TopicId topic;
};

Bytes large_batch(int records, size_t value_bytes) {
  record::BatchBuilder builder({.compression = record::Compression::zstd});
  for (int i = 0; i < records; ++i) builder.append(1'700'000'000'000, std::nullopt, Bytes(value_bytes, 'a'));
  return builder.finish();
}

TEST(Reactors, a_synced_record_is_appended_by_its_own_reactor_and_acknowledged_after_its_sync) {
  TwoReactors test;
  const auto request = test.write(batch_of({"a"}));
  EXPECT_EQ(test.log_end(), 2);
  EXPECT_FALSE(request->answered());
  test.settle();
  EXPECT_EQ(test.error(request), NONE);
}

TEST(Reactors, an_unsynced_produce_and_fetch_need_nothing_of_reactor_0) {
  TwoReactors test(unsynced_broker);
  EXPECT_EQ(test.error(test.write(batch_of({"a"}))), NONE);
  const auto fetched = test.begin(fetch("t", 0, 1), 12);
  EXPECT_EQ(values_of(test.read<wire::FetchResponse>(*fetched)), std::vector<std::string>{"a"});
  EXPECT_TRUE(test.loop.tasks.empty());
}

TEST(Reactors, a_use_of_a_partition_without_its_lock_or_on_the_wrong_reactor_stops_the_process) {
  TwoReactors test;
  store::ReplicaManager& partitions = test.broker->partitions();
  store::Partition& unlocked = *partitions.table().find({test.topic, 0});
  EXPECT_DEATH(partitions.act(unlocked, {}), "t-0 is not locked");
  EXPECT_DEATH((unlocked.mutex.lock(false), partitions.reopener().rescan(unlocked)), "locked by another reactor");
  EXPECT_DEATH(std::thread([&] { partitions.all(); }).join(), "not reactor 0");
}

wire::MetadataRequest metadata_of(const std::string& topic, bool allows_creation) {
  wire::MetadataRequest request{.allow_auto_topic_creation = allows_creation};
  request.topics.emplace().push_back({.name = topic});
  return request;
}

TEST(Reactors, metadata_needs_nothing_of_reactor_0_even_if_that_is_stalled) {
  TwoReactors test;
  test.reactor_0_busy_since = {};
  test.create_topic("new", 2);
  EXPECT_EQ(test.read<wire::MetadataResponse>(*test.begin(metadata_of("new", true), 12)).topics.at(0).partitions.size(),
            2U);
  EXPECT_EQ(
      ErrorCode{test.read<wire::MetadataResponse>(*test.begin(metadata_of("none", false), 12)).topics.at(0).error_code},
      UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_TRUE(test.loop.tasks.empty());
}

TEST(Reactors, metadata_moves_to_reactor_0_to_create_a_topic) {
  TwoReactors test;
  test.controller.requests.clear();
  const auto request = test.begin(metadata_of("none", true), 12);
  test.other.run();
  EXPECT_TRUE(test.controller.requests.empty());
  test.settle();
  EXPECT_TRUE(request->answer);
  EXPECT_EQ(test.controller.requests.size(), 1U);
}

TEST(Reactors, metadata_moves_to_reactor_0_without_a_lease) {
  TwoReactors test;
  test.controller.silent = true;
  test.broker->on_controller_changed();
  const auto request = test.begin(metadata_of("t", false), 12);
  test.other.run();
  EXPECT_FALSE(request->answered());
  test.settle();
  EXPECT_TRUE(request->answer);
}

TEST(Reactors, a_new_topic_is_known_at_once_and_its_first_append_moves_to_reactor_0) {
  TwoReactors test;
  test.create_topic("new", 1);
  const auto request = test.write(batch_of({"a"}), "new");
  test.other.run();
  EXPECT_FALSE(request->answered());
  test.settle();
  EXPECT_EQ(test.error(request), NONE);
}

TEST(Reactors, a_fetch_is_woken_by_an_append_after_its_read_and_before_it_waits) {
  for (const Fault fault : {Fault::none, Fault::waiter_registered_late}) {
    const ScopedFault planted(fault);
    TwoReactors test;
    test.create_topic("u", 1);
    auto both = fetch("t", 0, 1);
    both.topics.push_back(fetch("u", 0, 0).topics.front());
    test.interrupt_at(2, [&] { test.produce("t", 1'700'000'000'000); });
    const auto request = test.begin(both, 12);
    test.settle();
    EXPECT_EQ(request->answered(), fault == Fault::none);
  }
}

TEST(Reactors, a_waiting_fetch_is_completed_and_expired_by_its_own_reactor) {
  TwoReactors test;
  const auto woken = test.begin(fetch("t", 0, 1), 12);
  test.produce("t", 1'700'000'000'000);
  EXPECT_FALSE(woken->answered());
  test.other.run();
  EXPECT_TRUE(woken->answered());
  const auto expired = test.begin(fetch("t", 0, 2), 12);
  test.pass(milliseconds(600));
  EXPECT_FALSE(expired->answered());
  test.broker->tick(1);
  EXPECT_TRUE(expired->answered());
}

TEST(Reactors, records_are_refused_when_the_leadership_ends_during_their_validation) {
  TwoReactors test;
  test.interrupt_at(2, [&] {
    test.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = test.topic.value, .leader = -1}, 0);
    test.publish();
  });
  EXPECT_EQ(test.error(test.write(batch_of({"a"}))), NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(test.log_end(), 1);
}

TEST(Reactors, a_partition_that_is_deleted_after_its_lookup_is_refused_and_its_successor_found) {
  for (const int lock : {1, 2}) {
    TwoReactors test;
    test.interrupt_at(lock, [&] { test.delete_topic(test.topic); });
    EXPECT_EQ(test.error(test.write(batch_of({"a"}))), NOT_LEADER_OR_FOLLOWER);
    test.topic = test.create_topic("t", 1);
    const auto request = test.write(batch_of({"b"}));
    test.settle();
    EXPECT_EQ(test.error(request), NONE);
    EXPECT_EQ(test.log_end(), 1);
  }
}

TEST(Reactors, records_of_a_transaction_that_ends_during_their_validation_are_verified_again) {
  TwoReactors test;
  const auto transactional = [](int32_t sequence) {
    return batch_of({"a"}, {.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence, .transactional = true});
  };
  auto& partitions = test.broker->partitions();
  Bytes first = transactional(0);
  TestBroker::must(partitions.append_own(*partitions.hosted({test.topic, 0}), first));
  test.settle();
  test.interrupt_at(2, [&] {
    TestBroker::must(partitions.append_marker(*partitions.hosted({test.topic, 0}), 7, 0, {}, 1));
    test.loop.run();
  });
  const Bytes second = transactional(1);
  auto body = produce("t", 0, second);
  body.transactional_id = "id";
  const auto request = test.begin(body, 9);
  test.settle();
  EXPECT_EQ(test.error(request), NOT_ENOUGH_REPLICAS) << "there is no coordinator to confirm it";
  EXPECT_EQ(test.log_end(), 3);
}

TEST(Reactors, the_append_time_is_that_of_the_append_and_not_of_the_validation) {
  TwoReactors test(config::ConfigMap{{"log.message.timestamp.type", "LogAppendTime"}, *unsynced_broker.begin()});
  test.interrupt_at(2, [&] { test.clock.advance(milliseconds(5)); });
  const auto response = test.read<wire::ProduceResponse>(*test.write(batch_of({"a"})));
  EXPECT_EQ(response.responses[0].partition_responses[0].log_append_time_ms, test.clock.wall().milliseconds);
  const auto fetched = test.begin(fetch("t", 0, 1), 12);
  EXPECT_EQ(values_of(test.read<wire::FetchResponse>(*fetched)).size(), 1U) << "its checksum is right";
}

TEST(Reactors, a_flush_that_records_wait_for_is_started_by_reactor_0) {
  TwoReactors test(config::ConfigMap{{"log.flush.interval.messages", "1"}});
  const auto request = test.write(batch_of({"a"}), "t", 1);
  test.other.run();
  EXPECT_FALSE(request->answered());
  test.settle();
  EXPECT_EQ(test.error(request), NONE);
  EXPECT_EQ(test.broker->partitions().table().find({test.topic, 0})->log()->recovery_point(), 2);
}

TEST(Reactors, a_request_after_the_shutdown_gets_no_response) {
  TwoReactors test;
  EXPECT_EQ(test.error(test.write(batch_of({"a"}), "t", 1)), NONE);
  bool stopped = false;
  test.broker->begin_shutdown([&] { stopped = true; });
  test.settle();
  ASSERT_TRUE(stopped);
  const auto request = test.write(batch_of({"b"}));
  test.settle();
  EXPECT_FALSE(request->answered());
}

TEST(Reactors, a_fetch_without_a_descriptor_gets_an_error_only_for_that_partition) {
  TwoReactors test;
  const TopicId other_topic = test.create_topic("u", 1);
  test.produce("u", 1'700'000'000'000);
  test.broker->partitions().table().find({other_topic, 0})->log()->let_go();
  test.files->fail_when([](auto operation, const std::string& /*path*/) {
    return operation == io::MemoryFileSystem::Operation::open ? std::optional(EMFILE) : std::nullopt;
  });
  auto both = fetch("t", 0, 0);
  both.topics.push_back(fetch("u", 0, 0).topics.front());
  const auto request = test.begin(both, 12);
  test.settle();
  const auto response = test.read<wire::FetchResponse>(*request);
  EXPECT_EQ(values_of(response).size(), 1U);
  EXPECT_EQ(ErrorCode{response.responses.at(1).partitions.at(0).error_code}, KAFKA_STORAGE_ERROR);
  EXPECT_EQ(test.failure, "");
}

TEST(Reactors, periodic_work_skips_a_partition_whose_write_has_stalled) {
  TwoReactors test(config::ConfigMap{{"log.retention.ms", "1"}, {"log.retention.check.interval.ms", "10000"}});
  const TopicId other_topic = test.create_topic("u", 1);
  test.produce("u", 1'700'000'000'000);
  const auto log_start = [&](TopicId topic) {
    return test.broker->partitions().table().find({topic, 0})->log()->log_start_offset();
  };
  std::latch locked(1), passed(1);
  std::jthread writer([&, &mutex = test.broker->partitions().table().find({test.topic, 0})->mutex] {
    mutex.lock(false);
    locked.count_down();
    passed.wait();
    mutex.unlock();
  });
  locked.wait();
  for (int i = 0; i < 31; ++i) test.pass(milliseconds(1000));  // until retention begins
  EXPECT_EQ(log_start(other_topic), 1);
  passed.count_down();
  writer.join();
  EXPECT_EQ(log_start(test.topic), 0);
  test.pass(milliseconds(10'000));
  EXPECT_EQ(log_start(test.topic), 1);
}

// Brokers 1 and 2 have a partition.
struct Replicated : TwoReactors {
  explicit Replicated(int32_t leader_id) {
    wire::RegisterBrokerRecord leader{.broker_id = 2, .incarnation_id = Uuid{6, 6}, .broker_epoch = 11};
    leader.end_points.push_back({.name = "PLAINTEXT", .host = "127.0.0.1", .port = 9094});
    leader.fenced = false;
    apply(leader, 3);
    apply(wire::TopicRecord{.name = "replicated", .topic_id = id.topic.value}, 0);
    wire::PartitionRecord partition{.partition_id = 0, .topic_id = id.topic.value, .leader = leader_id};
    partition.replicas = partition.isr = {2, 1};
    partition.leader_epoch = partition.partition_epoch = 0;
    partition.directories = {Uuid{7, 7}, test_directory};
    apply(partition, 1);
    publish();
  }
  int64_t end() { return broker->partitions().table().find(id)->log()->log_end_offset(); }

  const TopicIdPartition id{TopicId{Uuid{8, 8}}, 0};
};

TEST(Reactors, no_replicated_record_is_acknowledged_while_reactor_0_is_stalled) {
  Replicated test(1);
  test.write(batch_of({"first"}), "replicated", 1);
  test.settle();
  test.reactor_0_busy_since = test.clock.monotonic();
  EXPECT_EQ(test.error(test.write(batch_of({"a"}), "replicated", 1)), NONE);
  test.clock.advance(milliseconds(101));
  const auto request = test.write(batch_of({"b"}), "replicated", 1);
  test.other.run();
  EXPECT_FALSE(request->answered());
  EXPECT_EQ(test.error(test.write(batch_of({"c"}), "t", 1)), NONE) << "no other broker can be elected for this one";
  test.settle();
  EXPECT_EQ(test.error(request), NONE);
}

// The test writes the responses of the leader.
struct Follower : Replicated {
  Follower() : Replicated(2) {
    do respond(brokers.sent.empty() ? other_brokers : brokers), settle();
    while (other_brokers.sent.empty());
  }

  // With one record at the end of the follower's log.
  void respond(TestChannel& channel) {
    CHECK(!channel.sent.empty(), "the follower does not fetch");
    Bytes batch = batch_of({"a"});
    record::set_base_offset(batch, end());
    record::set_leader_epoch(batch, 0);
    wire::FetchResponse response;
    auto& responded = response.responses.emplace_back();
    responded.topic_id = id.topic.value;
    responded.partitions.emplace_back().records = wire::Records::of(batch);
    const TestChannel::Sent sent = std::move(channel.sent.front());
    channel.sent.pop_front();
    sent.done(wire::encode_to_bytes(response, sent.version));
  }
};

TEST(Reactors, a_follower_appends_on_the_reactor_of_its_fetcher) {
  Follower test;
  const int64_t before = test.end();
  test.respond(test.other_brokers);
  EXPECT_EQ(test.end(), before + 1) << "reactor 0 has not run yet";
  test.settle();
  EXPECT_EQ(test.end(), before + 1);
}

TEST(Reactors, a_follower_appends_nothing_that_it_fetched_before_a_new_leader_epoch) {
  for (const int32_t leader : {-1, 1, 2}) {
    Follower test;
    const int64_t before = test.end();
    test.interrupt_at(1, [&] {
      test.apply(wire::PartitionChangeRecord{.partition_id = 0, .topic_id = test.id.topic.value, .leader = leader}, 0);
      test.publish();
    });
    test.respond(test.other_brokers);
    test.settle();
    EXPECT_EQ(test.end(), before) << leader;
  }
}

TEST(Fairness, a_small_request_passes_large_ones_and_all_are_appended) {
  TwoReactors test(unsynced_broker);
  test.clock.each_look = std::chrono::microseconds(100);
  std::vector<std::shared_ptr<TestRequest>> large(10);  // more than may be suspended at a time
  for (auto& request : large) request = test.write(large_batch(2000, 1000));
  const auto small = test.write(batch_of({"a"}));
  EXPECT_EQ(test.read<wire::ProduceResponse>(*small).responses[0].partition_responses[0].base_offset, 1);
  test.settle();
  for (const auto& request : large) EXPECT_EQ(test.error(request), NONE);
  EXPECT_EQ(test.log_end(), 20'002);
}

TEST(Fairness, an_uncompressed_batch_does_not_wait_for_the_validation_of_compressed_ones) {
  TwoReactors test;
  std::vector<std::shared_ptr<TestRequest>> on_workers(4);
  for (auto& request : on_workers) request = test.write(large_batch(1, 8 << 20));
  const auto request = test.write(batch_of({std::string(100'000, 'a')}));
  test.settle();
  EXPECT_EQ(test.error(request), NONE);
  for (auto& [name, thread] : test.threads) thread.tasks.run();
  test.settle();
  for (const auto& large : on_workers) EXPECT_EQ(test.error(large), NONE);
}

TEST(Fairness, a_record_that_is_too_large_for_a_slice_is_validated_on_a_worker) {
  TwoReactors test;
  const auto request = test.write(large_batch(1, 8 << 20));
  test.settle();
  EXPECT_FALSE(request->answered());
  test.threads["validator-0"].tasks.run();
  test.settle();
  EXPECT_EQ(test.error(request), NONE);
}

TEST(Fairness, slow_validations_hold_up_no_cheaper_ones) {
  TwoReactors test;
  test.clock.each_look = std::chrono::microseconds(100);
  const Bytes slow_batch = large_batch(1, 20 << 20);
  std::vector<std::shared_ptr<TestRequest>> slow(6);
  for (auto& request : slow) request = test.write(slow_batch);
  const auto in_slices = test.write(large_batch(2000, 1000));
  const auto on_worker = test.write(large_batch(1, 2 << 20));
  test.settle();
  ASSERT_TRUE(in_slices->answered());
  EXPECT_EQ(test.error(in_slices), NONE);
  test.threads["validator-0"].tasks.run();
  test.settle();
  ASSERT_TRUE(on_worker->answered());
  EXPECT_EQ(test.error(on_worker), NONE);
  for (const int done : {2, 4, 6}) {  // two slots, in the order of arrival
    for (auto& [name, thread] : test.threads) thread.tasks.run();
    test.settle();
    EXPECT_EQ(std::ranges::partition_point(slow, [](auto& request) { return request->answered(); }) - slow.begin(),
              done);
  }
  for (const auto& request : slow) EXPECT_EQ(test.error(request), NONE);
}

TEST(Fairness, a_validation_in_slices_gives_up_its_slot_when_it_turns_out_to_be_slow) {
  TwoReactors test;
  test.clock.each_look = std::chrono::microseconds(100);
  const Bytes slow_batch = large_batch(400, 100'000);
  std::vector<std::shared_ptr<TestRequest>> slow(4);
  for (auto& request : slow) request = test.write(slow_batch);
  const auto cheap = test.write(large_batch(2000, 1000));
  test.settle();
  const auto offset = [&](const auto& request) {
    return test.read<wire::ProduceResponse>(*request).responses[0].partition_responses[0].base_offset;
  };
  EXPECT_EQ(offset(cheap), 1);
  EXPECT_EQ(test.log_end(), 1 + 2000 + 4 * 400);
}

TEST(Fairness, the_shutdown_cancels_a_validation_on_a_worker) {
  for (const bool shuts_down : {false, true}) {
    TwoReactors test(config::ConfigMap{{"log.message.timestamp.type", "LogAppendTime"}});
    const auto request = test.write(large_batch(1, 8 << 20));
    const Bytes received = to_bytes(request->body());
    test.settle();
    if (shuts_down) test.broker->begin_shutdown([] {});
    test.settle();
    test.threads["validator-0"].tasks.run();
    EXPECT_EQ(std::ranges::equal(request->body(), received), shuts_down) << "a complete validation sets the time";
    test.settle();
    EXPECT_EQ(test.error(request), shuts_down ? NOT_LEADER_OR_FOLLOWER : NONE);
  }
}

TEST(Fairness, a_partition_may_go_while_its_records_wait_for_their_validation) {
  TwoReactors test;
  test.clock.each_look = std::chrono::microseconds(100);
  std::vector<std::shared_ptr<TestRequest>> large(6);
  for (auto& request : large) request = test.write(large_batch(2000, 1000));
  test.delete_topic(test.topic);
  test.settle();
  for (const auto& request : large) EXPECT_EQ(test.error(request), NOT_LEADER_OR_FOLLOWER);
}

}  // namespace reactors_test
}  // namespace castellan::broker
