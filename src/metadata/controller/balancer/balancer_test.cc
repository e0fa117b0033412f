// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the continuous mode moves, and when.

#include "metadata/controller/balancer/test_balanced_cluster.h"
#include "protocol/wire/log_reports.h"

namespace castellan::controller {
namespace balancer_test {

using namespace std::chrono_literals;

// Lets the logs of `a` and `b` rise and fall out of phase. The continuous mode begins after one period.
void fill_and_roll_segments(BalancedCluster& cluster, int64_t step_bytes) {
  for (int step = 0; step < 40; ++step) {
    if (step == 12) cluster.set("mode", "full");
    cluster.loads["a"] = {{}, step % 10 * step_bytes, 0};
    cluster.loads["b"] = {{}, (step + 5) % 10 * step_bytes, 0};
    cluster.run_for(2s);
  }
}

TEST(Balancer, the_rise_and_fall_of_active_segments_moves_nothing) {
  constexpr int64_t step_bytes = 100'000'000;
  BalancedCluster cluster(2, "repair");
  cluster.create("a", 4, {1});
  cluster.create("b", 4, {2});
  fill_and_roll_segments(cluster, step_bytes);
  EXPECT_EQ(cluster.logged("The balancer moves"), 0);
  cluster.loads["a"].bytes = 40 * step_bytes;
  cluster.run_for(10s);
  EXPECT_GT(cluster.logged("The balancer moves"), 0);
}

TEST(Balancer, a_full_disk_that_cannot_be_relieved_does_not_make_active_segments_move_replicas) {
  constexpr int64_t step_bytes = 1'000'000;
  BalancedCluster cluster(3, "repair");
  cluster.set("exclude.topics", "fixed");
  cluster.create("a", 4, {1});
  cluster.create("b", 4, {2});
  cluster.create("fixed", 4, {3});
  cluster.loads["fixed"] = {{}, 9 * step_bytes / 2, 0};
  cluster.free_bytes[3] = step_bytes;
  fill_and_roll_segments(cluster, step_bytes);
  EXPECT_GT(cluster.logged("The disk is above its limit"), 0);
  EXPECT_EQ(cluster.logged("The balancer moves"), 0);
}

TEST(Balancer, the_range_of_a_size_is_kept_while_a_segment_fills_slowly_and_forgotten_in_an_idle_log) {
  constexpr int64_t segment_bytes = 1'000'000'000, intervals = 5000;
  BalancedCluster cluster(1, "off");
  cluster.create("t", 1, {1});
  const TopicId topic = cluster.image.topics.by_name("t")->id;
  Loads loads;
  const auto steady_size_after = [&](int64_t bytes, int64_t rate) {
    wire::LoadReport report;
    report.replicas.push_back({{topic, 0}, bytes, rate});
    loads.on_report(cluster.image, *cluster.image.cluster.broker(NodeId(1)), report, std::nullopt);
    loads.advance(cluster.image);
    return loads.of({topic, 0}).steady_bytes;
  };
  steady_size_after(segment_bytes, 1);
  for (int64_t i = 0; i < intervals; ++i)
    ASSERT_LT(std::abs(steady_size_after(segment_bytes / intervals * i, 1) - segment_bytes / 2), segment_bytes / 20);
  for (int64_t i = 0; i < intervals; ++i) steady_size_after(0, 0);
  EXPECT_LT(steady_size_after(0, 0), segment_bytes / 100);
}

TEST(Balancer, does_nothing_and_asks_for_nothing_while_it_is_off) {
  BalancedCluster cluster(4, "off");
  cluster.create("t", 8, {1, 2});
  cluster.cordoned = {1};
  cluster.run_for(10s);
  EXPECT_EQ(cluster.written.size(), 0);
  EXPECT_EQ(cluster.controller.balancer().next_deadline(), MonotonicTime::never());
  auto request = cluster.heartbeat_of(2);
  request.unknown_tagged_fields.push_back(wire::encode_log_reports({}));
  EXPECT_TRUE(cluster.heartbeat(request).unknown_tagged_fields.empty());
}

TEST(Balancer, the_mode_full_fills_new_brokers_and_then_rests) {
  BalancedCluster cluster(4, "repair");
  cluster.create("t", 8, {1, 2});
  cluster.run_for(10s);
  EXPECT_EQ(cluster.written.size(), 0);
  EXPECT_NEAR(cluster.status().deviation, 1, 0.01);
  cluster.set("mode", "full");
  cluster.run_for(10s);
  for (const int32_t broker : {1, 2, 3, 4}) EXPECT_EQ(cluster.replicas_on(broker), 4);
  EXPECT_EQ(cluster.image.topics.imbalanced.size(), 0);
  EXPECT_EQ(cluster.throttles(), config::ConfigMap());
  EXPECT_GT(cluster.logged("(rule: spread)"), 0);
  for (const std::string_view name : names(std::exchange(cluster.written, {})))
    EXPECT_TRUE(name == "ConfigRecord" || name == "PartitionChangeRecord") << name;
  cluster.run_for(60s);
  EXPECT_EQ(cluster.written.size(), 0);
}

TEST(Balancer, what_a_broker_receives_at_a_time_fits_into_one_directory) {
  BalancedCluster cluster(2, "repair");
  cluster.create("t", 3, {1});
  cluster.disks[2] = {.total_bytes = 10'000, .free_bytes = 4000};
  cluster.replicas_catch_up = false;
  cluster.cordoned = {1};
  cluster.run_for(5s);
  EXPECT_EQ(cluster.reassignments(), 2);
  cluster.disks[2].free_bytes = 2000;
  cluster.replicas_catch_up = true;
  cluster.run_for(5s);
  EXPECT_EQ(cluster.status().stuck_partitions, 1);
  EXPECT_EQ(cluster.logged("t-2: No disk has room"), 1);
  cluster.add_broker(3);
  cluster.run_for(5s);
  EXPECT_EQ(cluster.replicas_on(3), 1);
}

TEST(Balancer, a_full_disk_gives_replicas_away_and_gets_none) {
  BalancedCluster cluster(3, "repair");
  cluster.create("t", 10, {1});
  cluster.free_bytes = {{1, 100}, {2, 1000}, {3, 1'000'000}};
  cluster.replicas_catch_up = false;
  cluster.run_for(6s);
  EXPECT_EQ(cluster.replicas_on(2), 0);
  EXPECT_EQ(cluster.logged("from 1 to 3 (rule: disks)"), 2);
}

TEST(Balancer, a_full_disk_is_relieved_although_its_logs_have_shrunk_before) {
  for (const char* mode : {"repair", "full"}) {
    BalancedCluster cluster(1, mode);
    cluster.create("t", 8, {1});
    for (const int64_t bytes : {90'000'000, 0, 114'000'000}) {
      cluster.loads["t"] = {{}, bytes, 0};
      cluster.free_bytes[1] = 1'000'000'000 - (8 * bytes);
      cluster.run_for(3s);
    }
    cluster.add_broker(2);
    cluster.run_for(6s);
    EXPECT_GT(cluster.logged("(rule: disks)"), 0) << mode;
  }
}

TEST(Balancer, a_waiting_move_does_not_start_when_its_receiver_has_filled) {
  BalancedCluster cluster(2, "repair");
  cluster.set("max.moves.per.broker", "1");
  cluster.create("t", 3, {1});
  cluster.replicas_catch_up = false;
  cluster.cordoned = {1};
  cluster.run_for(3s);
  cluster.disks[2] = {.total_bytes = 1500, .free_bytes = 500};
  cluster.replicas_catch_up = true;
  cluster.run_for(5s);
  EXPECT_EQ(cluster.replicas_on(2), 1);
  EXPECT_EQ(cluster.logged("No disk has room"), 1);
}

TEST(Balancer, a_topic_that_is_deleted_during_the_plan_is_skipped) {
  BalancedCluster cluster(2, "repair");
  cluster.set("max.moves.per.broker", "1");
  cluster.create("t", 3, {1});
  cluster.replicas_catch_up = false;
  cluster.cordoned = {1};
  cluster.run_for(3s);
  cluster.apply({.message = wire::RemoveTopicRecord{.topic_id = cluster.image.topics.by_name("t")->id.value}});
  cluster.run_for(3s);
  EXPECT_EQ(cluster.throttles(), config::ConfigMap());
  EXPECT_EQ(cluster.status().waiting_moves, 0);
}

TEST(Balancer, hot_leaders_are_spread_and_preferred_leaders_are_elected_without_a_copy) {
  BalancedCluster cluster(2, "full");
  cluster.create("hot", 4, {1, 2});
  cluster.create("cold", 4, {2, 1});
  cluster.loads["hot"] = {.bytes = 1000, .bytes_per_second = 10'000'000};
  cluster.stop(2);
  cluster.start(2);
  cluster.run_for(10s);
  int led_by_first = 0;
  for (int index = 0; index < 4; ++index) led_by_first += cluster.partition("hot", index).leader().value == 1 ? 1 : 0;
  EXPECT_EQ(led_by_first, 2);
  EXPECT_EQ(cluster.image.topics.imbalanced.size(), 0);
  EXPECT_EQ(std::ranges::count(names(cluster.written), "ConfigRecord"), 0);
}

TEST(Balancer, a_partition_rests_after_it_was_spread) {
  BalancedCluster cluster(2, "full");
  for (const char* topic : {"a", "b", "c", "d", "e", "f", "g", "h"}) cluster.create(topic, 1, {1});
  cluster.run_for(10s);
  for (const image::PartitionKey& key : cluster.image.topics.of_broker(NodeId(2)))
    cluster.loads[cluster.image.topics.topic(key.topic)->name] = {.bytes = 1'000'000};
  cluster.written.clear();
  cluster.set("interval.ms", "60000");
  cluster.run_for(30min);
  EXPECT_EQ(cluster.logged("from 2 to 1"), 0);
  cluster.run_for(32min);
  EXPECT_GT(cluster.logged("from 2 to 1"), 0);
}

TEST(Balancer, a_bad_setting_turns_it_off_and_excluded_topics_stay) {
  BalancedCluster cluster(2, "full");
  cluster.create("kept", 4, {1});
  cluster.create("other", 4, {1});
  cluster.set("exclude.topics", "kept(");
  cluster.run_for(10s);
  EXPECT_EQ(cluster.written.size(), 0);
  EXPECT_EQ(cluster.logged("off until its setting is fixed: Invalid value kept( for configuration"), 1);
  cluster.set("exclude.topics", "k.*");
  cluster.run_for(10s);
  EXPECT_EQ(cluster.logged("moves kept"), 0);
  EXPECT_EQ(cluster.logged("moves other"), 4);
}

TEST(Balancer, waits_a_limited_time_for_listings_and_not_for_apache_kafka) {
  for (const bool is_apache_kafka : {false, true}) {
    BalancedCluster cluster(2, "repair");
    cluster.create("t", 1, {1});
    (is_apache_kafka ? cluster.of_apache_kafka : cluster.without_reports) = {1};
    cluster.cordoned = {1};
    cluster.run_for(25s);
    EXPECT_EQ(cluster.replicas_on(1), is_apache_kafka ? 0 : 1);
    cluster.run_for(10s);
    EXPECT_EQ(cluster.replicas_on(1), 0);
  }
}

TEST(Balancer, asks_for_a_listing_until_one_begins_and_ignores_a_malformed_report) {
  BalancedCluster cluster(1, "repair");
  cluster.tick();
  const auto request_after = [&](wire::RawTaggedField report) {
    auto request = cluster.heartbeat_of(1);
    request.unknown_tagged_fields = {wire::encode_log_reports({}), std::move(report)};
    const auto response = cluster.heartbeat(request);
    EXPECT_EQ(response.error_code, 0);
    return wire::decode_load_request(response.unknown_tagged_fields);
  };
  const wire::ReplicaLoad unknown{{TopicId{Uuid{9, 9}}, INT32_MAX}, 1, 1};
  EXPECT_EQ(request_after(wire::encode_load_report({.ends_listing = true, .replicas = {unknown}})),
            (wire::LoadRequest{1000, true, 85}));
  EXPECT_EQ(request_after(wire::encode_load_report({.begins_listing = true})), (wire::LoadRequest{1000, false, 85}));
  EXPECT_EQ(request_after({.tag = wire::load_tag, .bytes = {1}}), std::nullopt);
}

TEST(Balancer, ignores_the_plan_of_an_earlier_controller) {
  BalancedCluster cluster(2, "repair");
  cluster.create("t", 1, {1});
  cluster.cordoned = {1};
  cluster.of_apache_kafka = {1, 2};
  cluster.run_for(250ms);
  for (const int32_t broker : {1, 2}) cluster.heartbeat(cluster.heartbeat_of(broker));
  cluster.advance(250ms);
  cluster.tick();
  const auto planning = cluster.controller.balancer().take_planning();
  ASSERT_NE(planning, nullptr);
  planning->run();
  ASSERT_TRUE(planning->schedule.has_value());
  cluster.fail_over();
  cluster.controller.balancer().on_planned(planning);
  cluster.tick();
  EXPECT_EQ(cluster.reassignments(), 0);
}

TEST(Balancer, stops_only_the_copy_that_no_longer_fits_on_a_growing_disk) {
  BalancedCluster cluster(2, "repair");
  cluster.create("t", 3, {1});
  cluster.disks[2] = {.total_bytes = 10'000, .free_bytes = 4500};
  cluster.replicas_catch_up = false;
  cluster.cordoned = {1};
  cluster.run_for(3s);
  EXPECT_EQ(cluster.reassignments(), 3);
  cluster.disks[2].free_bytes = 4400;
  cluster.run_for(5s);
  EXPECT_EQ(cluster.reassignments(), 2);
  EXPECT_EQ(cluster.logged("would fill a disk of broker 2 beyond its limit of 85 %"), 1);
  cluster.disks[2].free_bytes = 9000;
  cluster.replicas_catch_up = true;
  cluster.run_for(20s);
  EXPECT_EQ(cluster.replicas_on(2), 3);
}

TEST(Balancer, replicas_that_wait_for_their_removal_do_not_make_a_disk_full) {
  BalancedCluster cluster(2, "repair");
  cluster.create("t", 8, {1});
  cluster.disks[1] = {.total_bytes = 10'000, .free_bytes = 1000, .deleted_bytes = 1000};
  cluster.replicas_catch_up = false;
  cluster.run_for(10s);
  EXPECT_EQ(cluster.reassignments(), 0);
  cluster.disks[1].deleted_bytes = 0;
  cluster.run_for(10s);
  EXPECT_EQ(cluster.reassignments(), 1);
}

TEST(Balancer, a_single_replica_moves_only_if_its_leader_keeps_accepting_writes) {
  BalancedCluster cluster(2, "repair");
  cluster.create("t", 1, {1}, {{"min.insync.replicas", "2"}});
  cluster.of_apache_kafka = cluster.cordoned = {1};
  cluster.run_for(5s);
  EXPECT_EQ(cluster.replicas_on(2), 0);
  EXPECT_EQ(cluster.logged("would refuse acks=all during the copy"), 1);
  cluster.of_apache_kafka = {};
  cluster.disks[1] = {};
  cluster.run_for(5s);
  EXPECT_EQ(cluster.replicas_on(1), 0);
}

}  // namespace balancer_test
}  // namespace castellan::controller
