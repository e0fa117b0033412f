// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/unclean_recovery.h"

#include "metadata/controller/test_unclean_recovery.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/elect_leaders_response.h"
#include "protocol/wire/messages/unregister_broker_request.h"

namespace castellan::controller {
namespace unclean_recovery_test {

TEST_P(UncleanRecoveryTest, the_longest_log_wins_after_all_have_crashed) {
  stop_all();
  start_with(3, 80);
  start_with(2, 100);
  EXPECT_EQ(leader(), -1);
  start_with(1, 90);
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(ids(cluster_.partition("t").isr()), Ids{2});
  EXPECT_EQ(cluster_.partition("t").recovery(), image::LeaderRecoveryState::RECOVERING);
  EXPECT_EQ(cluster_.last.notes.back(),
            "Unclean recovery of t-0 elects broker 2: replica 1 ends at offset 90 in epoch 0; replica 2 ends at offset "
            "100 in epoch 0; replica 3 ends at offset 80 in epoch 0");
  EXPECT_EQ(cluster_.last.empty_elections, 0U);
}

TEST_P(UncleanRecoveryTest, a_last_leader_that_stopped_cleanly_needs_no_comparison) {
  stop_all();
  restart(3, true, {}, true);
  report(3, 80);
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(cluster_.partition("t").recovery(), image::LeaderRecoveryState::RECOVERED);
}

TEST_P(UncleanRecoveryTest, a_new_disk_with_the_old_directory_id_waits_for_every_other_replica) {
  stop_all();
  start_with(3, new_disk);
  pass(600s, {3});
  EXPECT_EQ(leader(), -1);
  start_with(1, 90);
  EXPECT_TRUE(cluster_.last.notes.back().ends_with("--election-type unclean --topic t --partition 0"));
  pass(600s, {1, 3});
  EXPECT_EQ(leader(), -1);
  start_with(2, 100);
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, a_reassignment_removes_no_replica_before_the_comparison) {
  stop_all();
  start_with(3, new_disk);
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = "t", .partitions = {{.replicas = Ids{3}}}});
  cluster_.begin(request);
  EXPECT_EQ(ids(cluster_.partition("t").removing()), (Ids{1, 2}));
  start_with(1, 90);
  start_with(2, 100);
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, a_cancellation_removes_no_replica_before_the_comparison) {
  cluster_.add_broker(4);
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = "t", .partitions = {{.replicas = Ids{1, 2, 3, 4}}}});
  cluster_.begin(request);
  stop_all();
  start_with(3, new_disk);
  request.topics[0].partitions[0].replicas.reset();
  cluster_.begin(request);
  EXPECT_EQ(ids(cluster_.partition("t").adding()), Ids{4});
}

TEST_P(UncleanRecoveryTest, the_timeout_begins_with_the_last_leaders_report) {
  stop_all();
  start_with(1, 90);
  pass(600s, {1});
  start_with(3, 80);
  pass(29s, {1, 3});
  EXPECT_EQ(leader(), -1);
  pass(1s, {1, 3});
  EXPECT_EQ(leader(), 1);
}

TEST_P(UncleanRecoveryTest, logs_that_contradict_each_other_wait_for_an_operator_without_the_last_leaders) {
  stop_all();
  start_with(3, new_disk);
  start_with(1, 90);
  restart(2);
  wire::LogReport divergent = report_of(100);
  divergent.end = {.last_epoch = 1, .last_epoch_start = 80, .offset = 100};
  send(2, {divergent});
  EXPECT_TRUE(cluster_.last.notes.back().contains("waits for an operator, because broker 1 may have committed"));
  pass(600s, {1, 2, 3});
  EXPECT_EQ(leader(), -1);
  EXPECT_FALSE(force_is_postponed(0s));
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, an_empty_replica_is_elected_and_counted_when_all_disks_are_new) {
  stop_all();
  for (const int32_t id : {3, 2, 1}) start_with(id, new_disk);
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(cluster_.last.empty_elections, 1U);
}

TEST_P(UncleanRecoveryTest, a_replica_that_has_resigned_for_its_folder_is_elected_when_no_copy_is_left) {
  stop_all();
  for (const int32_t id : {3, 2, 1}) {
    restart(id);
    assign(id, directory_lost.value);
    report(id, new_disk);
  }
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(cluster_.partition("t").directory_of(NodeId{3}), directory_unassigned);
  EXPECT_EQ(cluster_.partition("t").directory_of(NodeId{2}), directory_lost);
  EXPECT_EQ(cluster_.partition("t").recovery(), image::LeaderRecoveryState::RECOVERING);
}

TEST_P(UncleanRecoveryTest, an_only_replica_that_has_resigned_for_its_folder_needs_a_forced_election) {
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = "t", .partitions = {{.replicas = Ids{3}}}});
  cluster_.begin(request);
  stop_all();
  restart(3);
  assign(3, directory_lost.value);
  report(3, new_disk);
  pass(600s, {3});
  EXPECT_EQ(leader(), -1);
  EXPECT_FALSE(force_is_postponed(0s));
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(cluster_.partition("t").directory_of(NodeId{3}), directory_unassigned);
}

TEST_P(UncleanRecoveryTest, an_unregistered_broker_is_not_awaited) {
  stop_all();
  cluster_.begin(wire::UnregisterBrokerRequest{.broker_id = 1});
  start_with(2, 90);
  start_with(3, 80);
  EXPECT_EQ(leader(), 2);
  EXPECT_TRUE(cluster_.last.notes.back().contains("replica 1 is unregistered"));
}

TEST_P(UncleanRecoveryTest, a_new_controller_compares_too_and_needs_the_reports_again) {
  stop_all();
  start_with(2, 100);
  start_with(3, 80);
  fail_over();
  start_with(1, 90);
  report(3, 80);
  pass(60s, {1, 2, 3});
  EXPECT_EQ(leader(), -1) << "broker 2 sends heartbeats, so its report will come";
  report(2, 100);
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, a_report_counts_for_one_broker_epoch) {
  stop_all();
  start_with(1, 100);
  start_with(2, 90);
  pass(10s, {2});
  restart(1);
  send(1, {});
  start_with(3, 80);
  EXPECT_EQ(leader(), -1);
  report(1, 70);
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, a_report_counts_for_one_leader_epoch) {
  stop_all();
  start_with(1, 100);
  restart(2);
  const wire::LogReport outdated = report_of(90);
  cluster_.apply({.version = 0,
                  .message = wire::PartitionChangeRecord{
                      .partition_id = 0, .topic_id = outdated.partition.topic.value, .leader = -1}});
  start_with(3, 80);
  send(2, {outdated});
  report(1, 100);
  EXPECT_EQ(leader(), -1);
  report(2, 110);
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, a_fenced_broker_reports_and_is_elected_when_it_is_unfenced) {
  stop_all();
  restart(1);
  send(1, {report_of(100)}, true);
  start_with(2, 90);
  start_with(3, 80);
  EXPECT_EQ(leader(), -1);
  send(1, {});
  EXPECT_EQ(leader(), 1);
}

TEST_P(UncleanRecoveryTest, a_pause_of_the_controller_is_not_counted_as_waiting) {
  stop_all();
  start_with(3, 80);
  cluster_.stand_still(60s);
  pass(1s, {3});
  EXPECT_EQ(leader(), -1);
}

TEST_P(UncleanRecoveryTest, repeated_and_unknown_partitions_and_malformed_reports_do_no_harm) {
  stop_all();
  start_with(1, 100);
  start_with(2, 90);
  restart(3);
  send(3, {});
  auto malformed = cluster_.heartbeat_of(3);
  malformed.unknown_tagged_fields.push_back({.tag = wire::log_reports_tag, .bytes = {1}});
  EXPECT_EQ(cluster_.heartbeat(malformed).error_code, number(ErrorCode::INVALID_REQUEST));
  send(3, {report_of(80), {.partition = {TopicId{Uuid{5, 5}}, -7}}, report_of(80)});
  EXPECT_EQ(names(cluster_.last.records), Names{"PartitionChangeRecord"});
  EXPECT_EQ(leader(), 1);
  pass(1s);
  EXPECT_GT(cluster_.controller.next_deadline() - cluster_.now.monotonic, UncleanRecovery::check_interval);
}

TEST_P(UncleanRecoveryTest, a_last_leader_that_cannot_report_is_elected) {
  stop_all();
  start_with(1, 100);
  restart(3, false);
  cluster_.unfence(3);
  EXPECT_EQ(leader(), 3);
}

TEST_P(UncleanRecoveryTest, a_last_leader_that_cannot_report_is_not_elected_with_a_new_directory) {
  stop_all();
  start_with(1, 90);
  start_with(2, 100);
  restart(3, false, new_directory_);
  cluster_.unfence(3);
  EXPECT_EQ(leader(), -1) << "the directory may only be offline";
  assign(3, new_directory_);
  EXPECT_TRUE(cluster_.partition("t").last_known_elr().empty());
  pass(500ms);
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, a_clean_shutdown_does_not_cover_a_directory_that_was_removed) {
  stop_all();
  start_with(1, 90);
  start_with(2, 100);
  restart(3, true, new_directory_, true);
  assign(3, new_directory_);
  report(3, new_disk);
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, an_unclean_election_waits_five_seconds_and_takes_the_longest_log) {
  cluster_.apply(
      {.version = 0,
       .message = wire::ConfigRecord{
           .resource_type = 2, .resource_name = "t", .name = "unclean.leader.election.enable", .value = "true"}});
  for (const int32_t id : {2, 3}) send(id, {});
  cluster_.alter_isr("t", {1});
  cluster_.fence(1);
  EXPECT_EQ(leader(), -1);
  report(2, 90);
  report(3, 100);
  pass(5s, {2, 3});
  EXPECT_EQ(leader(), 3);
}

TEST_P(UncleanRecoveryTest, a_forced_election_is_postponed_until_the_running_brokers_have_reported) {
  stop_all();
  start_with(1, 90);
  restart(2);
  send(2, {});
  EXPECT_TRUE(force_is_postponed(4s));
  EXPECT_EQ(leader(), -1);
  report(2, 100);
  EXPECT_FALSE(force_is_postponed(4s));
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, a_forced_election_is_postponed_for_five_seconds_at_most) {
  stop_all();
  restart(1);
  send(1, {});
  start_with(2, 90);
  EXPECT_FALSE(force_is_postponed(5s));
  EXPECT_EQ(leader(), 2);
}

TEST_P(UncleanRecoveryTest, the_epoch_is_raised_above_a_log_before_its_broker_is_elected) {
  stop_all();
  restart(3, true, {}, true);
  const auto report_with_epoch = [&](int32_t epoch) {
    wire::LogReport report = report_of(100);
    report.end.last_epoch = epoch;
    return send(3, {report, report});
  };
  image::PartitionState expected = cluster_.partition("t").state();
  expected.leader_epoch = Epoch{52};
  ++expected.partition_epoch;
  EXPECT_TRUE(report_with_epoch(50).is_fenced);
  EXPECT_EQ(cluster_.partition("t").state(), expected);
  EXPECT_FALSE(report_with_epoch(50).is_fenced);
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(cluster_.partition("t").leader_epoch(), Epoch{53});
}

TEST_P(UncleanRecoveryTest, a_corrupt_epoch_does_not_use_up_the_epochs) {
  stop_all();
  restart(3);
  const Epoch before = cluster_.partition("t").leader_epoch();
  wire::LogReport report = report_of(100);
  report.end.last_epoch = INT32_MAX;
  send(3, {report});
  EXPECT_EQ(cluster_.partition("t").leader_epoch(), before);
}

INSTANTIATE_TEST_SUITE_P(Elr, UncleanRecoveryTest, testing::Bool());

}  // namespace unclean_recovery_test
}  // namespace castellan::controller
