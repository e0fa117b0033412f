// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/eligibility.h"

#include <gtest/gtest.h>

namespace castellan::partition {
namespace eligibility_test {

using Epochs = std::vector<wire::EpochStart>;

using enum FolderState;
using Action = OpenDecision::Action;

const std::vector self{NodeId{1}};
const std::vector other{NodeId{2}};
const Eligibility leaderless{.self = self[0], .replicas = 3};
const Eligibility follower{.self = self[0], .leader = other[0], .replicas = 3, .isr = other};
const Eligibility winner{
    .self = self[0], .leader = self[0], .replicas = 3, .isr = self, .is_recovering = true, .is_unassigned = true};

TEST(Eligibility, a_member_of_the_elr_that_may_lack_records_registers_as_after_a_crash_unless_it_is_the_only_replica) {
  const Eligibility member{.self = self[0], .replicas = 3, .elr = self};
  for (const FolderState state : {absent, lost, records_lost, stray}) {
    EXPECT_TRUE(must_register_as_crashed(member, state));
    EXPECT_FALSE(must_register_as_crashed({.self = self[0], .replicas = 1, .elr = self}, state));
    EXPECT_FALSE(must_register_as_crashed(leaderless, state));
  }
  for (const FolderState state : {whole, archive_unchecked}) EXPECT_FALSE(must_register_as_crashed(member, state));
}

TEST(Eligibility, a_lost_folder_of_a_leader_is_replaced_only_if_a_comparison_has_withdrawn_its_resignation) {
  EXPECT_EQ(decide_open(winner, {.state = lost}), (OpenDecision{Action::create, records_lost}));
  Eligibility elected = winner;
  elected.is_unassigned = false;
  EXPECT_EQ(decide_open(elected, {.state = lost}), (OpenDecision{Action::wait, lost}));
  elected = winner;
  elected.is_recovering = false;
  EXPECT_EQ(decide_open(elected, {.state = lost}), (OpenDecision{Action::wait, lost}));
}

TEST(Eligibility, only_a_new_replica_gets_a_whole_folder) {
  EXPECT_EQ(decide_open(leaderless, {.is_new = true}), (OpenDecision{Action::create, whole}));
  EXPECT_EQ(decide_open(leaderless, {}), (OpenDecision{Action::wait, absent}));
  EXPECT_EQ(decide_open(follower, {}), (OpenDecision{Action::create, records_lost}));
  EXPECT_EQ(decide_open(follower, {.state = lost, .is_new = true}), (OpenDecision{Action::create, records_lost}));
}

TEST(Eligibility, a_stray_stops_only_a_replica_that_would_serve_an_empty_log_in_its_place) {
  const OpenDecision stopped{Action::wait, stray};
  for (const FolderState state : {absent, lost, whole, records_lost}) {
    const FolderFacts facts{.state = state, .hides_stray = true};
    EXPECT_EQ(decide_open({.self = self[0], .replicas = 1}, facts), stopped);
    EXPECT_EQ(decide_open(winner, facts), stopped);
    EXPECT_EQ(decide_open(leaderless, facts), decide_open(leaderless, {.state = state}));
    EXPECT_EQ(decide_open(follower, facts), decide_open(follower, {.state = state}));
  }
  EXPECT_FALSE(is_folder_due(leaderless, stray));
  EXPECT_TRUE(is_folder_due(follower, stray));
}

TEST(Eligibility, the_last_leader_reports_no_lost_folder_beside_a_stray_that_may_be_its_log) {
  const FolderFacts facts{.hides_stray = true, .stray_may_be_latest = true};
  const Eligibility with_elr{.self = self[0], .replicas = 3, .last_known_elr = self};
  EXPECT_EQ(decide_open(with_elr, facts).state, stray);
  EXPECT_EQ(decide_open({.self = self[0], .replicas = 3, .isr = self}, facts).state, stray);
  EXPECT_EQ(decide_open(with_elr, {.hides_stray = true}).state, absent);
  EXPECT_EQ(decide_open(leaderless, facts).state, stray) << "the last leader is not known";
  EXPECT_EQ(decide_open({.self = self[0], .replicas = 3, .last_known_elr = other}, facts).state, absent);
  EXPECT_EQ(decide_open({.self = self[0], .replicas = 3, .elr = other}, facts).state, absent);
}

TEST(Eligibility, records_that_may_be_committed_keep_a_folder_from_being_whole_below_the_minimum_isr) {
  EXPECT_TRUE(is_in_sync(winner, 2, false));
  EXPECT_FALSE(is_in_sync(winner, 2, true));
  EXPECT_TRUE(is_in_sync(winner, 1, true));
  EXPECT_TRUE(is_in_sync({.self = self[0], .leader = self[0], .replicas = 1, .isr = self}, 2, true));
  EXPECT_FALSE(is_in_sync(follower, 1, false));
  EXPECT_FALSE(is_in_sync({.self = self[0], .replicas = 3, .isr = self}, 1, false));
}

TEST(Eligibility, a_report_has_the_epochs_up_to_the_last_record) {
  const auto report = report_log({}, LogOutline{0, 20, 40, {{0, 0}, {1, 10}, {3, 20}, {4, 30}, {7, 40}}});
  EXPECT_EQ(report.end, (wire::LogEnd{4, 30, 40}));
  EXPECT_EQ(report.history.earlier_epochs, (Epochs{{0, 0}, {1, 10}, {3, 20}}));
}

TEST(Eligibility, a_report_omits_the_oldest_of_too_many_epochs) {
  LogOutline log{.end = 500};
  for (int32_t epoch = 0; epoch < 500; ++epoch) log.epochs.push_back({epoch, epoch});
  EXPECT_EQ(report_log({}, log).history.earlier_epochs, Epochs(log.epochs.begin() + 399, log.epochs.end() - 1));
  log.high_watermark = 490;
  EXPECT_EQ(report_log({}, log).history.earlier_epochs, Epochs(log.epochs.begin() + 470, log.epochs.end() - 1));
}

TEST(Eligibility, a_shortened_log_is_reported_as_incomplete_until_it_is_in_sync) {
  Replica replica;
  replica.step(FolderEvent::loss_found);
  const LogOutline log{.end = 5, .epochs = {{0, 0}}};
  EXPECT_TRUE(report_log(replica, log).history.is_incomplete);
  EXPECT_EQ(report_log(replica, std::nullopt).condition, wire::LogCondition::offline);
  replica.step(FolderEvent::in_sync);
  EXPECT_FALSE(report_log(replica, log).history.is_incomplete);
}

}  // namespace eligibility_test
}  // namespace castellan::partition
