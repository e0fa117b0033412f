// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The offload mark keeps an unconfirmed log start across restarts, power failures and errors of the disk.

#include "replica/manager/offload_mark.h"

#include "broker/testing/test_late_follower.h"
#include "replica/manager/lifecycle/log_reopener.h"

namespace castellan::broker {
namespace offload_mark_test {

using namespace std::chrono_literals;

using Operation = io::MemoryFileSystem::Operation;

constexpr const char* mark = "/data/t-0/castellan.offloaded";

class OffloadMark : public LateFollowerTest {
 protected:
  // Broker 2 finds only the deletions in the catalog, and has no leader to ask. `fault` applies to its mark.
  void infer_start_with(const std::function<std::optional<int>(Operation)>& fault) {
    begin_with_late_follower();
    leave_out(2);
    cluster_->withhold_metadata(2);
    disable_tiering();
    cluster_->elect("t", -1, {1});
    enable_tiering_without_uploads();
    fail_mark(fault);
    cluster_->release_metadata(2);
    cluster_->reconnect(2);
    cluster_->run_for(70s);
  }
  void fail_mark(const std::function<std::optional<int>(Operation)>& fault) {
    cluster_->disk(2).fail_when([fault](Operation operation, const std::string& path) {
      return path.ends_with(store::offload_mark_name) ? fault(operation) : std::nullopt;
    });
  }
  // Local retention is about to delete the first segment of broker 2, which cannot create its mark.
  void offload_with(int error) {
    begin({1, 2}, {{"local.retention.bytes", "-1"}});
    write_segments({"a"});
    fail_mark(
        [error](Operation operation) { return operation == Operation::open ? std::optional(error) : std::nullopt; });
    cluster_->set_config("t", "local.retention.bytes", "0");
  }
  // Broker 2 is outside the ISR, and keeps failing to create its mark.
  void begin_with_unwritten_mark() {
    begin_with_late_follower();
    leave_out(2);
    TestBroker::must(cluster_->disk(2).remove(mark));
    fail_mark([](Operation) { return std::optional(EMFILE); });
    cluster_->restart(2, [] {});
    cluster_->run_for(10s);
  }
  void heal_disk() {
    cluster_->disk(2).fail_when(nullptr);
    cluster_->run_for(2s);
  }
};

TEST_F(OffloadMark, a_restart_after_tiering_is_enabled_again_forgets_nothing) {
  enum class Source : uint8_t { running_broker, start_of_broker, catalog };
  for (const Source source : {Source::running_broker, Source::start_of_broker, Source::catalog}) {
    SCOPED_TRACE(static_cast<int>(source));
    begin_with_late_follower();
    leave_out(2);
    if (source != Source::running_broker) cluster_->withhold_metadata(2);
    disable_tiering();
    cluster_->elect("t", -1, {1});  // The follower has no leader to ask.
    if (source == Source::start_of_broker) cluster_->restart(2, [] {});
    if (source != Source::catalog) {
      cluster_->release_metadata(2);
      cluster_->reconnect(2);
    }
    cluster_->run_for(70s);
    enable_tiering_without_uploads();
    cluster_->release_metadata(2);
    cluster_->reconnect(2);
    cluster_->run_for(70s);
    ASSERT_EQ(log(2).log_start_offset(), 3);
    cluster_->restart(2, [] {});
    cluster_->elect("t", 1, {1});
    ASSERT_TRUE(has_copied_from(1));
    expect_after_election({"b", "c", "-"});
  }
}

TEST_F(OffloadMark, an_inferred_start_does_not_rise_until_it_is_stored) {
  using enum Operation;
  for (const auto& fault : {std::pair(open, EMFILE), std::pair(write, ENOSPC), std::pair(sync, ENOSPC)}) {
    SCOPED_TRACE(static_cast<int>(fault.first));
    infer_start_with(
        [fault](Operation one) { return one == fault.first ? std::optional(fault.second) : std::nullopt; });
    EXPECT_EQ(log(2).log_start_offset(), 0);
    cluster_->disk(2).fail_when(nullptr);
    ASSERT_TRUE(eventually([&] { return log(2).log_start_offset() == 3; }));
    cluster_->restart(2, [] {});
    cluster_->elect("t", 1, {1});
    ASSERT_TRUE(has_copied_from(1));
  }
}

TEST_F(OffloadMark, a_failed_creation_is_repeated_and_does_not_stop_local_retention) {
  for (const int error : {EMFILE, ENOSPC}) {
    SCOPED_TRACE(error);
    offload_with(error);
    ASSERT_TRUE(eventually([&] { return log(2).local().has_remote_prefix(); }));
    cluster_->run_for(10s);
    ASSERT_FALSE(cluster_->disk(2).exists(mark));
    heal_disk();
    EXPECT_TRUE(cluster_->disk(2).exists(mark));
  }
}

TEST_F(OffloadMark, a_follower_whose_first_write_has_failed_copies_its_prefix_after_a_restart) {
  for (const bool heals_before_disabling : {true, false}) {
    SCOPED_TRACE(heals_before_disabling);
    begin_with_unwritten_mark();
    if (heals_before_disabling) heal_disk();
    disable_tiering();
    heal_disk();
    cluster_->restart(2, [] {});
    cluster_->reconnect(2);
    ASSERT_TRUE(has_copied_from(1));
    expect_after_election({"b", "c", "-"});
  }
}

TEST_F(OffloadMark, a_reopened_log_gets_the_mark_that_could_not_be_written) {
  for (const bool is_tiered_again : {false, true}) {
    SCOPED_TRACE(is_tiered_again);
    begin_with_unwritten_mark();
    cluster_->elect("t", -1, {1});
    cluster_->reconnect(2);
    disable_tiering();
    if (is_tiered_again) enable_tiering_without_uploads();
    cluster_->run_for(10s);
    cluster_->at(2).partitions().reopener().rescan(cluster_->partition(2, "t"));
    ASSERT_TRUE(eventually([&] { return !cluster_->partition(2, "t").offline(); }));
    heal_disk();
    cluster_->restart(2, [] {});
    cluster_->elect("t", 1, {1});
    ASSERT_TRUE(has_copied_from(1));
  }
}

TEST_F(OffloadMark, a_log_stays_offline_until_its_mark_can_be_read) {
  for (const int error : {EMFILE, EIO}) {
    SCOPED_TRACE(error);
    infer_start_with([](Operation) { return std::nullopt; });
    fail_mark([error](Operation) { return std::optional(error); });
    cluster_->restart(2, [] {});
    cluster_->run_for(5s);
    EXPECT_TRUE(cluster_->partition(2, "t").offline());
    heal_disk();
    cluster_->elect("t", 1, {1});
    ASSERT_TRUE(has_copied_from(1));
  }
}

TEST_F(OffloadMark, a_reopened_log_keeps_its_start_without_reading_the_mark) {
  infer_start_with([](Operation) { return std::nullopt; });
  fail_mark([](Operation) { return std::optional(EMFILE); });
  cluster_->at(2).partitions().reopener().rescan(cluster_->partition(2, "t"));
  ASSERT_TRUE(eventually([&] { return !cluster_->partition(2, "t").offline(); }));
  heal_disk();
  cluster_->elect("t", 1, {1});
  EXPECT_TRUE(has_copied_from(1));
}

TEST_F(OffloadMark, a_shutdown_repeats_a_failed_write) {
  for (const auto& [is_healed, is_tiered] : {std::pair(true, true), std::pair(true, false), std::pair(false, true)}) {
    SCOPED_TRACE(fmt::format("healed: {}, tiered: {}", is_healed, is_tiered));
    begin_with_unwritten_mark();
    if (!is_tiered) disable_tiering();
    if (is_healed) cluster_->disk(2).fail_when(nullptr);
    cluster_->at(2).partitions().close(-1);
    ASSERT_EQ(cluster_->disk(2).exists(mark), is_healed);
    if (!is_healed) continue;
    EXPECT_EQ(as_text(cluster_->disk(2).read_file(mark).value()), is_tiered ? "" : "00000000000000000003");
  }
}

TEST_F(OffloadMark, only_the_latest_failed_write_is_repeated) {
  begin_with_unwritten_mark();
  int attempts = 0;
  fail_mark([&attempts](Operation operation) {
    attempts += operation == Operation::open ? 1 : 0;
    return std::optional(EMFILE);
  });
  for (int i = 0; i < 5; ++i)
    store::write_offload_mark(cluster_->at(2).context(), cluster_->at(2).partitions(), cluster_->partition(2, "t"));
  attempts = 0;
  cluster_->run_for(3500ms);
  EXPECT_EQ(attempts, 3);
  heal_disk();
}

TEST_F(OffloadMark, a_failed_write_of_the_start_is_repeated) {
  begin_with_late_follower();
  leave_out(2);
  cluster_->elect("t", -1, {1});
  cluster_->reconnect(2);
  fail_mark([](Operation operation) { return operation == Operation::write ? std::optional(ENOSPC) : std::nullopt; });
  disable_tiering();
  ASSERT_EQ(as_text(cluster_->disk(2).read_file(mark).value()), "");
  heal_disk();
  EXPECT_EQ(as_text(cluster_->disk(2).read_file(mark).value()), "00000000000000000003");
}

TEST_F(OffloadMark, an_io_error_takes_the_log_directory_offline) {
  const auto is_offline = [this] { return cluster_->partition(2, "t").offline(); };
  offload_with(EIO);
  cluster_->may_end = true;
  EXPECT_TRUE(eventually(is_offline));

  infer_start_with(
      [](Operation operation) { return operation == Operation::write ? std::optional(EIO) : std::nullopt; });
  cluster_->may_end = true;
  EXPECT_TRUE(is_offline());
}

TEST_F(OffloadMark, it_may_use_the_reserve_of_a_full_disk_only_while_it_is_written) {
  const auto has_reserve = [this] { return cluster_->reserve_users[2].contains("/data/t-0"); };
  infer_start_with([has_reserve](Operation) { return has_reserve() ? std::nullopt : std::optional(ENOSPC); });
  EXPECT_EQ(log(2).log_start_offset(), 3);

  infer_start_with([](Operation) { return std::optional(ENOSPC); });
  EXPECT_FALSE(has_reserve());
}

TEST_F(OffloadMark, a_failed_sync_of_its_folder_is_reported) {
  begin_with_late_follower();
  cluster_->disk(2).fail_when([](Operation operation, const std::string& /*path*/) {
    return operation == Operation::sync_directory ? std::optional(EMFILE) : std::nullopt;
  });
  std::optional<Result<void>> stored;
  store::note_inferred_start(cluster_->at(2).context(), cluster_->partition(2, "t"),
                             [&](const Result<void>& result) { stored = result; });
  ASSERT_TRUE(eventually([&] { return stored.has_value(); }));
  EXPECT_TRUE(stored && !*stored && io::is_too_many_open_files(stored->error()));
}

TEST_F(OffloadMark, a_new_mark_of_an_inferred_start_survives_a_power_failure) {
  begin_with_late_follower();
  TestBroker::must(cluster_->disk(2).remove(mark));
  for (const char* folder : {"/", "/data", "/data/t-0"}) TestBroker::must(cluster_->disk(2).sync_directory(folder));
  bool is_stored = false;
  store::note_inferred_start(cluster_->at(2).context(), cluster_->partition(2, "t"),
                             [&](const Result<void>& stored) { is_stored = stored.has_value(); });
  cluster_->restart(2, [&] {
    EXPECT_TRUE(is_stored);
    cluster_->disk(2).crash();
    EXPECT_EQ(as_text(cluster_->disk(2).read_file(mark).value_or(Bytes{})), "00000000000000000003");
  });
}

}  // namespace offload_mark_test
}  // namespace castellan::broker
