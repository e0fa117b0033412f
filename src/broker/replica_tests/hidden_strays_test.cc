// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A stray never returns by itself. It stops only a replica that would serve an empty log in its place.

#include "broker/testing/test_strays.h"
#include "replica/state/eligibility.h"

namespace castellan::broker {
namespace hidden_strays_test {

using store::FolderState;
using stray_tests::no_leader;

// A start with metadata that lacks t-0 has made a stray of its folder.
class HiddenStrays : public stray_tests::StrayFixture {
 protected:
  HiddenStrays() {
    TestBroker::must(disk_->rename("/data/t-0", stray_));
    TestBroker::must(disk_->remove("/data/.castellan_partitions"));
  }

  void copy_stray(const std::string& to) {
    TestBroker::must(disk_->make_directories(to));
    for (const std::string_view name : {"partition.metadata", "00000000000000000000.log"})
      TestBroker::must(disk_->replace_file(io::join(to, name), disk_->read_file(io::join(stray_, name)).value()));
  }
  void start_as_only_replica() {
    replicas_ = {1};
    start_with_leader(1, {1});
  }
  void expect_stopped() {
    const std::string& reason = replica().offline_reason();
    EXPECT_TRUE(reason.contains("castellan storage adopt --config server.properties " + stray_)) << reason;
    EXPECT_EQ(report_log(replica().replica(), std::nullopt).condition, wire::LogCondition::offline);
    EXPECT_TRUE(disk_->exists(stray_));
  }

  const std::string stray_ = "/data/t-0.abcd-stray";
};

TEST_F(HiddenStrays, an_only_replica_without_a_folder_stays_offline) {
  start_as_only_replica();
  expect_stopped();
  EXPECT_FALSE(disk_->exists("/data/t-0"));
}

TEST_F(HiddenStrays, an_only_replica_whose_folder_never_had_records_stays_offline) {
  copy_stray("/data/t-0");
  add_file("00000000000000000000.log");
  start_as_only_replica();
  expect_stopped();
}

TEST_F(HiddenStrays, an_only_replica_with_records_serves) {
  copy_stray("/data/t-0");
  start_as_only_replica();
  EXPECT_EQ(log_end(), 1);
  EXPECT_TRUE(disk_->exists(stray_));
}

TEST_F(HiddenStrays, one_without_records_or_of_another_topic_stops_nothing) {
  copy_stray("/data/t-0.1234-stray");
  TestBroker::must(disk_->replace_file("/data/t-0.1234-stray/00000000000000000000.log", {}));
  TestBroker::must(disk_->replace_file(io::join(stray_, "partition.metadata"),
                                       as_bytes(fmt::format("version: 0\ntopic_id: {}", Uuid{7, 7}))));
  start_as_only_replica();
  EXPECT_EQ(log_end(), 0);
}

TEST_F(HiddenStrays, the_message_names_each_of_several) {
  copy_stray("/data/t-0.1234-stray");
  start_as_only_replica();
  const std::string& reason = replica().offline_reason();
  EXPECT_TRUE(reason.contains(stray_) && reason.contains("/data/t-0.1234-stray")) << reason;
}

TEST_F(HiddenStrays, the_last_leader_stays_offline_unless_it_has_had_a_later_folder) {
  start_with_leader(no_leader, {1});
  expect_stopped();
  TestBroker::must(disk_->replace_file("/data/.castellan_partitions", as_bytes(fmt::format("+ {} 0\n", topic_))));
  start_with_leader(no_leader, {1});
  EXPECT_EQ(state(), FolderState::lost);
}

TEST_F(HiddenStrays, that_of_another_replica_has_no_part_in_an_election) {
  start_with_leader(no_leader, {2});
  EXPECT_EQ(report_log(replica().replica(), std::nullopt).condition, wire::LogCondition::replaced);
  elect(2);
  EXPECT_EQ(log_end(), 0);
  lose_leader();
  EXPECT_EQ(log_end(), 0);
  EXPECT_TRUE(disk_->exists(stray_));
}

TEST_F(HiddenStrays, a_replica_that_is_elected_without_a_folder_stays_offline_until_another_one_leads) {
  start_with_leader(no_leader, {2});
  elect(1);
  expect_stopped();
  lose_leader();
  expect_stopped();
  elect(2);
  EXPECT_EQ(log_end(), 0);
  EXPECT_EQ(state(), FolderState::records_lost);
}

TEST_F(HiddenStrays, so_does_one_whose_empty_folder_has_been_in_the_isr) {
  copy_stray("/data/t-0");
  add_file("00000000000000000000.log");
  start_with_leader(2, {1, 2});
  EXPECT_EQ(state(), FolderState::whole);
  elect(1);
  expect_stopped();
}

TEST_F(HiddenStrays, so_does_one_that_is_elected_before_it_has_copied_a_record) {
  start_with_leader(2, {2});
  lose_leader();
  elect(1);
  expect_stopped();
  elect(2);
  EXPECT_EQ(log_end(), 0);
}

}  // namespace hidden_strays_test
}  // namespace castellan::broker
