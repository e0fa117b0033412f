// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Uploads, local retention and reads on one broker, also with a store that fails.

#include "broker/testing/test_tiered_cluster.h"

namespace castellan::broker {
namespace tiered_upload_test {

using namespace std::chrono_literals;

class TieredUpload : public TieredTest {
 protected:
  void end_transaction(int64_t producer_id, bool commits) {
    auto& partition = cluster_->partition(1, "t");
    ASSERT_TRUE(cluster_->at(1).partitions().append_marker(partition, producer_id, 0, {commits, 0}, 0));
    cluster_->at(1).partitions().after_append(partition);
  }
  void append_transactional(int64_t producer_id) {
    append("x", {.producer_id = producer_id, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  }
  std::vector<int64_t> aborted_at(int64_t offset) {
    std::vector<int64_t> producers;
    const auto response = fetch_at(1, offset, true);
    for (const auto& one : response.responses.at(0).partitions.at(0).aborted_transactions.value())
      producers.push_back(one.producer_id);
    return producers;
  }
};

TEST_F(TieredUpload, sealed_segments_leave_the_disk_and_are_served_from_the_store) {
  begin();
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(keys().size(), 9U);
  EXPECT_EQ(metadata_records(), 6);
  EXPECT_EQ(consume(1), (Values{"a", "b", "c", "-"}));
  const std::vector<std::pair<int64_t, int64_t>> offsets{
      {-2, 0}, {-4, 3}, {-5, 2}, {-6, 3}, {-3, 3}, {0, 0}, {first_timestamp + 1, 1}};
  for (const auto& [timestamp, offset] : offsets) EXPECT_EQ(list_offset(1, timestamp), offset) << timestamp;
}

TEST_F(TieredUpload, the_largest_timestamp_is_found_in_a_remote_segment) {
  begin();
  timestamp_ += 100;
  write_segments({"a", "b"});
  roll(1);
  timestamp_ = first_timestamp;
  append("old");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(list_offset(1, -3), 2);
}

TEST_F(TieredUpload, an_outage_deletes_nothing_and_leaves_no_objects_behind) {
  begin();
  for (const StoreFault fault : {StoreFault::error, StoreFault::error_after_effect, StoreFault::hold}) {
    const int64_t local_start = log(1).local().start_offset();
    fail_store(fault);
    write_segments({"a"});
    cluster_->run_for(5s);
    EXPECT_EQ(log(1).local().start_offset(), local_start);
    heal_store();
    ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  }
  EXPECT_TRUE(eventually([&] { return keys().size() == 9; }));
  EXPECT_EQ(consume(1), (Values{"a", "-", "a", "-", "a", "-"}));
}

TEST_F(TieredUpload, a_long_outage_adds_few_segments_to_the_catalog_and_does_not_need_deletions_to_end) {
  begin();
  fail_store(StoreFault::error);
  write_segments({"a"});
  cluster_->run_for(120s);
  EXPECT_EQ(metadata_records(), 3);
  fail_store(StoreFault::error, StoreOperation::remove);
  EXPECT_TRUE(eventually([&] { return is_offloaded(1); }));
}

TEST_F(TieredUpload, uploads_go_on_after_an_outage_in_which_a_deletion_was_slow_to_fail) {
  begin();
  cluster_->store_faults = [](StoreOperation operation, const std::string& /*key*/) {
    return operation == StoreOperation::remove ? StoreFault::hold : StoreFault::error;
  };
  write_segments({"a"});
  cluster_->run_for(10s);
  fail_store(StoreFault::error);
  cluster_->release_stores();
  heal_store();
  EXPECT_TRUE(eventually([&] { return is_offloaded(1); }));
}

TEST_F(TieredUpload, a_store_error_is_retriable_for_a_consumer) {
  begin();
  write_segments({"a"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  fail_store(StoreFault::hold);
  EXPECT_EQ(error_of(fetch_at(1, 0)), ErrorCode::NONE);
  EXPECT_EQ(list_offset(1, 0), -std::to_underlying(ErrorCode::REQUEST_TIMED_OUT));
  fail_store(StoreFault::error);
  cluster_->release_stores();
  EXPECT_EQ(error_of(fetch_at(1, 0)), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(list_offset(1, 0), -std::to_underlying(ErrorCode::KAFKA_STORAGE_ERROR));
  EXPECT_EQ(values_of(fetch_at(1, 1)), Values{"-"});
  heal_store();
  EXPECT_TRUE(eventually([&] { return consume(1) == Values{"a", "-"}; }));
}

TEST_F(TieredUpload, a_segment_whose_object_is_lost_is_uploaded_again_before_it_leaves_the_disk) {
  begin({1}, {{"local.retention.bytes", "-1"}});
  write_segments({"a", "b"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 1; }));
  cluster_->bucket.objects.erase(keys(".log").front());
  cluster_->set_config("t", "local.retention.bytes", "1");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  cluster_->run_for(5s);
  EXPECT_EQ(keys(".rsm-manifest").size(), 3U);  // The broker may have looked in the wrong place, so it deletes nothing.
  EXPECT_EQ(consume(1), (Values{"a", "b", "-"}));
  EXPECT_EQ(log(1).log_start_offset(), 0);
}

// A broker with a wrong prefix leaves such segments in the catalog.
TEST_F(TieredUpload, every_lookup_falls_back_from_a_missing_copy_to_an_earlier_one) {
  begin({1}, {{"local.retention.bytes", "-1"}});
  append_transactional(7);
  roll(1);
  timestamp_ += 3'600'000;
  append("latest");
  end_transaction(7, false);
  roll(1);
  timestamp_ = first_timestamp;
  append("-");
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 2; }));
  const int64_t latest = list_offset(1, -3);
  ASSERT_LT(latest, 3);
  const auto first_copies = lose_segments();
  cluster_->set_config("t", "local.retention.bytes", "1");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  cluster_->bucket.objects = first_copies;
  EXPECT_EQ(list_offset(1, 0), 0);
  EXPECT_EQ(list_offset(1, -3), latest);
  EXPECT_EQ(aborted_at(0), std::vector<int64_t>{7});
}

TEST_F(TieredUpload, a_full_disk_keeps_the_segment_in_which_an_unsynced_epoch_begins) {
  begin({1}, {{"local.retention.bytes", "-1"}}, unsynced_broker);
  write_segments({"a"});
  cluster_->run_for(1s);
  cluster_->disk(1).fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains("leader-epoch-checkpoint") ? std::optional(ENOSPC) : std::nullopt;
  });
  cluster_->elect("t", 1, {1});
  write_segments({"b", "c"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 3; }));
  cluster_->disk(1).set_capacity(1 << 19);
  cluster_->set_config("t", "local.retention.bytes", "1");
  cluster_->run_for(5s);
  EXPECT_EQ(log(1).local().start_offset(), 1);
  // The unsynced epoch is now the first one, and the file still has the one before it.
  ASSERT_TRUE(log(1).advance_log_start(2));
  cluster_->run_for(5s);
  EXPECT_EQ(log(1).segments().first_offset(), 1);
  cluster_->disk(1).fail_when(nullptr);
  EXPECT_TRUE(eventually([&] { return is_offloaded(1); }));
}

TEST_F(TieredUpload, segments_that_were_never_uploaded_stay_until_the_log_start_behind_them_is_stored) {
  begin();
  fail_store(StoreFault::error);
  write_segments({"a", "b"});
  cluster_->disk(1).fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains("log-start-offset-checkpoint") ? std::optional(EMFILE) : std::nullopt;
  });
  ASSERT_TRUE(log(1).advance_log_start(1));
  cluster_->run_for(1s);
  heal_store();
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 1; }));
  cluster_->run_for(5s);
  EXPECT_EQ(log(1).segments().first_offset(), 0);
  cluster_->disk(1).fail_when(nullptr);
  EXPECT_TRUE(eventually([&] { return is_offloaded(1); }));
}

TEST_F(TieredUpload, an_open_transaction_holds_uploads_back_and_its_abort_is_found_in_either_tier) {
  begin();
  append_transactional(7);
  append_transactional(8);
  write_segments({"a", "b"});
  end_transaction(7, false);
  roll(1);
  cluster_->run_for(3s);
  EXPECT_TRUE(keys().empty());
  end_transaction(8, false);
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(aborted_at(0), (std::vector<int64_t>{7, 8}));
  EXPECT_EQ(aborted_at(3), (std::vector<int64_t>{7, 8}));
}

TEST_F(TieredUpload, the_copy_lag_holds_the_newest_segments_back_unless_the_upload_lag_is_bounded) {
  const config::ConfigMap lagging{
      {"local.retention.bytes", "-1"}, {"remote.copy.lag.ms", "-1"}, {"remote.copy.lag.bytes", "100"}};
  begin({1}, lagging);
  write_segments({"a", "b"});
  cluster_->run_for(10s);
  EXPECT_EQ(list_offset(1, -5), 0);

  begin({1}, lagging, {{"castellan.remote.upload.lag.max.ms", "4000"}});
  append("a");
  cluster_->run_for(2s);
  EXPECT_EQ(list_offset(1, -5), -1);
  cluster_->run_for(3s);
  EXPECT_EQ(list_offset(1, -5), 0);
}

TEST_F(TieredUpload, an_idle_active_segment_is_rolled_and_offloaded_by_local_retention) {
  begin({1}, {{"local.retention.bytes", "-1"}, {"local.retention.ms", "5000"}});
  append("a");
  ASSERT_TRUE(eventually([&] { return log(1).local().start_offset() == 1; }));
  EXPECT_EQ(consume(1), Values{"a"});
}

TEST_F(TieredUpload, the_quotas_hold_back_without_an_error) {
  begin(
      {1}, {},
      {{"remote.log.manager.copy.max.bytes.per.second", "1"}, {"remote.log.manager.fetch.max.bytes.per.second", "1"}});
  write_segments({"a", "b"});
  cluster_->run_for(3s);
  EXPECT_EQ(keys(".log").size(), 1U);
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(consume(1), Values{"a"});
  EXPECT_EQ(error_of(fetch_at(1, 1)), ErrorCode::NONE);
}

TEST_F(TieredUpload, an_attempt_with_a_manifest_leaves_no_parts_of_an_interrupted_retry) {
  begin();
  fail_store(StoreFault::error, StoreOperation::head);
  write_segments({"a"});
  cluster_->run_for(20s);
  ASSERT_EQ(keys(".rsm-manifest").size(), 1U);
  const std::string attempt = keys(".log").at(0);
  cluster_->restart(1, [&] {
    cluster_->bucket.uploads[99].key = attempt;
    cluster_->store_faults = nullptr;
  });
  ASSERT_TRUE(eventually([&] { return keys(attempt).empty() && is_offloaded(1); }));
  EXPECT_TRUE(eventually([&] { return cluster_->bucket.uploads.empty(); }));
}

TEST_F(TieredUpload, the_deletion_of_a_finished_segment_lists_no_uploads) {
  begin();
  write_segments({"a"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  int listings = 0;
  cluster_->store_faults = [&](StoreOperation operation, const std::string& /*key*/) {
    listings += operation == StoreOperation::abort_uploads ? 1 : 0;
    return StoreFault::none;
  };
  cluster_->set_config("t", "retention.bytes", "1");
  cluster_->run_for(20s);
  heal_store();
  EXPECT_TRUE(keys().empty());
  EXPECT_EQ(listings, 0);
}

}  // namespace tiered_upload_test
}  // namespace castellan::broker
