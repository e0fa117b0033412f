// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Replicas that are damaged, or whose disk is full, make way for others and come back by themselves.

#include <gtest/gtest.h>

#include "broker/testing/test_cluster.h"
#include "broker/testing/test_requests.h"
#include "log/damage_testing.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {
namespace replica_repair_test {

using std::chrono::milliseconds;
using Brokers = std::vector<int32_t>;
using Operation = io::MemoryFileSystem::Operation;

constexpr const char* first_segment = "/data/t-0/00000000000000000000.log";

struct Replicas : TestCluster {
  explicit Replicas(const Brokers& replicas = {1, 2}, const config::ConfigMap& settings = {},
                    const config::ConfigMap& of_brokers = {})
      : TestCluster(static_cast<int>(replicas.size()), of_brokers) {
    enable_directory_assignment();
    create_topic("t", replicas, settings);
    for (int i = 0; i < 10; ++i) put();
  }

  void put() {
    sent.push_back(fmt::format("{:02}", sent.size()));
    ASSERT_EQ(produce(leader("t"), "t", sent.back()), ErrorCode::NONE);
  }
  // In the last byte of that batch of the first segment.
  void flip(int32_t broker, size_t batch) { flip_at(broker, batch, batch_of({"00"}).size() - 1); }
  void flip_at(int32_t broker, size_t batch, size_t byte_of_batch) {
    log::flip_bits(disk(broker), first_segment, batch * batch_of({"00"}).size() + byte_of_batch, 1);
  }
  std::set<int32_t> in_sync() const {
    const Brokers members = isr("t");
    return {members.begin(), members.end()};
  }
  void expect_whole(const std::set<int32_t>& brokers) {
    EXPECT_EQ(in_sync(), brokers);
    for (const int32_t broker : brokers) {
      ASSERT_FALSE(partition(broker, "t").offline()) << partition(broker, "t").offline_reason();
      ASSERT_TRUE(partition(broker, "t").damage().empty()) << "broker " << broker;
      EXPECT_EQ(values(broker, "t"), sent) << "broker " << broker;
    }
  }
  uint64_t resignations(int32_t broker) { return at(broker).context().metrics.resignations.value(); }

  std::vector<std::string> sent;
};

// Longer than the pause before the scrub's pass.
constexpr milliseconds scrub_and_repair{25'000};

TEST(ReplicaRepair, the_scrub_finds_a_followers_damage_and_the_leader_supplies_it) {
  Replicas cluster;
  const Bytes before = *cluster.disk(2).read_file(first_segment);
  cluster.flip(2, 3);
  cluster.run_for(scrub_and_repair);
  EXPECT_EQ(*cluster.disk(2).read_file(first_segment), before);
  EXPECT_EQ(cluster.at(2).context().metrics.segments_repaired.value(), 1U);
  cluster.put();
  cluster.expect_whole({1, 2});
}

TEST(ReplicaRepair, a_follower_that_resigns_for_damage_which_no_caller_has_noted_is_repaired) {
  Replicas cluster;
  auto& follower = cluster.partition(2, "t");
  cluster.flip_at(2, 3, 16);  // the magic byte
  follower.log()->integrity().forget_verified();
  std::ignore = follower.log()->read(3, 1, 10, true);
  ASSERT_FALSE(follower.damage().empty());
  cluster.at(2).partitions().update_resignation(follower);
  ASSERT_EQ(cluster.resignations(2), 1U);
  EXPECT_EQ(cluster.at(2).context().metrics.damage_found.value(), 1U);
  cluster.run_for(milliseconds(5000));
  cluster.expect_whole({1, 2});
}

TEST(ReplicaRepair, a_follower_that_has_not_heard_of_its_place_in_the_isr_keeps_its_records) {
  Replicas cluster;
  cluster.grants = false;
  cluster.elect("t", 1, {1});
  cluster.withhold_metadata(2);
  cluster.grants = true;
  cluster.run_for(milliseconds(3000));
  ASSERT_EQ(cluster.in_sync(), (std::set{1, 2}));
  cluster.flip(2, 3);
  for (milliseconds time{}; time < scrub_and_repair; time += milliseconds(10)) {
    cluster.pass(milliseconds(10));
    const auto& follower = cluster.partition(2, "t");
    ASSERT_TRUE(follower.offline() || follower.log()->log_end_offset() == 10);
  }
  EXPECT_EQ(cluster.at(2).context().metrics.segments_repaired.value(), 1U);
  cluster.release_metadata(2);
  cluster.run_for(milliseconds(3000));
  cluster.expect_whole({1, 2});
}

TEST(ReplicaRepair, damage_that_appears_during_a_repair_is_repaired_too) {
  Replicas cluster;
  cluster.flip(2, 3);
  cluster.cut_off(1);  // the repair waits after its scan
  for (int i = 0; i < 500 && cluster.partition(2, "t").damage().empty(); ++i) cluster.pass(milliseconds(50));
  cluster.flip(2, 7);
  cluster.reconnect(1);
  cluster.run_for(scrub_and_repair * 2);
  EXPECT_EQ(cluster.at(2).context().metrics.segments_repaired.value(), 1U);
  cluster.expect_whole({1, 2});
}

TEST(ReplicaRepair, replicas_that_are_damaged_in_different_places_end_up_whole) {
  Replicas cluster;
  cluster.flip(1, 5), cluster.flip(1, 9);
  cluster.flip(2, 0), cluster.flip(2, 1);
  cluster.run_for(scrub_and_repair);
  cluster.put();
  cluster.expect_whole({1, 2});
}

TEST(ReplicaRepair, what_both_have_lost_stays_as_it_is_and_they_stop_trying) {
  Replicas cluster;
  cluster.flip(1, 2), cluster.flip(1, 5);
  cluster.flip(2, 5), cluster.flip(2, 8);
  cluster.run_for(scrub_and_repair);
  const uint64_t resignations = cluster.resignations(1) + cluster.resignations(2);
  cluster.run_for(scrub_and_repair);
  EXPECT_EQ(cluster.resignations(1) + cluster.resignations(2), resignations);
  EXPECT_EQ(cluster.in_sync(), (std::set{1, 2}));
  for (const int32_t broker : {1, 2}) {
    const auto damage = cluster.partition(broker, "t").damage();
    ASSERT_EQ(damage.size(), 1U);
    EXPECT_EQ(damage[0].first_offset, 5);
    EXPECT_EQ(damage[0].end_offset, 6);
  }
  cluster.put();
}

const config::ConfigMap four_batches_a_segment = {{"internal.segment.bytes", "300"}};

// Base offset and length lie outside the checksum. The leader epoch does too, and nothing can check it.
TEST(ReplicaRepair, a_flipped_bit_in_any_field_of_a_header_is_repaired) {
  for (const size_t batch : {0, 1, 3}) {
    for (const size_t byte : {5, 7, 10, 11, 16, 20, 24, 26, 60}) {
      SCOPED_TRACE(fmt::format("batch {}, byte {}", batch, byte));
      Replicas cluster({1, 2}, four_batches_a_segment);
      const Bytes before = *cluster.disk(2).read_file(first_segment);
      cluster.flip_at(2, batch, byte);
      cluster.at(2).partitions().suspect_damage(cluster.partition(2, "t"));
      cluster.run_for(milliseconds(2000));
      EXPECT_EQ(*cluster.disk(2).read_file(first_segment), before);
      cluster.expect_whole({1, 2});
    }
  }
}

TEST(ReplicaRepair, a_damaged_last_offset_that_stays_in_a_repaired_segment_costs_no_later_segment) {
  Replicas cluster({1, 2}, four_batches_a_segment);
  for (const int32_t broker : {1, 2}) cluster.flip_at(broker, 3, 24);
  cluster.flip(2, 1);
  cluster.run_for(scrub_and_repair);
  EXPECT_EQ(cluster.at(2).context().metrics.segments_repaired.value(), 1U);
  EXPECT_EQ(cluster.partition(2, "t").log()->segments().count(), 3U);
}

TEST(ReplicaRepair, ranges_that_overlap_shrink_to_what_both_have_lost) {
  Replicas cluster;
  cluster.flip(1, 4), cluster.flip(1, 5);
  cluster.flip(2, 5), cluster.flip(2, 6);
  cluster.run_for(scrub_and_repair);
  for (const int32_t broker : {1, 2}) {
    const auto damage = cluster.partition(broker, "t").damage();
    ASSERT_EQ(damage.size(), 1U);
    EXPECT_EQ(std::pair(damage[0].first_offset, damage[0].end_offset), std::pair(int64_t{5}, int64_t{6}));
  }
}

TEST(ReplicaRepair, the_only_intact_replica_of_three_comes_to_lead) {
  Replicas cluster({1, 2, 3});
  cluster.flip(1, 4), cluster.flip(2, 4);
  cluster.run_for(scrub_and_repair);
  cluster.expect_whole({1, 2, 3});
}

TEST(ReplicaRepair, the_last_replica_in_sync_does_not_resign) {
  Replicas cluster;
  cluster.cut_off(2);
  cluster.elect("t", 1, {1});
  cluster.flip(1, 4);
  cluster.run_for(scrub_and_repair);
  EXPECT_EQ(cluster.partition(1, "t").damage().size(), 1U);
  EXPECT_EQ(cluster.resignations(1), 0U);
  cluster.reconnect(2);
  cluster.run_for(scrub_and_repair);
  cluster.expect_whole({1, 2});
}

// Fails the nth operation of the follower's disk during `work`, once or from then on, for every n.
void fail_each_operation(const std::function<void(Replicas&)>& before, const std::function<void(Replicas&)>& work) {
  for (const bool persistent : {false, true}) {
    for (size_t at = 0, operations = 1; at < operations && !testing::Test::HasFailure(); ++at) {
      SCOPED_TRACE(fmt::format("operation {}, persistent {}", at, persistent));
      Replicas cluster({1, 2}, {{"internal.segment.bytes", "300"}});
      before(cluster);
      operations = 0;
      cluster.disk(2).fail_when([&](Operation operation, const std::string& /*path*/) -> std::optional<int> {
        const bool needs_space =
            operation == Operation::write || operation == Operation::sync || operation == Operation::rename;
        if (!needs_space && operation != Operation::open && operation != Operation::list) return std::nullopt;
        const size_t number = operations++;
        if (number == at || (persistent && number > at)) return needs_space ? ENOSPC : EMFILE;
        return std::nullopt;
      });
      work(cluster);
      cluster.disk(2).fail_when(nullptr);
      for (int i = 0; i < 100; ++i) cluster.pass(milliseconds(300));
      cluster.put();
      cluster.expect_whole({1, 2});
    }
  }
}

TEST(ReplicaRepair, survives_the_failure_of_any_file_operation) {
  fail_each_operation([](Replicas& cluster) { cluster.flip(2, 2); },
                      [](Replicas& cluster) {
                        cluster.at(2).partitions().suspect_damage(cluster.partition(2, "t"));
                        cluster.run_for(milliseconds(300));
                      });
}

TEST(ReplicaRepair, a_truncation_and_the_appends_behind_it_survive_the_failure_of_any_file_operation) {
  const auto diverge = [](Replicas& cluster) {
    cluster.elect("t", 2, {1, 2});
    cluster.cut_off(1);
    for (int i = 0; i < 5; ++i) ASSERT_EQ(cluster.produce(2, "t", "lost", 1), ErrorCode::NONE);
    cluster.cut_off(2);
    cluster.reconnect(1);
    cluster.elect("t", 1, {1});
    for (int i = 0; i < 6; ++i) cluster.put();
  };
  fail_each_operation(diverge, [](Replicas& cluster) {
    cluster.reconnect(2);
    cluster.run_for(milliseconds(500));
  });
}

TEST(FullReplica, a_follower_leaves_the_isr_within_a_second_and_stays_out_until_it_has_space) {
  Replicas cluster;
  cluster.disk(2).set_capacity(1);
  cluster.put();  // times out after a second
  EXPECT_EQ(cluster.isr("t"), (Brokers{1}));
  const int alterations = cluster.alterations;
  cluster.run_for(milliseconds(5000));
  EXPECT_EQ(cluster.alterations, alterations);
  cluster.disk(2).set_capacity(1 << 30);
  cluster.run_for(milliseconds(3000));
  cluster.expect_whole({1, 2});
}

TEST(FullReplica, a_leader_makes_way_and_its_broker_goes_on) {
  Replicas cluster;
  cluster.disk(1).set_capacity(1);
  EXPECT_EQ(cluster.produce(1, "t", "refused"), ErrorCode::KAFKA_STORAGE_ERROR);
  cluster.run_for(milliseconds(200));
  ASSERT_EQ(cluster.leader("t"), 2);
  cluster.put();
  cluster.disk(1).set_capacity(1 << 30);
  cluster.run_for(milliseconds(3000));
  cluster.expect_whole({1, 2});
}

TEST(FullReplica, a_leader_that_was_alone_resigns_for_a_new_follower_only_if_its_disk_is_still_full) {
  for (const bool has_space_again : {true, false}) {
    Replicas cluster;
    cluster.cut_off(2);
    cluster.elect("t", 1, {1});
    cluster.disk(1).set_capacity(1);
    EXPECT_EQ(cluster.produce(1, "t", "refused"), ErrorCode::KAFKA_STORAGE_ERROR);
    if (has_space_again) cluster.disk(1).set_capacity(1 << 30);
    cluster.reconnect(2);
    cluster.elect("t", 1, {1, 2});
    cluster.run_for(milliseconds(3000));
    EXPECT_EQ(cluster.leader("t"), has_space_again ? 1 : 2);
    EXPECT_EQ(cluster.resignations(1), has_space_again ? 0U : 1U);
  }
}

TEST(FullReplica, a_follower_is_freed_by_delete_records_at_the_leader) {
  Replicas cluster;
  cluster.disk(2).set_capacity(1);
  cluster.put();
  wire::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .offset = 10}}});
  EXPECT_EQ(cluster.call<wire::DeleteRecordsResponse>(1, request, 2).topics.at(0).partitions.at(0).error_code, 0);
  cluster.run_for(milliseconds(3000));
  EXPECT_EQ(cluster.partition(2, "t").log()->segments().bytes(), 0U);
  EXPECT_FALSE(cluster.disk(2).exists(std::string(first_segment) + ".deleted"));
}

// The sync fails, and the page cache has dropped the bytes before they could be written again.
void lose_unsynced_records(Replicas& cluster, int32_t broker = 1) {
  cluster.disk(broker).fail_when([](Operation operation, const std::string& path) {
    return operation == Operation::sync && path == first_segment ? std::optional(ENOSPC) : std::nullopt;
  });
  cluster.at(broker).partitions().flusher().flush(cluster.partition(broker, "t"));
  cluster.disk(broker).fail_when(nullptr);
  (*cluster.disk(broker).open(first_segment, io::OpenMode::read_only))->forget_cached(0);
  ASSERT_EQ(cluster.disk(broker).read_file(first_segment)->size(), 0U);
}

TEST(FullReplica, a_leader_that_has_lost_records_in_a_failed_sync_fetches_them_from_the_next_one) {
  Replicas cluster({1, 2}, {}, unsynced_broker);
  lose_unsynced_records(cluster);
  cluster.run_for(milliseconds(4000));
  EXPECT_EQ(cluster.leader("t"), 2);
  cluster.expect_whole({1, 2});
}

TEST(FullReplica, the_only_replica_goes_on_behind_what_a_failed_sync_has_lost) {
  Replicas cluster({1}, {}, unsynced_broker);
  lose_unsynced_records(cluster);
  cluster.run_for(milliseconds(4000));
  EXPECT_EQ(cluster.partition(1, "t").high_watermark(), 10);
  cluster.put();
}

TEST(FullReplica, when_both_replicas_have_lost_acknowledged_records_one_leads_only_by_an_unclean_election) {
  for (const bool unclean : {false, true}) {
    Replicas cluster({1, 2}, {{"unclean.leader.election.enable", unclean ? "true" : "false"}}, unsynced_broker);
    cluster.elect("t", -1, {1, 2});
    for (const int32_t broker : {1, 2}) lose_unsynced_records(cluster, broker);
    cluster.run_for(milliseconds(15'000));
    EXPECT_EQ(cluster.leader("t") > 0, unclean);
  }
}

TEST(FullReplica, when_all_disks_are_full_the_last_leader_stays) {
  Replicas cluster({1, 2, 3});
  for (const int32_t broker : {1, 2, 3}) cluster.disk(broker).set_capacity(1);
  for (int i = 0; i < 50; ++i) {
    EXPECT_NE(cluster.produce(cluster.leader("t"), "t", "refused"), ErrorCode::NONE);
    cluster.run_for(milliseconds(200));
  }
  EXPECT_EQ(cluster.resignations(1) + cluster.resignations(2) + cluster.resignations(3), 2U);
  for (const int32_t broker : {1, 2, 3}) cluster.disk(broker).set_capacity(1 << 30);
  cluster.run_for(milliseconds(2000));
  cluster.expect_whole({1, 2, 3});
}

TEST(FullReplica, a_follower_without_descriptors_resigns_too) {
  Replicas cluster;
  cluster.partition(2, "t").log()->let_go();
  cluster.disk(2).fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::open ? std::optional(EMFILE) : std::nullopt;
  });
  cluster.put();
  EXPECT_EQ(cluster.isr("t"), (Brokers{1}));
  cluster.disk(2).fail_when(nullptr);
  cluster.run_for(milliseconds(3000));
  cluster.expect_whole({1, 2});
}

TEST(FullReplica, a_leader_stays_where_an_unclean_election_could_follow) {
  Replicas cluster({1, 2, 3}, {{"unclean.leader.election.enable", "true"}});
  cluster.cut_off(3);
  cluster.elect("t", 1, {1, 2});
  cluster.disk(1).set_capacity(1);
  EXPECT_EQ(cluster.produce(1, "t", "refused"), ErrorCode::KAFKA_STORAGE_ERROR);
  cluster.run_for(milliseconds(1000));
  EXPECT_EQ(cluster.leader("t"), 1);
}

}  // namespace replica_repair_test
}  // namespace castellan::broker
