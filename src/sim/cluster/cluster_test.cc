// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The parts of the whole cluster's simulation. That its checkers find faults is shown by planted_faults_test.cc.

#include <gtest/gtest.h>

#include "protocol/record/builder.h"
#include "sim/cluster/data_disk.h"
#include "sim/run.h"
#include "sim/tiered/remote_records.h"
#include "sim/workloads/record_ledger.h"

namespace castellan::sim::cluster {
namespace cluster_test {

// In the first, a cut empties an entry of the journal. In the second, a follower truncates a log during its start.
TEST(ClusterRun, seeds_that_have_failed_the_check_of_durability_pass) {
  for (const uint64_t seed : {50421746U, 50422707U})
    EXPECT_FALSE(run_seed({.seed = seed, .profile = Profile::cluster}).violation) << seed;
}

TEST(ClusterRun, controllers_that_run_on_an_old_copy_may_repeat_a_leader_epoch) {
  EXPECT_FALSE(run_seed({.seed = 50429388, .profile = Profile::cluster}).violation);
}

TEST(ClusterRun, a_seed_repeats_line_for_line_and_a_trace_does_not_change_it) {
  for (const auto& [profile, seed] : {std::pair(Profile::cluster, 1U), {Profile::cluster, 2U}, {Profile::tiered, 1U}}) {
    std::array<std::vector<std::string>, 2> lines;
    uint64_t events = 0;
    for (auto& trace : lines) {
      events =
          run_seed({.seed = seed, .profile = profile, .trace = [&](const std::string& line) { trace.push_back(line); }})
              .events;
    }
    EXPECT_GT(lines[0].size(), 500U);
    EXPECT_TRUE(lines[0] == lines[1]);
    EXPECT_EQ(run_seed({.seed = seed, .profile = profile}).events, events);
  }
}

TEST(ClusterRun, the_replay_command_names_what_is_left_out) {
  Options options{.seed = 7, .profile = Profile::cluster};
  options.without_disturbances.set(static_cast<size_t>(*find_disturbance("full-disk")));
  EXPECT_EQ(replay_command(options), "castellan-sim replay 7 --profile cluster --without full-disk");
  EXPECT_FALSE(make_plan(7, Disturbances().set()).has(Disturbance::full_disk));
  EXPECT_FALSE(find_disturbance("nothing"));
}

TEST(ClusterCoverage, names_the_operations_that_ran_and_never_failed) {
  Coverage seed;
  seed.count(Disturbance::kill);
  seed.count(Disturbance::kill);
  seed.count(FileOperation::write, FileKind::segment, false);
  seed.count(FileOperation::write, FileKind::segment, true);
  seed.count(FileOperation::rename, FileKind::segment, false);
  Coverage sum;
  sum.add_seed(seed);
  sum.add_seed({});
  EXPECT_TRUE(sum.text().contains(fmt::format("{:<28}{:>12}{:>10}\n", "  kill", 2, 1))) << sum.text();
  EXPECT_TRUE(sum.text().ends_with("never failed)\n  .log: rename\n")) << sum.text();
}

class ClusterDisk : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(disk.make_directories("/data1/t-0") && disk.make_directories("/data2")); }
  std::unique_ptr<io::File> create(const std::string& path) { return disk.open(path, io::OpenMode::create).value(); }

  Environment environment{1, Plan{.page_bytes = 100}, nullptr};
  DataDisk disk{environment, 1};
};

TEST_F(ClusterDisk, a_full_directory_takes_what_fits_into_its_pages_and_gets_removed_pages_back) {
  const auto file = create("/data1/t-0/0.log");
  disk.faults("/data1").free_pages = 1;
  EXPECT_TRUE(file->write_at(0, Bytes(60)));
  EXPECT_TRUE(io::is_no_space(file->write_at(60, Bytes(60)).error()));
  EXPECT_EQ(*file->size(), 100U);
  EXPECT_TRUE(create("/data2/other")->write_at(0, Bytes(500)));
  EXPECT_TRUE(disk.remove("/data1/t-0/0.log"));
  EXPECT_EQ(disk.faults("/data1").free_pages, 1U);
}

TEST(ClusterDiskWithoutPages, refuses_a_new_file_and_a_new_folder_and_opens_an_existing_file) {
  Environment environment{1, Plan{.files_need_space = true}, nullptr};
  DataDisk disk{environment, 1};
  ASSERT_TRUE(disk.make_directories("/data1") && disk.open("/data1/old", io::OpenMode::create));
  disk.faults("/data1").free_pages = 0;
  EXPECT_TRUE(io::is_no_space(disk.open("/data1/new", io::OpenMode::create).error()));
  EXPECT_TRUE(io::is_no_space(disk.make_directories("/data1/t-0").error()));
  EXPECT_FALSE(disk.exists("/data1/new"));
  EXPECT_TRUE(disk.open("/data1/old", io::OpenMode::create));
  disk.faults("/data1").free_pages = 1;
  EXPECT_TRUE(disk.open("/data1/new", io::OpenMode::create));
}

TEST_F(ClusterDisk, the_descriptor_limit_counts_open_files) {
  disk.descriptor_limit = 1;
  auto file = create("/data1/t-0/0.log");
  EXPECT_TRUE(io::is_too_many_open_files(disk.sync_directory("/data1").error()));
  file.reset();
  EXPECT_TRUE(disk.sync_directory("/data1"));
}

TEST_F(ClusterDisk, nothing_changes_after_a_kill_in_the_middle_of_a_change) {
  const auto file = create("/data1/t-0/0.log");
  int kills = 0;
  disk.on_kill = [&] { ++kills; };
  disk.changes_until_kill = 2;
  EXPECT_TRUE(file->write_at(0, Bytes(1)));
  EXPECT_FALSE(file->write_at(1, Bytes(1)));
  EXPECT_FALSE(file->truncate(0));
  EXPECT_EQ(*file->size(), 1U);
  EXPECT_EQ(kills, 1);
}

TEST(ClusterLedger, a_record_may_be_missing_only_if_it_was_deleted_or_compacted) {
  const StoredRecord first{"key", "first"}, second{"key", "second"};
  const auto is_clean = [&](std::string_view topic, int64_t deleted, int64_t start,
                            const std::map<int64_t, StoredRecord>& records) {
    Environment environment{1, Plan{}, nullptr};
    RecordLedger ledger(environment, topic, 0);
    ledger.committed(0, first);
    ledger.committed(1, second);
    ledger.deletion_requested(deleted);
    ledger.compare(1, start, records);
    return environment.report.clean();
  };
  EXPECT_TRUE(is_clean(events_topic, 0, 0, {{0, first}, {1, second}}));
  EXPECT_FALSE(is_clean(events_topic, 0, 0, {{1, second}}));
  EXPECT_FALSE(is_clean(events_topic, 0, 1, {{1, second}}));
  EXPECT_TRUE(is_clean(events_topic, 1, 1, {{1, second}}));
  EXPECT_FALSE(is_clean(events_topic, 0, 0, {{0, second}, {1, first}}));
  EXPECT_FALSE(is_clean(events_topic, 0, 0, {{0, first}, {1, second}, {2, second}}));
  EXPECT_TRUE(is_clean(table_topic, 0, 0, {{1, second}}));
  EXPECT_FALSE(is_clean(table_topic, 0, 0, {{0, first}}));
}

TEST(ClusterLedger, a_consumer_may_pass_only_offsets_that_are_never_acknowledged) {
  const StoredRecord record{"key", "value"};
  const auto is_clean = [](const std::function<void(RecordLedger&)>& before,
                           const std::function<void(RecordLedger&)>& after) {
    Environment environment{1, Plan{}, nullptr};
    RecordLedger ledger(environment, events_topic, 0);
    before(ledger);
    ledger.passed_gap(2, 4);
    after(ledger);
    ledger.deletion_requested(5);
    ledger.compare(1, 5, {});
    return environment.report.clean();
  };
  const auto nothing = [](RecordLedger& /*ledger*/) {};
  for (const int64_t offset : {1, 2, 3, 4}) {
    const auto commit = [&](RecordLedger& ledger) { ledger.committed(offset, record); };
    const auto deliver = [&](RecordLedger& ledger) { ledger.delivered(offset, offset + 1, record); };
    const bool is_outside = offset == 1 || offset == 4;
    EXPECT_EQ(is_clean(commit, nothing), is_outside) << offset;
    EXPECT_EQ(is_clean(nothing, commit), is_outside) << offset;
    EXPECT_EQ(is_clean(deliver, nothing), is_outside) << offset;
  }
}

TEST(RemoteRecords, an_uploaded_gap_counts_only_for_unacknowledged_offsets_of_an_only_replica) {
  const auto has_copy = [](int replication_factor, int64_t acknowledged, int64_t offset) {
    Environment environment{1, Plan{.replication_factor = replication_factor}, nullptr};
    RecordLedger ledger(environment, events_topic, 0);
    ledger.committed(acknowledged, {"key", "value"});
    auto& objects = environment.bucket.contents.objects;
    objects["t/0002-id.log"] = record::BatchBuilder({.base_offset = 3, .leader_epoch = 1}).finish(3);
    objects["t/0002-id.indexes"] = objects["t/0002-id.rsm-manifest"] = {};
    log::LeaderEpochCache epochs;
    epochs.assign(0, 0);
    RemoteRecords remote(environment, "t/", &ledger);
    remote.update();
    const auto* uploaded = remote.find(offset, epochs);
    return environment.report.clean() && uploaded != nullptr && uploaded->copies == 1;
  };
  for (const int64_t offset : {1, 2, 3, 4}) EXPECT_EQ(has_copy(1, 0, offset), offset == 2 || offset == 3) << offset;
  EXPECT_FALSE(has_copy(2, 0, 2));
  EXPECT_FALSE(has_copy(1, 2, 2));
}

TEST(RemoteRecords, a_gap_does_not_replace_an_uploaded_record) {
  Environment environment{1, Plan{.replication_factor = 1}, nullptr};
  RemoteRecords remote(environment, "t/", nullptr);
  for (const std::string name : {"t/0-record", "t/0-gap"}) {
    record::BatchBuilder builder({.leader_epoch = 0});
    if (name.ends_with("record")) builder.append(0, std::nullopt, as_bytes("v"));
    environment.bucket.contents.objects = {
        {name + ".log", builder.finish(0)}, {name + ".indexes", {}}, {name + ".rsm-manifest", {}}};
    remote.update();
  }
  EXPECT_EQ(remote.find(0, {})->copies, 0);
}

TEST(SegmentWrites, a_follower_may_copy_a_batch_but_not_write_a_new_one) {
  const auto batch_at = [](int64_t offset) {
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = 3});
    builder.append(0, std::nullopt, as_bytes("v"));
    return builder.finish();
  };
  SegmentWrites writes;
  Report report;
  writes.on_write(1, "/data1/t-0/0.log", batch_at(0), {}, report);
  writes.on_write(2, "/data2/t-0.id-future/0.log", batch_at(0), {}, report);
  EXPECT_TRUE(report.clean());
  writes.on_write(2, "/data2/t-0/0.log", batch_at(1), {}, report);
  EXPECT_FALSE(report.clean());
}

}  // namespace cluster_test
}  // namespace castellan::sim::cluster
