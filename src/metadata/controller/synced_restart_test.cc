// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The election after a crash of brokers that have synced their replicas.

#include "common/config/alter.h"
#include "metadata/controller/partition_change.h"
#include "metadata/controller/test_unclean_recovery.h"
#include "protocol/wire/synced_run.h"

namespace castellan::controller {
namespace synced_restart_test {

using namespace std::chrono_literals;
using enum image::LeaderRecoveryState;

// The parameter says whether ELR is enabled. Topic t has min.insync.replicas=1 until a test raises it.
class SyncedRestartTest : public unclean_recovery_test::UncleanRecoveryTest {
 protected:
  const image::Partition& partition() const { return cluster_.partition("t"); }

  void require_two_replicas() {
    cluster_.apply({.message = wire::ConfigRecord{.resource_type = static_cast<int8_t>(config::ResourceType::TOPIC),
                                                  .resource_name = "t",
                                                  .name = "min.insync.replicas",
                                                  .value = "2"}});
  }
  void restart_with(int32_t id, const wire::SyncedRun& run) {
    auto request = TestCluster::registration_of(id, ++incarnation_);
    request.unknown_tagged_fields = {wire::encode_log_reports({}), wire::encode_synced_run(run)};
    ASSERT_EQ(cluster_.register_broker(request).error_code, 0);
  }
  void restart_synced(int32_t id) { restart_with(id, {.broker_epoch = cluster_.heartbeat_of(id).broker_epoch}); }
};

TEST_P(SyncedRestartTest, the_last_leader_is_elected_without_a_wait_for_brokers_that_are_down) {
  stop_all();
  restart_synced(3);
  EXPECT_EQ(ids(partition().elr()), Ids{3});
  report(3, 80);
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(partition().recovery(), RECOVERED);
  EXPECT_TRUE(partition().last_known_elr().empty());
  EXPECT_TRUE(cluster_.last.notes.back().starts_with("Comparison of the logs of t-0 elects broker 3:"));
}

TEST_P(SyncedRestartTest, another_member_of_the_elr_replaces_a_last_leader_that_never_returns) {
  require_two_replicas();
  stop_all();
  restart_synced(2);
  report(2, 80);
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(ids(partition().elr()), Ids{3});
}

TEST_P(SyncedRestartTest, a_longer_running_log_wins_and_commits_without_the_member) {
  stop_all();
  restart_synced(1);
  restart_synced(3);
  report(3, 80);
  EXPECT_EQ(leader(), -1) << "broker 1 has registered, so it runs";
  report(1, 100);
  EXPECT_EQ(leader(), 1);
  EXPECT_EQ(ids(partition().isr()), Ids{1});
  EXPECT_TRUE(partition().elr().empty());
  EXPECT_EQ(partition().recovery(), RECOVERED);
}

TEST_P(SyncedRestartTest, a_member_that_lacks_committed_records_ends_the_elr) {
  require_two_replicas();
  stop_all();
  restart_synced(1);
  restart_synced(3);
  report(3, 80);
  std::vector reports{report_of(100)};
  reports.front().history.high_watermark = 81;
  auto request = cluster_.heartbeat_of(1);
  request.unknown_tagged_fields = {wire::encode_log_reports(reports), wire::encode_log_histories(reports)};
  cluster_.heartbeat(request);
  EXPECT_EQ(leader(), 1);
  EXPECT_TRUE(partition().elr().empty());
  EXPECT_TRUE(cluster_.last.notes.back().ends_with("Check that its disk keeps what it has synced"));
}

TEST_P(SyncedRestartTest, a_new_controller_waits_for_a_fenced_broker_that_may_run) {
  stop_all();
  restart_synced(1);
  restart_synced(3);
  fail_over();
  report(3, 80);
  pass(2s, {3});
  EXPECT_EQ(leader(), -1);
  report(1, 100);
  pass(6s, {1, 3});
  EXPECT_EQ(leader(), -1) << "broker 2 may still find this controller";
  pass(2s, {1, 3});
  EXPECT_EQ(leader(), 1);
}

TEST_P(SyncedRestartTest, a_crash_beside_a_leader_is_recorded_until_the_isr_is_large_enough) {
  require_two_replicas();
  for (const int32_t id : {2, 3}) send(id, {}, true);
  pass(10s, {1});
  restart_synced(3);
  send(3, {});
  EXPECT_EQ(ids(partition().elr()), Ids{3});
  EXPECT_EQ(partition().recovery(), RECOVERED);
  EXPECT_TRUE(has_unverified_elr(partition().state()));
  cluster_.alter_isr("t", {1, 3});
  EXPECT_TRUE(partition().last_known_elr().empty());
}

TEST_P(SyncedRestartTest, a_clean_restart_does_not_replace_the_comparison) {
  stop_all();
  start_with(1, 100);
  restart_synced(3);
  restart(3, true, {}, true);
  report(3, 80);
  EXPECT_EQ(leader(), 1);
}

TEST_P(SyncedRestartTest, an_unsynced_topic_is_not_eligible) {
  stop_all();
  restart_with(3, {cluster_.heartbeat_of(3).broker_epoch, {cluster_.image.topics.by_name("t")->id}});
  EXPECT_TRUE(has_no_complete_replica(partition().state()));
}

TEST_P(SyncedRestartTest, the_claim_of_an_earlier_run_counts_for_nothing) {
  stop_all();
  const wire::SyncedRun run{.broker_epoch = cluster_.heartbeat_of(3).broker_epoch};
  restart_with(3, run);
  restart_with(3, run);
  EXPECT_TRUE(has_no_complete_replica(partition().state()));
}

TEST_P(SyncedRestartTest, a_snapshot_that_replaces_a_stopped_disk_waits_for_the_other_member) {
  require_two_replicas();
  // Broker 2 leads nothing when it stops, and broker 1 is the last leader.
  for (const int32_t id : {3, 2, 1}) {
    auto request = cluster_.heartbeat_of(id);
    request.want_shut_down = true;
    for (int heartbeats = 0; heartbeats < 2; ++heartbeats) cluster_.heartbeat(request);
    ASSERT_TRUE(cluster_.image.cluster.broker(NodeId{id})->in_controlled_shutdown);
  }
  pass(10s);
  restart_synced(2);
  report(2, 10);
  EXPECT_EQ(leader(), -1);
  EXPECT_EQ(ids(partition().elr()), Ids{1});
}

TEST_P(SyncedRestartTest, a_synced_run_does_not_undo_an_earlier_crash) {
  stop_all();
  restart(3);
  restart_synced(3);
  EXPECT_TRUE(has_no_complete_replica(partition().state()));
}

TEST_P(SyncedRestartTest, an_only_replica_is_elected_as_after_a_clean_shutdown) {
  cluster_.create_assigned("alone", {{3}});
  stop_all();
  restart_synced(3);
  send(3, {});
  EXPECT_EQ(cluster_.partition("alone").leader(), NodeId{3});
  EXPECT_EQ(cluster_.partition("alone").recovery(), RECOVERED);
}

INSTANTIATE_TEST_SUITE_P(Elr, SyncedRestartTest, testing::Values(true));

}  // namespace synced_restart_test
}  // namespace castellan::controller
