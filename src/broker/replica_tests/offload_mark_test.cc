// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The offload mark keeps an unconfirmed log start across restarts, power failures and errors of the disk.

#include "replica/manager/offload_mark.h"

#include "broker/testing/test_late_follower.h"

namespace castellan::broker {
namespace offload_mark_test {

using namespace std::chrono_literals;

using Operation = io::MemoryFileSystem::Operation;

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
    cluster_->disk(2).fail_when([fault](Operation operation, const std::string& path) {
      return path.ends_with(store::offload_mark_name) ? fault(operation) : std::nullopt;
    });
    cluster_->release_metadata(2);
    cluster_->reconnect(2);
    cluster_->run_for(70s);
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
  const std::string mark = "/data/t-0/castellan.offloaded";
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
