// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/eligibility.h"

#include <gtest/gtest.h>

namespace castellan::partition {
namespace eligibility_test {

using Epochs = std::vector<wire::EpochStart>;

TEST(Eligibility, a_member_of_the_elr_without_a_folder_registers_as_after_a_crash_unless_it_is_the_only_replica) {
  const std::vector self{NodeId{1}};
  for (const bool is_remembered : {false, true}) {
    EXPECT_TRUE(
        decide_missing_folder({.self = self[0], .replicas = 3, .elr = self}, is_remembered).registers_as_crashed);
    EXPECT_FALSE(
        decide_missing_folder({.self = self[0], .replicas = 1, .elr = self}, is_remembered).registers_as_crashed);
    EXPECT_FALSE(decide_missing_folder({.self = self[0], .replicas = 3}, is_remembered).registers_as_crashed);
  }
}

TEST(Eligibility, a_lost_folder_of_a_leader_is_replaced_only_if_a_comparison_has_withdrawn_its_resignation) {
  const std::vector self{NodeId{1}};
  Eligibility elected{.self = self[0], .leader = self[0], .replicas = 3, .isr = self, .is_recovering = true};
  EXPECT_FALSE(is_folder_due(elected, Replica::Folder::lost));
  EXPECT_EQ(decide_missing_folder(elected, true).outcome, Replica::Folder::lost);
  elected.is_unassigned = true;
  EXPECT_TRUE(is_folder_due(elected, Replica::Folder::lost));
  EXPECT_EQ(decide_missing_folder(elected, true).outcome, Replica::Folder::recreated);
  elected.is_recovering = false;
  EXPECT_FALSE(is_folder_due(elected, Replica::Folder::lost));
}

TEST(Eligibility, a_member_of_the_elr_beside_several_strays_gets_a_folder_only_after_its_resignation) {
  const std::vector self{NodeId{1}};
  const std::vector other{NodeId{2}};
  Eligibility member{.self = self[0], .leader = other[0], .replicas = 2, .isr = other, .elr = self};
  EXPECT_FALSE(is_folder_due(member, Replica::Folder::ambiguous));
  member.has_resigned = true;
  EXPECT_TRUE(is_folder_due(member, Replica::Folder::ambiguous));
  member.leader = no_node;
  EXPECT_FALSE(is_folder_due(member, Replica::Folder::ambiguous));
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
  replica.step(Replica::FolderMissing{Replica::Folder::shortened});
  const LogOutline log{.end = 5, .epochs = {{0, 0}}};
  EXPECT_TRUE(report_log(replica, log).history.is_incomplete);
  EXPECT_EQ(report_log(replica, std::nullopt).condition, wire::LogCondition::offline);
  replica.step(Replica::InSync{});
  EXPECT_FALSE(report_log(replica, log).history.is_incomplete);
}

}  // namespace eligibility_test
}  // namespace castellan::partition
