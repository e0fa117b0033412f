// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Followers of tiered partitions: their local retention, their start from the remote tier, and diverged histories.

#include "broker/testing/test_tiered_cluster.h"

namespace castellan::broker {
namespace tiered_replication_test {

using namespace std::chrono_literals;

using TieredReplication = TieredTest;

TEST_F(TieredReplication, a_follower_deletes_what_the_leader_has_uploaded_and_serves_it) {
  begin({1, 2});
  write_segments({"a", "b"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(2); }));
  EXPECT_EQ(consume(2), (Values{"a", "b", "-"}));
  cluster_->elect("t", 2, {1, 2});
  write_segments({"c"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(keys(".log").size(), 3U);
}

TEST_F(TieredReplication, a_new_leader_with_other_segments_uploads_only_the_pending_offsets) {
  begin({1, 2});
  append("a");
  roll(1);
  append("b");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  cluster_->elect("t", 2, {1, 2});
  write_segments({"c"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1) && is_offloaded(2); }));
  EXPECT_TRUE(keys(".log").at(1).contains("/00000000000000000001-"));
  EXPECT_EQ(consume(1), (Values{"a", "b", "c", "-"}));
}

TEST_F(TieredReplication, a_follower_that_is_behind_restarts_with_the_epochs_and_producers_of_the_remote_tier) {
  begin({1, 2});
  append("a");
  leave_out(2);
  append("b", {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0});
  write_segments({"c"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  fail_store(StoreFault::error);
  cluster_->reconnect(2);
  cluster_->run_for(3s);
  EXPECT_EQ(log(2).log_end_offset(), 1);
  heal_store();
  rejoin(2);
  EXPECT_EQ(log(2).local().start_offset(), 3);
  EXPECT_EQ(log(2).leader_epochs().entries(), log(1).leader_epochs().entries());
  EXPECT_NE(log(2).producers().find(7), nullptr);
  cluster_->elect("t", 2, {2});
  EXPECT_EQ(consume(2), (Values{"a", "b", "c", "-"}));
}

TEST_F(TieredReplication, a_follower_joins_although_the_leader_deletes_a_segment_in_each_of_its_backoffs) {
  begin({1, 2});
  leave_out(2);
  write_segments({"a"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  fail_store(StoreFault::error);
  cluster_->reconnect(2);
  cluster_->run_for(10s);  // Its backoff is a second now.
  heal_store();
  for (int round = 0; round < 20 && cluster_->isr("t").size() < 2; ++round) {
    write_segments({"b"});
    cluster_->run_for(500ms);
  }
  EXPECT_EQ(cluster_->isr("t").size(), 2U);
}

TEST_F(TieredReplication, a_follower_that_cannot_write_the_remote_prefix_backs_off) {
  begin({1, 2});
  leave_out(2);
  append("a", {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0});
  write_segments({"b"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  int attempts = 0;
  cluster_->disk(2).fail_when([&](auto operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::write && path.ends_with(".snapshot.deleted");
    return fails && ++attempts < 100 ? std::optional(ENOSPC) : std::nullopt;
  });
  cluster_->reconnect(2);
  ASSERT_TRUE(eventually([&] { return attempts > 0; }));
  cluster_->run_for(3s);
  cluster_->disk(2).fail_when(nullptr);
  EXPECT_LT(attempts, 10);
  rejoin(2);
}

TEST_F(TieredReplication, a_follower_stores_the_log_start_before_it_continues_behind_the_remote_tier) {
  begin({1, 2});
  leave_out(2);
  write_segments({"a", "b"});
  fail_store(StoreFault::error, StoreOperation::remove);
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }) && log(1).advance_log_start(1));
  cluster_->disk(2).fail_when([](auto operation, const std::string& path) {
    const bool fails = operation == io::MemoryFileSystem::Operation::write && path.contains("log-start-offset");
    return fails ? std::optional(EMFILE) : std::nullopt;
  });
  cluster_->reconnect(2);
  cluster_->run_for(5s);
  EXPECT_EQ(log(2).log_end_offset(), 1);
  cluster_->restart(2, [] {});
  cluster_->run_for(10s);
  EXPECT_EQ(log(2).log_end_offset(), 1);
  cluster_->disk(2).fail_when(nullptr);
  rejoin(2);
  EXPECT_EQ(cluster_->partition(2, "t").stored_log_start(), 1);
}

TEST_F(TieredReplication, an_empty_follower_can_skip_all_that_is_uploaded) {
  for (const bool skips : {false, true}) {
    begin({1, 2}, {{"local.retention.bytes", "200"}},
          {{"follower.fetch.last.tiered.offset.enable", skips ? "true" : "false"}});
    leave_out(2);
    write_segments({"a", "b", "c"});
    ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1 && list_offset(1, -6) == 3; }));
    rejoin(2);
    EXPECT_EQ(log(2).local().start_offset(), skips ? 3 : 1);
  }
}

TEST_F(TieredReplication, a_follower_skips_no_segment_whose_object_is_lost) {
  begin({1, 2}, {{"local.retention.bytes", "270"}}, {{"follower.fetch.last.tiered.offset.enable", "true"}});
  leave_out(2);
  write_segments({"a", "b", "c", "d"});
  ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1 && list_offset(1, -6) == 4; }));
  cluster_->bucket.objects.erase(keys(".log").at(2));
  fail_store(StoreFault::error, StoreOperation::head);
  cluster_->reconnect(2);
  cluster_->run_for(3s);
  EXPECT_EQ(log(2).log_end_offset(), 0);
  heal_store();
  rejoin(2);
  EXPECT_EQ(log(2).local().start_offset(), 2);
  EXPECT_EQ(consume(2), (Values{"a", "b", "c", "d", "-"}));
}

TEST_F(TieredReplication, a_follower_remembers_a_bad_segment_while_older_ones_have_its_offsets) {
  begin({1, 2}, {{"local.retention.bytes", "-1"}});
  write_segments({"a"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 0; }));
  cluster_->cut_off(2);
  cluster_->withhold_metadata(2);
  const auto first_copy = lose_segments();
  cluster_->set_config("t", "local.retention.bytes", "1");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  cluster_->bucket.objects = first_copy;
  cluster_->reconnect(2);
  cluster_->run_for(5s);
  // A pass lies between any two operations of the store.
  cluster_->store_faults = [held = std::set<std::string>{}](StoreOperation, const std::string& key) mutable {
    return held.erase(key) == 0 && held.insert(key).second ? StoreFault::hold : StoreFault::none;
  };
  cluster_->release_metadata(2);
  for (int pass = 0; pass < 20 && !is_offloaded(2); ++pass) {
    cluster_->run_for(1s);
    cluster_->release_stores();
  }
  EXPECT_TRUE(is_offloaded(2));
}

TEST_F(TieredReplication, a_follower_starts_behind_a_later_segment_if_the_one_at_the_local_start_is_unusable) {
  begin({1, 2}, {{"local.retention.bytes", "200"}});
  leave_out(2);
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1 && list_offset(1, -6) == 3; }));
  cluster_->bucket.objects.erase(keys(".indexes").front());
  rejoin(2);
  EXPECT_EQ(log(2).local().start_offset(), 3);
}

TEST_F(TieredReplication, the_leader_uploads_its_active_segment_for_a_follower_that_finds_no_usable_one) {
  begin({1, 2});
  leave_out(2);
  write_segments({"a"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  cluster_->bucket.objects.erase(keys(".indexes").front());
  rejoin(2);
  EXPECT_EQ(log(2).local().start_offset(), 2);
}

TEST_F(TieredReplication, the_leader_uploads_lost_copies_again_for_a_follower_that_cannot_skip_them) {
  begin({1, 2}, {{"local.retention.bytes", "270"}});
  leave_out(2);
  write_segments({"a", "b", "c", "d"});
  ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1 && list_offset(1, -6) == 4; }));
  cluster_->set_config("t", "local.retention.bytes", "-1");
  lose_segments();
  fail_store(StoreFault::error, StoreOperation::get);
  cluster_->reconnect(2);
  cluster_->run_for(15s);
  EXPECT_EQ(log(2).log_end_offset(), 0);
  heal_store();
  rejoin(2);
  for (const auto& [offset, value] : {std::pair{1, "b"}, {2, "c"}, {3, "d"}})
    EXPECT_EQ(values_of(fetch_at(2, offset)), Values{value});
}

TEST_F(TieredReplication, a_follower_that_never_joins_causes_only_one_early_upload) {
  begin({1, 2});
  leave_out(2);
  write_segments({"a"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  fail_store(StoreFault::error, StoreOperation::get, ".indexes");
  cluster_->reconnect(2);
  for (int round = 0; round < 3; ++round) {
    cluster_->run_for(15s);
    append("b");
  }
  EXPECT_EQ(keys(".log").size(), 2U);
}

TEST_F(TieredReplication, the_leader_verifies_its_copies_ever_more_rarely_for_a_follower_that_never_joins) {
  begin({1, 2}, {{"local.retention.bytes", "270"}});
  leave_out(2);
  write_segments({"a", "b", "c", "d"});
  ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1 && list_offset(1, -6) == 4; }));
  cluster_->set_config("t", "local.retention.bytes", "-1");
  int verifications = 0;
  cluster_->store_faults = [&](StoreOperation operation, const std::string& key) {
    verifications +=
        operation == StoreOperation::head && key.contains("/00000000000000000001-") && key.ends_with(".log");
    return operation == StoreOperation::get && key.ends_with(".indexes") ? StoreFault::error : StoreFault::none;
  };
  cluster_->reconnect(2);
  cluster_->run_for(30s);
  const int early = std::exchange(verifications, 0);
  cluster_->run_for(170s);
  EXPECT_GE(early, 2);
  EXPECT_EQ(verifications, 3);
  heal_store();
}

// That is the state of a replica that has copied the log after a compaction had removed the batches of that epoch.
TEST_F(TieredReplication, a_follower_that_lacks_an_epoch_takes_it_from_the_remote_tier) {
  begin({1, 2}, {{"remote.log.copy.disable", "true"}});
  for (const char* value : {"a", "b", "c"}) {
    cluster_->elect("t", 1, {1, 2});
    append(value);
    for (const int32_t broker : {1, 2}) roll(broker);
  }
  append("-");
  const auto entries = log(1).leader_epochs().entries();
  ASSERT_EQ(entries.size(), 3U);
  log::LeaderEpochCache fewer;
  for (const log::EpochEntry& entry : {entries[0], entries[2]}) fewer.assign(entry.epoch, entry.start_offset);
  log(2).epoch_file().replace(fewer);
  cluster_->set_config("t", "remote.log.copy.disable", "false");
  ASSERT_TRUE(eventually([&] { return is_offloaded(2); }));
  EXPECT_EQ(log(2).leader_epochs().entries(), entries);
  EXPECT_EQ(consume(2), (Values{"a", "b", "c", "-"}));
}

TEST_F(TieredReplication, after_an_unclean_election_no_replica_serves_the_abandoned_uploads) {
  begin({1, 2});
  write_segments({"a"});
  leave_out(2);
  write_segments({"lost", "lost"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  cluster_->reconnect(2);
  leave_out(1);
  roll(2);
  write_segments({"b", "c", "d"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(2); }));
  const Values history{"a", "-", "b", "c", "d", "-"};
  EXPECT_EQ(consume(2), history);
  rejoin(1);
  cluster_->elect("t", 1, {1, 2});
  EXPECT_TRUE(eventually([&] { return consume(1) == history; }));
}

TEST_F(TieredReplication, the_upload_of_a_former_leader_is_deleted_once_its_offsets_are_covered) {
  begin({1, 2});
  fail_store(StoreFault::hold, StoreOperation::put, ".rsm-manifest");
  write_segments({"a"});
  ASSERT_TRUE(eventually([&] { return keys().size() == 2; }));
  cluster_->store_faults = nullptr;
  cluster_->elect("t", 2, {2});
  cluster_->restart(1, [] {});
  ASSERT_TRUE(eventually([&] { return is_offloaded(2) && keys().size() == 3; }));
  EXPECT_EQ(consume(2), (Values{"a", "-"}));
}

}  // namespace tiered_replication_test
}  // namespace castellan::broker
