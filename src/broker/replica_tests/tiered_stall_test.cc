// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Offloading that cannot go on says why, costs a bounded amount, and resumes by itself.

#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

#include <sstream>

#include "broker/testing/test_tiered_cluster.h"
#include "log/damage_testing.h"
#include "remote/catalog/events.h"
#include "replica/manager/remote_tier.h"

namespace castellan::broker {
namespace tiered_stall_test {

using namespace std::chrono_literals;

class TieredStall : public TieredTest {
 protected:
  bool reports(int32_t broker, std::string_view reason, int64_t segments) {
    cluster_->run_for(3s);
    return eventually([&] { return overdue_bytes(broker, reason) == segments * segment_bytes; });
  }
  // An empty reason stands for none.
  bool is_blocked(int32_t broker, std::string_view reason) {
    return eventually([&] {
      const std::string text = cluster_->at(broker).options().metrics->text();
      const std::string series = fmt::format("castellan_remote_blocked_replicas{{reason=\"{}\"}} 1", reason);
      return tier_of(broker).upload_obstacle(cluster_->partition(broker, "t")) == reason &&
             (reason.empty() || text.contains(series));
    });
  }
  store::RemoteTier& tier_of(int32_t broker) { return *cluster_->at(broker).partitions().remote_tier(); }
  static constexpr int64_t segment_bytes = 69;
};

TEST_F(TieredStall, a_long_refusal_of_writes_adds_four_records_to_the_catalog) {
  for (const char* refused : {"", ".rsm-manifest"}) {
    begin({1, 2});
    fail_store(StoreFault::error, StoreOperation::put, refused);
    write_segments({"a", "b", "c"});
    cluster_->run_for(60s);
    EXPECT_EQ(metadata_records(), 4);
    EXPECT_TRUE(reports(1, "store", 3) && reports(2, "leader", 2));
    heal_store();
    EXPECT_TRUE(reports(1, "store", 0) && reports(2, "leader", 0));
    EXPECT_EQ(keys().size(), 9U);
    EXPECT_EQ(consume(1), (Values{"a", "b", "c", "-"}));
  }
}

TEST_F(TieredStall, blocked_uploads_are_reported_without_a_local_retention) {
  begin({1, 2}, {{"local.retention.bytes", "-1"}});
  for (const auto& [fault, reason] : {std::pair(StoreFault::error, "store"), {StoreFault::deny, "denied"}}) {
    fail_store(fault);
    cluster_->restart(2, [] {});
    EXPECT_TRUE(is_blocked(2, reason)) << reason;
    heal_store();
    EXPECT_TRUE(is_blocked(2, ""));
  }
  cluster_->elect("t", 1, {1, 2});
  fail_store(StoreFault::error, StoreOperation::put);
  write_segments({"a"});
  EXPECT_TRUE(is_blocked(1, "store"));
  heal_store();
  EXPECT_TRUE(is_blocked(1, ""));
  const auto all = std::exchange(cluster_->bucket.objects, {});
  cluster_->restart(2, [] {});
  EXPECT_TRUE(is_blocked(2, "misplaced"));
  cluster_->bucket.objects = all;
  cluster_->cut_off(3);
  cluster_->elect("t", 1, {1, 2});
  EXPECT_TRUE(is_blocked(1, "catalog"));
}

TEST_F(TieredStall, a_transaction_blocks_uploads_only_after_the_longest_timeout) {
  begin({1}, {}, {{"transaction.max.timeout.ms", "30000"}});
  append("open", {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  write_segments({"a"});
  cluster_->run_for(20s);
  EXPECT_EQ(tier_of(1).upload_obstacle(cluster_->partition(1, "t")), "");
  EXPECT_TRUE(is_blocked(1, "uncommitted"));
}

TEST_F(TieredStall, a_follower_reports_that_it_waits_for_the_store) {
  begin({1, 2});
  leave_out(2);
  write_segments({"a", "b"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  fail_store(StoreFault::error, StoreOperation::get, ".indexes");
  cluster_->reconnect(2);
  const auto obstacle = [&] { return tier_of(2).restart_obstacle(cluster_->partition(2, "t")); };
  EXPECT_TRUE(eventually([&] { return obstacle().contains("injected"); }));
  heal_store();
  rejoin(2);
  EXPECT_EQ(obstacle(), "");
}

TEST_F(TieredStall, total_retention_applies_to_both_tiers_during_an_outage) {
  begin({1, 2});
  write_segments({"a"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(2); }));
  fail_store(StoreFault::error);
  write_segments({"b", "c"});
  cluster_->set_config("t", "retention.ms", "1");
  EXPECT_TRUE(eventually([&] { return log(1).segments().bytes() + log(2).segments().bytes() == 0; }));
  heal_store();
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

TEST_F(TieredStall, without_the_catalog_each_replica_reports_it_and_applies_total_retention) {
  begin({1, 2});
  cluster_->cut_off(3);
  cluster_->elect("t", 1, {1, 2});
  write_segments({"a", "b"});
  EXPECT_TRUE(reports(1, "catalog", 2) && reports(2, "catalog", 2));
  cluster_->set_config("t", "retention.ms", "1");
  EXPECT_TRUE(reports(1, "catalog", 0) && is_offloaded(1));
}

TEST_F(TieredStall, an_unavailable_catalog_partition_holds_no_slot_that_another_partition_needs) {
  begin({1}, {}, {{"remote.log.manager.copier.thread.pool.size", "1"}});
  cluster_->add_partition("__remote_log_metadata", 1, {2});
  const auto catalog_broker = [&](const std::string& topic) {
    return 3 - catalog::metadata_partition(cluster_->partition(1, topic).id(), 2);
  };
  std::string other = "t";
  while (catalog_broker(other) == catalog_broker("t"))
    cluster_->create_topic(other += "x", {1}, {{"remote.storage.enable", "true"}, {"retention.ms", "-1"}});
  cluster_->run_for(3s);
  cluster_->cut_off(catalog_broker(other));
  ASSERT_EQ(cluster_->produce(1, other, "x"), ErrorCode::NONE);
  ASSERT_TRUE(cluster_->partition(1, other).log()->roll(WallTime{timestamp_}));
  cluster_->run_for(2s);
  write_segments({"a", "b", "c"});
  cluster_->run_for(2s);
  EXPECT_TRUE(is_offloaded(1));
  EXPECT_EQ(keys(".log").size(), 3U);
}

TEST_F(TieredStall, an_open_transaction_and_damage_and_a_failing_flush_are_named) {
  begin();
  append("x", {.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  write_segments({"a"});
  EXPECT_TRUE(reports(1, "uncommitted", 2));

  begin({1}, {{"remote.log.copy.disable", "true"}});
  write_segments({"a"});
  log::flip_bits(cluster_->disk(1), segment_path(0), 66, 1);
  cluster_->set_config("t", "remote.log.copy.disable", "false");
  EXPECT_TRUE(reports(1, "damage", 1));

  begin({1}, {}, unsynced_broker);
  cluster_->disk(1).fail_when([](auto /*operation*/, const std::string& path) {
    return path.contains(".snapshot") ? std::optional(EMFILE) : std::nullopt;
  });
  write_segments({"a"});
  EXPECT_TRUE(reports(1, "disk", 1));
}

TEST_F(TieredStall, a_slow_upload_and_a_move_and_a_wrong_bucket_are_named) {
  begin();
  fail_store(StoreFault::hold, StoreOperation::put, ".log");
  write_segments({"a"});
  EXPECT_TRUE(reports(1, "backlog", 1));

  cluster_->partition(1, "t").step(store::Replica::MoveStarted{});
  heal_store();
  EXPECT_TRUE(reports(1, "moving", 1));

  cluster_->restart(1, [&] { cluster_->bucket.objects.clear(); });
  EXPECT_TRUE(reports(1, "not_owner", 1));
}

TEST_F(TieredStall, the_warning_comes_after_a_minute) {
  begin();
  fail_store(StoreFault::error, StoreOperation::put);
  write_segments({"a"});
  const auto warns_within = [&](std::chrono::seconds time) {
    std::ostringstream lines;
    const auto logger = spdlog::default_logger();
    spdlog::set_default_logger(
        std::make_shared<spdlog::logger>("test", std::make_shared<spdlog::sinks::ostream_sink_mt>(lines)));
    cluster_->run_for(time);
    spdlog::set_default_logger(logger);
    return lines.str().contains("t-0 keeps segments past local retention: requests to the store fail");
  };
  EXPECT_FALSE(warns_within(50s));
  EXPECT_TRUE(warns_within(20s));
  EXPECT_FALSE(warns_within(70s));
}

TEST_F(TieredStall, a_copy_that_stays_unreadable_is_replaced_only_if_the_store_works) {
  begin({1}, {{"local.retention.bytes", "-1"}});
  write_segments({"a", "b"});
  ASSERT_TRUE(eventually([&] { return list_offset(1, -5) == 1; }));
  fail_store(StoreFault::error);
  cluster_->set_config("t", "local.retention.bytes", "1");
  cluster_->run_for(20s);
  EXPECT_TRUE(reports(1, "store", 2));
  EXPECT_EQ(metadata_records(), 4);
  fail_store(StoreFault::error, std::nullopt, keys(".rsm-manifest").front());
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  EXPECT_EQ(keys(".log").size(), 3U);
  EXPECT_EQ(consume(1), (Values{"a", "b", "-"}));
}

TEST_F(TieredStall, an_unreadable_replacement_is_not_replaced_again) {
  begin();
  fail_store(StoreFault::error, StoreOperation::get, ".rsm-manifest");
  write_segments({"a"});
  cluster_->run_for(30s);
  EXPECT_EQ(keys(".log").size(), 2U);
  EXPECT_TRUE(reports(1, "store", 1));
}

TEST_F(TieredStall, a_segment_with_many_copies_is_verified_in_steps_that_a_store_error_does_not_undo) {
  constexpr int copies = 60;
  begin({1, 2});
  for (int i = 0; i < copies; ++i) {
    append("a");
    roll(1);
  }
  cluster_->set_config("t", "local.retention.bytes", "-1");
  roll(2);
  append("-");
  ASSERT_TRUE(eventually([&] { return list_offset(1, -6) == copies; }));
  ASSERT_TRUE(log(1).local().delete_below(copies, cluster_->at(1).now().wall));
  int downloads = 0;
  StoreFault usual = StoreFault::hold;
  cluster_->store_faults = [&](StoreOperation /*operation*/, const std::string& key) {
    return key.ends_with(".rsm-manifest") && ++downloads == 50 ? StoreFault::error : usual;
  };
  cluster_->set_config("t", "local.retention.bytes", "1");
  cluster_->run_for(2s);
  EXPECT_EQ(downloads, 8);
  usual = StoreFault::none;
  cluster_->release_stores();
  EXPECT_TRUE(eventually([&] { return is_offloaded(2); }));
  EXPECT_LT(downloads, copies + 30);
  heal_store();
}

TEST_F(TieredStall, a_follower_rolls_by_the_bound_on_the_upload_lag) {
  begin({1, 2}, {{"local.retention.bytes", "-1"}}, {{"castellan.remote.upload.lag.max.ms", "1000"}});
  for (const char* value : {"a", "b", "c"}) {
    append(value);
    cluster_->run_for(3s);
  }
  EXPECT_EQ(log(2).segments().count(), 4U);
}

}  // namespace tiered_stall_test
}  // namespace castellan::broker
