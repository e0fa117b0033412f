// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When remote segments are deleted and the log start moves, and when they must not.

#include "broker/testing/test_tiered_cluster.h"
#include "log/damage_testing.h"
#include "log/segment.h"

namespace castellan::broker {
namespace tiered_deletion_test {

using namespace std::chrono_literals;

class TieredDeletion : public TieredTest {
 protected:
  void offload(const std::vector<int32_t>& replicas = {1}) {
    begin(replicas);
    write_segments({"a", "b", "c"});
    for (const int32_t broker : replicas) ASSERT_TRUE(eventually([&] { return is_offloaded(broker); }));
  }
  void restart(const std::vector<std::string>& lost_files) {
    cluster_->restart(1, [&] {
      for (const std::string& file : lost_files) ASSERT_TRUE(cluster_->disk(1).remove(file));
    });
    ASSERT_TRUE(eventually([&] { return !cluster_->partition(1, "t").offline(); }));
  }
  static constexpr int segment_bytes = 69;
};

TEST_F(TieredDeletion, retention_by_size_counts_both_tiers) {
  offload();
  ASSERT_EQ(log(1).segments().bytes(), uint64_t{segment_bytes});
  cluster_->set_config("t", "retention.bytes", std::to_string(2 * segment_bytes));
  ASSERT_TRUE(eventually([&] { return keys().size() == 3; }));
  EXPECT_EQ(error_of(fetch_at(1, 1)), ErrorCode::OFFSET_OUT_OF_RANGE);
  EXPECT_EQ(consume(1), (Values{"c", "-"}));
}

TEST_F(TieredDeletion, retention_by_time_empties_both_tiers_unless_the_cleanup_policy_is_empty) {
  offload();
  cluster_->set_config("t", "cleanup.policy", "");
  cluster_->set_config("t", "retention.ms", "1");
  cluster_->run_for(5s);
  EXPECT_EQ(consume(1), (Values{"a", "b", "c", "-"}));
  cluster_->set_config("t", "cleanup.policy", "delete");
  EXPECT_TRUE(eventually([&] { return keys().empty() && log(1).log_start_offset() == 4; }));
}

// Retention sums up all remote segments. Each record of the catalog brings a visit, so that would be quadratic.
TEST_F(TieredDeletion, retention_runs_once_per_pass_and_not_at_each_upload) {
  begin({1}, {{"retention.bytes", "1"}},
        {{"remote.log.manager.task.interval.ms", "50000"}, {"log.retention.check.interval.ms", "50000"}});
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(log(1).log_start_offset(), 0);
  EXPECT_TRUE(eventually([&] { return log(1).log_start_offset() == 3 && keys().empty(); }));
}

TEST_F(TieredDeletion, a_new_leader_takes_the_log_start_from_the_deletions_of_the_old_one) {
  offload({1, 2});
  cluster_->withhold_metadata(2);
  cluster_->elect("t", 1, {1});  // Broker 2 is fenced by its epoch, and hears of no log start.
  cluster_->cut_off(2);
  ASSERT_TRUE(log(1).advance_log_start(2));
  ASSERT_TRUE(eventually([&] { return keys().size() == 3; }));
  ASSERT_EQ(log(2).log_start_offset(), 0);
  cluster_->cut_off(1);
  cluster_->elect("t", 2, {2});
  cluster_->reconnect(2);
  cluster_->release_metadata(2);
  ASSERT_TRUE(eventually([&] { return log(2).log_start_offset() == 2; }));
  EXPECT_EQ(consume(2), (Values{"c", "-"}));
}

TEST_F(TieredDeletion, lost_metadata_records_move_no_log_start_and_skip_no_record) {
  offload();
  fail_store(StoreFault::error, StoreOperation::list);
  forget_metadata_records(2);
  restart({});
  cluster_->run_for(5s);
  EXPECT_EQ(log(1).log_start_offset(), 0);
  EXPECT_EQ(error_of(fetch_at(1, 0)), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_EQ(values_of(fetch_at(1, 1)), Values{"b"});
  EXPECT_EQ(list_offset(1, first_timestamp), -static_cast<int>(ErrorCode::KAFKA_STORAGE_ERROR));
  EXPECT_EQ(list_offset(1, first_timestamp + 2), 2);
  EXPECT_EQ(keys().size(), 9U);
  heal_store();
  EXPECT_TRUE(eventually([&] { return values_of(fetch_at(1, 0)) == Values{"a"}; }));
}

TEST_F(TieredDeletion, the_leader_of_the_metadata_topic_finds_the_damage_at_which_a_reader_stops) {
  offload();
  log::flip_bits(cluster_->disk(3), "/data/__remote_log_metadata-0/00000000000000000000.log", 70, 1);
  restart({});
  cluster_->run_for(2s);  // The scrub begins later.
  EXPECT_EQ(cluster_->partition(3, "__remote_log_metadata").damage().size(), 1U);
}

TEST_F(TieredDeletion, a_fetch_waits_while_the_catalog_cannot_be_loaded) {
  offload();
  cluster_->cut_off(3);
  restart({});
  EXPECT_EQ(error_of(fetch_at(1, 0)), ErrorCode::NONE);
  EXPECT_EQ(list_offset(1, -2), 0);
  cluster_->reconnect(3);
  EXPECT_TRUE(eventually([&] { return consume(1) == Values{"a", "b", "c", "-"}; }));
}

TEST_F(TieredDeletion, lost_leader_epochs_are_restored_from_the_remote_tier) {
  offload();
  std::vector<std::string> lost{"/data/t-0/leader-epoch-checkpoint"};
  const auto entries = cluster_->disk(1).list("/data/t-0").value();
  for (const auto& entry : entries) {
    if (entry.name.contains("manifest")) lost.push_back("/data/t-0/" + entry.name);
  }
  restart(lost);
  EXPECT_TRUE(eventually([&] { return consume(1) == Values{"a", "b", "c", "-"}; }));
}

TEST_F(TieredDeletion, an_only_replica_that_loses_all_its_segments_still_serves_the_remote_tier) {
  offload();
  restart({"/data/t-0/00000000000000000003.log"});
  EXPECT_EQ(log(1).local().start_offset(), 3);
  EXPECT_TRUE(eventually([&] { return consume(1) == Values{"a", "b", "c", "-"}; })) << "the journal has the last one";
}

TEST_F(TieredDeletion, an_only_replica_never_passes_over_a_lost_segment_that_has_a_remote_copy) {
  for (const char* disables_copy : {"false", "true"}) {
    timestamp_ = first_timestamp;
    begin({1}, {{"local.retention.bytes", "-1"}});
    write_segments({"a", "b", "c"});
    ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 2; }));
    cluster_->set_config("t", "remote.log.copy.disable", disables_copy);
    fail_store(StoreFault::error);
    restart({"/data/t-0/00000000000000000001.log"});
    cluster_->run_for(2s);
    EXPECT_EQ(error_of(fetch_at(1, 1)), ErrorCode::KAFKA_STORAGE_ERROR);
    EXPECT_EQ(list_offset(1, first_timestamp + 1), -static_cast<int>(ErrorCode::KAFKA_STORAGE_ERROR));
    EXPECT_EQ(values_of(fetch_at(1, 2)), Values{"c"});
    fail_store(StoreFault::error, StoreOperation::head);  // Local retention cannot verify the copy.
    EXPECT_TRUE(eventually([&] { return consume(1) == Values{"a", "b", "c", "-"}; }));
    EXPECT_EQ(list_offset(1, first_timestamp + 1), 1);
    EXPECT_EQ(log(1).local().start_offset(), 0);
    heal_store();
    EXPECT_TRUE(eventually([&] { return cluster_->partition(1, "t").damage().empty(); }));
  }
}

TEST_F(TieredDeletion, an_only_replica_serves_an_uploaded_segment_that_it_has_lost_with_its_active_one) {
  begin({1}, {{"local.retention.bytes", "-1"}}, unsynced_broker);
  write_segments({"a", "b"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 1; }));
  restart({segment_path(1), segment_path(2)});
  EXPECT_TRUE(eventually([&] { return consume(1) == Values{"a", "b"}; }));
  EXPECT_TRUE(eventually([&] { return cluster_->partition(1, "t").damage().empty(); }));
}

TEST_F(TieredDeletion, a_consumer_passes_over_a_lost_segment_that_has_no_remote_copy) {
  begin({1}, {{"remote.log.copy.disable", "true"}});
  write_segments({"a", "b", "c"});
  restart({"/data/t-0/00000000000000000001.log"});
  EXPECT_TRUE(eventually([&] { return values_of(fetch_at(1, 1)) == Values{"c"}; }));
  EXPECT_EQ(values_of(fetch_at(1, 0)), Values{"a"});
  EXPECT_EQ(list_offset(1, first_timestamp + 1), 2);
}

TEST_F(TieredDeletion, the_metadata_topic_does_not_inherit_the_retention_of_its_broker) {
  begin({1}, {}, {{"log.retention.bytes", "1000"}});
  const log::LogConfig& config = cluster_->partition(3, "__remote_log_metadata").log()->config();
  EXPECT_EQ(config.retention_bytes, -1);
  EXPECT_EQ(config.flush_messages, 1);
}

TEST_F(TieredDeletion, a_default_of_the_broker_does_not_compact_a_tiered_topic) {
  begin({1}, {}, {{"log.cleanup.policy", "compact"}});
  EXPECT_FALSE(log(1).config().cleanup_compact);
}

TEST_F(TieredDeletion, a_log_that_was_trimmed_before_it_was_tiered_keeps_its_start_without_a_checkpoint) {
  begin({1}, {{"remote.storage.enable", "false"}, {"retention.bytes", "100"}});
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return log(1).log_start_offset() == 2; }));
  cluster_->set_config("t", "retention.bytes", "-1");
  cluster_->set_config("t", "remote.storage.enable", "true");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  restart({"/data/log-start-offset-checkpoint"});
  EXPECT_TRUE(eventually([&] { return log(1).log_start_offset() == 2; }));
  EXPECT_EQ(consume(1), (Values{"c", "-"}));
}

TEST_F(TieredDeletion, an_expired_local_segment_stays_until_the_new_log_start_is_stored) {
  begin({1}, {{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "-2"}});
  write_segments({"a", "b", "c"});
  cluster_->disk(1).fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains("log-start-offset-checkpoint") ? std::optional(EMFILE) : std::nullopt;
  });
  cluster_->set_config("t", "retention.bytes", "100");
  ASSERT_TRUE(eventually([&] { return log(1).log_start_offset() == 2; }));
  cluster_->run_for(5s);
  EXPECT_EQ(log(1).segments().first_offset(), 0);
  cluster_->disk(1).fail_when(nullptr);
  ASSERT_TRUE(eventually([&] { return log(1).segments().first_offset() == 2; }));
  restart({});
  EXPECT_EQ(consume(1), (Values{"c", "-"}));
}

TEST_F(TieredDeletion, local_segments_expire_although_more_expire_during_each_write_of_the_log_start) {
  begin({1}, {{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "-2"}});
  write_segments({"a", "b", "c", "d", "e", "f", "g", "h"});
  cluster_->run_for(2s);
  int64_t first_offset_at_last_write = -1;
  cluster_->disk(1).fail_when([&](auto operation, const std::string& path) {
    const bool is_write = operation == io::MemoryFileSystem::Operation::write && path.contains("log-start-offset");
    if (is_write && log(1).log_start_offset() < 8) {
      first_offset_at_last_write = log(1).segments().first_offset();
      EXPECT_TRUE(log(1).advance_log_start(log(1).log_start_offset() + 1));
    }
    return std::nullopt;
  });
  cluster_->set_config("t", "retention.bytes", "550");
  ASSERT_TRUE(eventually([&] { return log(1).segments().first_offset() == 8; }));
  EXPECT_GT(first_offset_at_last_write, 0);
  cluster_->disk(1).fail_when(nullptr);
}

TEST_F(TieredDeletion, disabling_empties_the_store_and_enabling_begins_at_the_local_start) {
  offload();
  cluster_->set_config("t", "remote.log.delete.on.disable", "true");
  cluster_->set_config("t", "remote.storage.enable", "false");
  EXPECT_EQ(log(1).log_start_offset(), 3);
  ASSERT_TRUE(eventually([&] { return keys().empty(); }));
  cluster_->set_config("t", "remote.storage.enable", "true");
  write_segments({"d"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(consume(1), (Values{"-", "d", "-"}));
}

TEST_F(TieredDeletion, a_topic_that_is_deleted_during_an_outage_leaves_the_store_afterwards) {
  offload();
  fail_store(StoreFault::error);
  cluster_->delete_topic("t");
  cluster_->run_for(5s);
  EXPECT_EQ(keys().size(), 9U);
  heal_store();
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

// The leader of the metadata partition may be Apache Kafka, which leaves that to the last leader.
TEST_F(TieredDeletion, the_last_leader_of_a_deleted_topic_empties_the_store_without_a_pass) {
  begin({1}, {}, {{"remote.log.manager.task.interval.ms", "3600000"}});
  write_segments({"a", "b"});
  ASSERT_TRUE(eventually([&] { return keys().size() == 6; }));
  cluster_->delete_topic("t");
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

TEST_F(TieredDeletion, the_leader_of_the_metadata_partition_takes_over_from_a_last_leader_that_has_restarted) {
  offload();
  fail_store(StoreFault::error);
  cluster_->delete_topic("t");
  cluster_->restart(1, [] {});
  heal_store();
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

TEST_F(TieredDeletion, any_broker_takes_over_if_the_leader_of_the_metadata_partition_has_restarted_too) {
  offload();
  fail_store(StoreFault::error);
  cluster_->delete_topic("t");
  for (const int32_t broker : {1, 3}) cluster_->restart(broker, [] {});
  cluster_->elect("__remote_log_metadata", 3, {3});
  heal_store();
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

TEST_F(TieredDeletion, a_recorded_topic_deletion_goes_on_after_all_brokers_have_restarted) {
  offload();
  fail_store(StoreFault::error);
  cluster_->delete_topic("t");
  ASSERT_TRUE(eventually([&] { return metadata_records() > 6; }));
  for (const int32_t broker : {1, 2, 3}) cluster_->restart(broker, [] {});
  cluster_->elect("__remote_log_metadata", 3, {3});
  heal_store();
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

TEST_F(TieredDeletion, a_late_upload_for_a_deleted_topic_is_deleted_too) {
  offload();
  cluster_->withhold_metadata(1);
  cluster_->delete_topic("t");
  ASSERT_TRUE(eventually([&] { return keys().empty(); }));
  cluster_->run_for(3s);
  roll(1);
  ASSERT_TRUE(eventually([&] { return keys().size() == 3; }));
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

TEST_F(TieredDeletion, a_first_upload_after_the_deletion_is_deleted_although_its_leader_has_restarted) {
  begin({1});
  append("a");
  cluster_->withhold_metadata(1);
  cluster_->delete_topic("t");
  cluster_->run_for(3s);
  roll(1);
  ASSERT_TRUE(eventually([&] { return !keys().empty(); }));
  cluster_->restart(1, [] {});
  cluster_->release_metadata(1);
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

TEST_F(TieredDeletion, a_topic_that_the_metadata_has_lost_keeps_its_objects) {
  offload();
  for (const int32_t broker : {1, 2, 3}) cluster_->withhold_metadata(broker);
  cluster_->delete_topic("t");
  for (const int32_t broker : {1, 2, 3}) {
    cluster_->restart(broker, [] {});
    cluster_->release_metadata(broker);
  }
  cluster_->elect("__remote_log_metadata", 3, {3});
  cluster_->run_for(120s);
  EXPECT_EQ(keys().size(), 9U);
}

}  // namespace tiered_deletion_test
}  // namespace castellan::broker
