// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/leadership/explorer.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "common/base/planted_fault.h"

namespace castellan::leadership {
namespace explorer_test {

using enum TwoCopies;

struct Search {
  const char* name;
  Bounds bounds;
};

const Bounds disks{{.lost_disks = 1, .full_disks = 1}};
const Bounds stale_replica{
    .budget = {.records = 1, .lost_disks = 1}, .has_clean_stops = false, .keeps_high_watermarks = false};
const Bounds histories{
    .budget = {.records = 3}, .starts_with_record = false, .has_clean_stops = false, .keeps_high_watermarks = false};
const Bounds outage{{.lost_records = 1, .outages = 1}};
const Bounds folders{.budget = {.lost_disks = 3}, .has_clean_stops = false, .loses_only_folders = true};
const Bounds lying_disk{.budget = {.lying_disks = 1, .failovers = 1}, .syncs = true};

const Search short_searches[] = {
    {"disks", disks},
    {"disks_without_elr", {.budget = disks.budget, .has_elr = false}},
    {"power", {{.lost_records = 2, .unnoticed_crashes = 1}}},
    {"failover", {{.lost_disks = 1, .failovers = 1}}},
    {"outage", outage},
    {"outage_without_elr", {.budget = outage.budget, .has_elr = false}},
    {"synced_outage", {.budget = {.outages = 1}, .syncs = true}},
    {"synced_disks", {.budget = disks.budget, .syncs = true}},
    {"lying_disk", lying_disk},
    {"folders", folders},
    {"disks_with_other_controller", {.budget = disks.budget, .two_copies = in_leaders_only}},
    {"synced_outage_with_other_controller", {.budget = {.outages = 1}, .syncs = true, .two_copies = in_leaders_only}},
    {"reassignment", {.budget = {.reassignments = 1}, .two_copies = chosen}},
    {"reassignment_by_default", {.budget = {.reassignments = 1}, .checks_recovery = false}},
    {"growth", {.budget = {.records = 1}, .starts_with_record = false, .starts_growing = true, .two_copies = chosen}},
    {"growth_by_default",
     {.budget = {.records = 1}, .starts_with_record = false, .starts_growing = true, .checks_recovery = false}},
};

const Search long_searches[] = {
    {"stale_replica", stale_replica},
    {"histories", histories},
    {"histories_and_disks", {.budget = {.records = 2, .lost_disks = 1}, .starts_with_record = false}},
    {"histories_and_power", {.budget = {.records = 2, .lost_records = 1}, .starts_with_record = false}},
    {"power_and_disks", {{.lost_records = 1, .lost_disks = 2, .unnoticed_crashes = 1}}},
    {"outage_and_disks", {{.records = 1, .lost_disks = 1, .outages = 1}}},
    {"synced_outage_and_power",
     {.budget = {.records = 1, .lost_records = 1, .outages = 1},
      .starts_with_record = false,
      .syncs = true,
      .has_clean_stops = false}},
    {"synced_without_elr", {.budget = {.outages = 1}, .has_elr = false, .syncs = true}},
    {"synced_reassignment", {.budget = {.reassignments = 1}, .syncs = true, .two_copies = chosen}},
    {"lying_disk_and_outage", {.budget = {.lying_disks = 1, .outages = 1}, .syncs = true, .has_clean_stops = false}},
    {"folders_without_elr", {.budget = folders.budget, .has_elr = false, .loses_only_folders = true}},
    {"reassignment_and_disks", {.budget = {.lost_disks = 1, .reassignments = 1}, .two_copies = chosen}},
    {"reassignment_without_elr",
     {.budget = {.lost_disks = 1, .reassignments = 1}, .has_elr = false, .two_copies = chosen}},
    // A cancellation leaves one replica, and no promise covers the loss of its disk.
    {"growth_and_disks",
     {.budget = {.records = 1, .lost_disks = 1},
      .starts_with_record = false,
      .starts_growing = true,
      .has_cancellations = false,
      .two_copies = chosen}},
    {"growth_without_elr",
     {.budget = {.records = 2},
      .starts_with_record = false,
      .has_elr = false,
      .starts_growing = true,
      .two_copies = chosen}},
};

std::vector<Search> searches() {
  std::vector<Search> all(std::begin(short_searches), std::end(short_searches));
  if (std::getenv("FULL")) std::ranges::copy(long_searches, std::back_inserter(all));
  return all;
}

class Leadership : public testing::TestWithParam<Search> {};

TEST_P(Leadership, keeps_its_promises_in_every_state) {
  const Exploration result = explore(GetParam().bounds);
  fmt::print("{}: {} states\n", GetParam().name, result.states);
  EXPECT_EQ(result.violation, "") << result.trace;
  EXPECT_GT(result.states, 1000U);
}

INSTANTIATE_TEST_SUITE_P(Explorer, Leadership, testing::ValuesIn(searches()),
                         [](const auto& info) { return info.param.name; });

void expect_found(Fault planted_fault, Bounds bounds, std::string_view promise) {
  bounds.checks_recovery = promise.contains("does not serve again");
  const ScopedFault fault(planted_fault);
  const Exploration result = explore(bounds);
  fmt::print("{} after {} states:\n{}", result.violation, result.states, result.trace);
  EXPECT_TRUE(result.violation.contains(promise));
}

TEST(LeadershipExplorer, finds_a_resigned_replica_that_stays_eligible_without_its_disk) {
  expect_found(Fault::lost_folder_stays_eligible, disks, "lacks a committed record");
}

TEST(LeadershipExplorer, finds_a_comparison_that_sees_only_the_last_epoch) {
  expect_found(Fault::only_last_epoch_compared, histories, "the comparison elects");
}

TEST(LeadershipExplorer, finds_a_timeout_without_the_last_leaders_log) {
  expect_found(Fault::timeout_without_last_leader, stale_replica, "the comparison elects");
}

TEST(LeadershipExplorer, finds_a_partition_that_is_left_to_a_broker_that_never_returns) {
  expect_found(Fault::silent_broker_elected, outage, "does not serve again without broker");
}

TEST(LeadershipExplorer, finds_an_elected_replica_that_gets_no_folder) {
  expect_found(Fault::elected_folder_not_created, folders, "does not serve again with all brokers");
}

TEST(LeadershipExplorer, finds_an_unsynced_topic_that_stays_eligible_after_a_crash) {
  expect_found(Fault::unsynced_topic_stays_eligible, outage, "is in the ISR or the ELR, and lacks a committed record");
}

TEST(LeadershipExplorer, finds_a_crashed_replica_that_is_elected_without_reports) {
  expect_found(Fault::crashed_replica_not_compared, lying_disk, "lacks a committed record of the running");
}

TEST(LeadershipExplorer, finds_an_election_against_the_report_of_a_replica_that_has_stopped) {
  expect_found(Fault::stopped_report_ignored, lying_disk, "lacks a committed record that");
}

}  // namespace explorer_test
}  // namespace castellan::leadership
