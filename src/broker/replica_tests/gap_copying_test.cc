// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower copies past offsets that its leader has lost only when no other replica may have them.

#include "replica/manager/recovery/gap_copying.h"
#include "replica/manager/lifecycle/log_reopener.h"

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "log/damage_testing.h"
#include "log/segment.h"
#include "protocol/wire/messages/fence_broker_record.h"
#include "protocol/wire/messages/partition_change_record.h"

namespace castellan::broker {
namespace gap_copying_test {

// Offsets 0 to 9, two in each segment. Broker 1 leads alone, and the other brokers are cut off.
struct LoneLeader : TestCluster {
  explicit LoneLeader(const std::vector<int32_t>& replicas, config::ConfigMap settings = {},
                      const std::string& journal_bytes = "268435456")
      : TestCluster(static_cast<int>(replicas.size()),
                    {{"log.cleaner.enable", "false"}, {"castellan.log.journal.max.bytes", journal_bytes}}),
        brokers(replicas) {
    enable_directory_assignment();
    settings["internal.segment.bytes"] = "200";
    create_topic("t", brokers, settings);
    for (int i = 0; i < 10; ++i) {
      sent.push_back(fmt::format("{:02}", i));
      record::BatchBuilder builder({});
      builder.append(at(1).now().wall.milliseconds, as_bytes(sent.back()), as_bytes(sent.back()));
      const Bytes batch = builder.finish();
      EXPECT_EQ(error_of(call<wire::ProduceResponse>(1, broker::produce("t", 0, batch, -1), 9)), ErrorCode::NONE);
    }
    grants = false;  // a follower's last fetch would take it into the ISR again
    for (const int32_t broker : brokers) {
      if (broker != 1) cut_off(broker);
    }
    elect("t", 1, {1});
  }

  static std::string segment(int64_t base) { return "/data/t-0/" + log::segment_file_name(base, log::log_suffix); }
  void end_log_at(int32_t broker, int64_t offset) {
    TestBroker::must(at(broker).partitions().reopener().truncate(partition(broker, "t"), offset));
    restart(broker, [] {});
  }
  void lose_offsets_6_and_7() {
    restart(1, [&] { TestBroker::must(disk(1).remove(segment(6))); });
    grants = true;
  }
  void run() {
    for (int i = 0; i < 600; ++i) pass(std::chrono::milliseconds(50));
  }
  int64_t end_of(int32_t broker) { return partition(broker, "t").log()->log_end_offset(); }
  void expect_in_sync_without(const std::vector<std::string>& lost) {
    run();
    for (const std::string& value : lost) std::erase(sent, value);
    EXPECT_EQ(isr("t").size(), brokers.size());
    for (const int32_t broker : brokers) {
      EXPECT_TRUE(partition(broker, "t").damage().empty()) << "broker " << broker;
      EXPECT_EQ(values(broker, "t"), sent) << "broker " << broker;
    }
  }

  std::vector<int32_t> brokers;
  std::vector<std::string> sent;
};

TEST(GapCopying, a_follower_waits_for_a_replica_that_may_have_the_offsets) {
  for (const std::string policy : {"delete", "compact"}) {
    LoneLeader cluster({1, 2, 3}, {{"cleanup.policy", policy}});
    cluster.end_log_at(2, 2);
    cluster.lose_offsets_6_and_7();
    cluster.reconnect(2);
    cluster.run();
    EXPECT_EQ(cluster.end_of(2), 6);
    cluster.reconnect(3);
    cluster.expect_in_sync_without({});
  }
}

TEST(GapCopying, two_replicas_that_have_lost_the_same_segment_wait_for_the_third) {
  enum class Third : uint8_t { has_it, has_lost_it, ends_before_it };
  for (const Third third : {Third::has_it, Third::has_lost_it, Third::ends_before_it}) {
    SCOPED_TRACE(static_cast<int>(third));
    LoneLeader cluster({1, 2, 3});
    const auto lose_segment = [&](int32_t broker) {
      cluster.restart(broker, [&] { TestBroker::must(cluster.disk(broker).remove(LoneLeader::segment(6))); });
    };
    lose_segment(2);
    if (third == Third::has_lost_it) lose_segment(3);
    if (third == Third::ends_before_it) cluster.end_log_at(3, 2);
    cluster.lose_offsets_6_and_7();
    cluster.reconnect(2);
    cluster.run();
    const int32_t epoch = cluster.partition(1, "t").leader_epoch();
    cluster.run();
    EXPECT_EQ(cluster.partition(1, "t").leader_epoch(), epoch) << "the two do not take turns at leading";
    EXPECT_FALSE(cluster.partition(1, "t").damage().empty());
    EXPECT_FALSE(cluster.partition(2, "t").damage().empty());
    cluster.reconnect(3);
    cluster.expect_in_sync_without(third == Third::has_it ? std::vector<std::string>{}
                                                          : std::vector<std::string>{"06", "07"});
  }
}

TEST(GapCopying, a_segment_that_all_replicas_have_lost_is_accepted_in_any_order_of_their_return) {
  for (std::vector<int32_t> order{1, 2, 3}; std::ranges::next_permutation(order).found;) {
    SCOPED_TRACE(fmt::format("{}", fmt::join(order, " ")));
    LoneLeader cluster({1, 2, 3});
    cluster.grants = true;
    for (const int32_t broker : order) {
      cluster.restart(broker, [&] { TestBroker::must(cluster.disk(broker).remove(LoneLeader::segment(6))); });
      cluster.reconnect(broker);
    }
    cluster.expect_in_sync_without({"06", "07"});
  }
}

TEST(GapCopying, followers_that_all_lack_the_offsets_catch_up) {
  for (const std::vector<int32_t>& brokers : {std::vector{1, 2}, std::vector{1, 2, 3}}) {
    LoneLeader cluster(brokers);
    for (const int32_t follower : std::span(brokers).subspan(1)) cluster.end_log_at(follower, follower);
    cluster.lose_offsets_6_and_7();
    for (const int32_t broker : brokers) cluster.reconnect(broker);
    cluster.expect_in_sync_without({"06", "07"});
  }
}

TEST(GapCopying, the_part_that_one_follower_has_reaches_all_replicas) {
  LoneLeader cluster({1, 2, 3});
  cluster.end_log_at(2, 2);
  cluster.end_log_at(3, 7);
  cluster.lose_offsets_6_and_7();
  for (const int32_t broker : {2, 3}) cluster.reconnect(broker);
  cluster.expect_in_sync_without({"07"});
}

TEST(GapCopying, a_follower_that_is_stopped_by_earlier_damage_is_not_waited_for) {
  LoneLeader cluster({1, 2, 3});
  cluster.end_log_at(2, 6);
  cluster.end_log_at(3, 1);
  const auto file = *cluster.disk(1).open(LoneLeader::segment(0), io::OpenMode::read_write);
  TestBroker::must(file->write_at(*file->size() - 1, Bytes{0xff}));
  cluster.lose_offsets_6_and_7();
  for (const int32_t broker : {2, 3}) cluster.reconnect(broker);
  cluster.expect_in_sync_without({"06", "07"});
}

TEST(GapCopying, no_follower_waits_where_unclean_elections_are_enabled) {
  LoneLeader cluster({1, 2, 3}, {{"unclean.leader.election.enable", "true"}});
  cluster.end_log_at(2, 2);
  cluster.lose_offsets_6_and_7();
  cluster.reconnect(2);
  cluster.run();
  EXPECT_EQ(cluster.end_of(2), 10);
}

TEST(GapCopying, a_replica_that_is_being_removed_is_waited_for_until_its_broker_is_unregistered) {
  LoneLeader cluster({1, 2, 3});
  cluster.end_log_at(2, 2);
  cluster.lose_offsets_6_and_7();
  cluster.reconnect(2);
  const auto apply_and_run = [&](auto record) {
    image::Image& image = cluster.image;
    TestBroker::must(image::apply(image, {.version = 0, .message = std::move(record)}, image.last_offset + 1));
    image.last_offset = image.last_offset + 1;
    cluster.release_metadata(1);
    cluster.run();
  };
  wire::PartitionChangeRecord removal{.partition_id = 0, .topic_id = cluster.image.topics.by_name("t")->id.value};
  removal.removing_replicas = std::vector{3};
  apply_and_run(removal);
  EXPECT_EQ(cluster.end_of(2), 6);
  apply_and_run(wire::FenceBrokerRecord{.id = 3, .epoch = 13});
  EXPECT_EQ(cluster.end_of(2), 6);
  apply_and_run(wire::UnregisterBrokerRecord{.broker_id = 3, .broker_epoch = 13});
  EXPECT_EQ(cluster.end_of(2), 10);
}

TEST(GapCopying, a_fetch_from_a_compaction_gap_does_not_pass_over_a_lost_segment_behind_it) {
  LoneLeader cluster({1, 2, 3}, {{"cleanup.policy", "compact"}});
  cluster.end_log_at(2, 2);
  cluster.lose_offsets_6_and_7();
  const auto copies = [&](int64_t offset, int64_t segment_read) {
    return store::check_gap_copying(cluster.partition(1, "t"), cluster.image.cluster, NodeId{2}, offset,
                                    {.segment_base_offset = segment_read});
  };
  EXPECT_TRUE(copies(5, 4));
  const auto refused = copies(5, 8);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::CORRUPT_MESSAGE);
  EXPECT_TRUE(refused.error().message.contains("broker 3 may have them. If that broker cannot return"));
  cluster.set_metadata_version(16);  // no replica can resign
  cluster.elect("t", 1, {1, 3});
  EXPECT_TRUE(copies(5, 8).error().message.contains("If this broker does not resign, restart it"));
}

TEST(GapCopying, a_broker_that_could_not_supply_the_offsets_is_asked_again_later) {
  LoneLeader cluster({1, 2});
  const Bytes intact = cluster.disk(1).read_file(LoneLeader::segment(6)).value();
  for (const int32_t broker : {1, 2})
    cluster.restart(broker, [&] { log::flip_bits(cluster.disk(broker), LoneLeader::segment(6), 30, 1); });
  cluster.reconnect(2);
  cluster.run();
  // The test's brokers keep their registrations over a restart.
  cluster.restart(1, [&] { TestBroker::must(cluster.disk(1).replace_file(LoneLeader::segment(6), intact)); });
  cluster.grants = true;
  cluster.run();
  ASSERT_FALSE(cluster.partition(2, "t").damage().empty());
  cluster.run_for(std::chrono::minutes(1));
  cluster.expect_in_sync_without({});
}

TEST(GapCopying, a_consumer_waits_only_while_another_replica_may_have_the_offsets) {
  for (const std::string policy : {"delete", "compact"}) {
    for (const bool all_have_lost_it : {false, true}) {
      SCOPED_TRACE(fmt::format("{} {}", policy, all_have_lost_it));
      LoneLeader cluster({1, 2, 3}, {{"cleanup.policy", policy}});
      const auto consume = [&](int64_t offset) {
        return cluster.call<wire::FetchResponse>(cluster.leader("t"), fetch("t", 0, offset), 12);
      };
      for (const int32_t broker : all_have_lost_it ? std::vector{2, 3} : std::vector{2})
        cluster.restart(broker, [&] { TestBroker::must(cluster.disk(broker).remove(LoneLeader::segment(6))); });
      cluster.lose_offsets_6_and_7();
      cluster.reconnect(2);
      cluster.run();
      for (const int64_t offset : {4, 8}) EXPECT_EQ(values_of(consume(offset)).size(), 2U);
      for (const int64_t offset : {6, 7}) EXPECT_EQ(error_of(consume(offset)), ErrorCode::KAFKA_STORAGE_ERROR);
      cluster.reconnect(3);
      cluster.run();
      EXPECT_EQ(values_of(consume(7)).at(0), all_have_lost_it ? "08" : "07");
    }
  }
}

struct RemovedPrefix : LoneLeader {
  // The disks shrink later, so the journal would not fit.
  RemovedPrefix() : LoneLeader({1, 2}, {}, /*journal_bytes=*/"0") {}

  void remove_offsets_0_to_3(int32_t broker) {
    restart(broker, [&] {
      for (const int64_t base : {0, 2}) TestBroker::must(disk(broker).remove(segment(base)));
    });
    grants = true;
  }
  static constexpr uint64_t capacity = 2 << 20;
  // The default is many times the size of the log.
  void nearly_fill(int32_t broker, uint64_t free_bytes = capacity / 20) {
    disk(broker).set_capacity(capacity);
    const uint64_t usable = disk(broker).disk_space("/data")->usable_bytes;
    TestBroker::must(disk(broker).replace_file("/data/filler", Bytes(usable - free_bytes)));
  }
};

TEST(GapCopying, a_removed_prefix_makes_no_other_replica_delete_its_copy) {
  RemovedPrefix cluster;
  cluster.remove_offsets_0_to_3(1);
  cluster.run();
  const auto refused = store::check_gap_consuming(cluster.partition(1, "t"), cluster.image.cluster, NodeId{1}, 0,
                                                  {.segment_base_offset = 4}, false);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.contains(R"("offset": 4}]}' > offsets.json && kafka-delete-records.sh)"));
  cluster.reconnect(2);
  cluster.expect_in_sync_without({});
}

TEST(GapCopying, a_removed_prefix_is_copied_again_only_when_that_leaves_space) {
  RemovedPrefix cluster;
  cluster.nearly_fill(2);
  cluster.remove_offsets_0_to_3(2);
  cluster.reconnect(2);
  cluster.run();
  EXPECT_EQ(cluster.values(2, "t").size(), 6U);
  EXPECT_EQ(cluster.values(1, "t").size(), 10U);
  TestBroker::must(cluster.disk(2).remove("/data/filler"));
  cluster.run_for(std::chrono::seconds(64));
  cluster.expect_in_sync_without({});
}

TEST(GapCopying, the_removed_prefixes_of_a_directory_need_space_together) {
  RemovedPrefix cluster;
  cluster.reconnect(2);
  cluster.create_topic("large", {1, 2}, {{"internal.segment.bytes", "50000"}});
  for (int i = 0; i < 2; ++i) ASSERT_EQ(cluster.produce(1, "large", std::string(40'000, 'x')), ErrorCode::NONE);
  cluster.run();
  cluster.cut_off(2);
  cluster.restart(2, [&] { TestBroker::must(cluster.disk(2).remove("/data/large-0/00000000000000000000.log")); });
  cluster.nearly_fill(2, (RemovedPrefix::capacity / 10) + 20'000);
  cluster.remove_offsets_0_to_3(2);
  cluster.reconnect(2);
  cluster.run();
  EXPECT_EQ(cluster.values(2, "large").size(), 1U);
  EXPECT_EQ(cluster.values(2, "t").size(), 6U);
}

TEST(GapCopying, a_prefix_that_was_removed_from_all_full_disks_is_accepted) {
  RemovedPrefix cluster;
  for (const int32_t broker : {1, 2}) {
    cluster.nearly_fill(broker);
    cluster.remove_offsets_0_to_3(broker);
  }
  cluster.reconnect(2);
  cluster.expect_in_sync_without({"00", "01", "02", "03"});
}

TEST(GapCopying, a_read_committed_consumer_waits_before_a_lost_abort_marker) {
  LoneLeader cluster({1, 2});
  store::ReplicaManager& partitions = cluster.at(1).partitions();
  Bytes aborted = batch_of({"x"}, {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  TestBroker::must(partitions.append_own(cluster.partition(1, "t"), aborted));
  cluster.produce(1, "t", "11");
  ASSERT_EQ(partitions.append_marker(cluster.partition(1, "t"), 7, 0, {.commit = false}, 1).value(), 12);
  for (const auto* value : {"13", "14"}) cluster.produce(1, "t", value);
  cluster.restart(1, [&] {
    for (const auto suffix : {log::log_suffix, log::transaction_index_suffix})
      TestBroker::must(cluster.disk(1).remove("/data/t-0/" + log::segment_file_name(12, suffix)));
  });
  auto request = fetch("t", 0, 10);
  EXPECT_EQ(error_of(cluster.call<wire::FetchResponse>(1, request, 12)), ErrorCode::NONE);
  request.isolation_level = 1;
  EXPECT_EQ(error_of(cluster.call<wire::FetchResponse>(1, request, 12)), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST(GapCopying, a_copy_of_a_compacted_log_shows_a_former_leader_where_it_diverges) {
  TestCluster cluster(3);
  cluster.cut_off(3);
  cluster.create_topic("t", {1, 2, 3}, {{"cleanup.policy", "compact"}});
  const auto append = [&](int32_t broker, int64_t offset, std::string_view value) {
    store::Partition& leader = cluster.partition(broker, "t");
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = leader.leader_epoch()});
    builder.append(1, as_bytes("key"), as_bytes(value));
    ASSERT_TRUE(leader.log()->append_as_follower(builder.finish(), WallTime{1}));
    cluster.at(broker).partitions().after_append(leader);
    cluster.run_for(std::chrono::seconds(1));
  };
  append(1, 0, "common");
  cluster.cut_off(1);
  append(1, 1, "uncommitted");
  // Compaction has removed all of epoch 1, and the start of epoch 2.
  for (int epoch = 1; epoch <= 2; ++epoch) cluster.elect("t", 2, {2});
  append(2, 5, "latest");
  const std::vector<log::EpochEntry> epochs{{0, 0}, {1, 1}, {2, 3}};
  cluster.partition(2, "t").log()->epoch_file().replace(log::LeaderEpochCache::of(epochs, 6));
  cluster.reconnect(3);
  cluster.run_for(std::chrono::seconds(3));
  cluster.restart(3, [] {});
  cluster.run_for(std::chrono::seconds(1));
  EXPECT_EQ(cluster.partition(3, "t").log()->leader_epochs().entries(), epochs);

  cluster.elect("t", 3, {3});
  cluster.reconnect(1);
  cluster.run_for(std::chrono::seconds(3));
  EXPECT_EQ(cluster.values(1, "t"), (std::vector<std::string>{"common", "latest"}));
}

}  // namespace gap_copying_test
}  // namespace castellan::broker
