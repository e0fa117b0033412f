// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower repairs batches that its leader has only in the remote tier.

#include "broker/testing/test_tiered_cluster.h"
#include "log/damage_testing.h"

namespace castellan::broker {
namespace tiered_repair_test {

class TieredRepair : public TieredTest {
 protected:
  // Broker 1 has "a" to "c" only in the remote tier. Broker 2 has all offsets in one segment, which it cannot delete.
  void offload_leader(const config::ConfigMap& brokers = {}) {
    begin({1, 2}, {}, brokers);
    append("a");
    batch_size_ = log(2).segments().active().size();
    cluster_->elect("t", 1, {1, 2});
    for (const char* value : {"b", "c"}) append(value);
    roll(1);
    append("d");
    ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
    roll(2);
    ASSERT_TRUE(eventually([&] { return log(2).recovery_point() == 4; }));
    intact_ = segment();
  }
  // The same, but the leader's segment has lost "c" before its upload, as after a compaction.
  void offload_with_gap(bool ends_segment = true) {
    begin({1, 2});
    for (const char* value : {"a", "b"}) append(value);
    batch_size_ = log(2).segments().active().size() / 2;
    cluster_->elect("t", 1, {1, 2});
    append("c");
    ASSERT_TRUE(log(1).segments().active().truncate(2 * batch_size_, 2));
    log(1).integrity().note_compacted();
    if (!ends_segment) append("behind the gap");
    roll(1);
    append("d");
    ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  }
  void damage(const std::vector<uint64_t>& offsets, uint64_t byte = record::batch_header_size) {
    for (const uint64_t offset : offsets)
      log::flip_bits(cluster_->disk(2), segment_path(0), offset * batch_size_ + byte, 64);
    log(2).integrity().forget_verified();
    cluster_->at(2).partitions().suspect_damage(cluster_->partition(2, "t"));
  }
  // The leader's batches do not have the digest of the follower's first segment, so a repair copies the whole log.
  void compact_differently() {
    log(2).integrity().note_compacted();
    const auto first = log(2).segments().begin();
    first->second->set_digest(1);
    if (log(2).segments().is_sealed(first)) TestBroker::must(log(2).integrity().record(first));
  }
  Bytes segment() { return cluster_->disk(2).read_file(segment_path(0), 1000).value(); }
  Result<store::RemoteCopy> read_copy(int64_t offset) {
    return cluster_->at(2).partitions().remote_tier()->read_copy(cluster_->partition(2, "t"),
                                                                 {offset, 1000, INT64_MAX});
  }
  void lose_all_but_first_batch() {
    cluster_->restart(2, [&] {
      ASSERT_TRUE(cluster_->disk(2).open(segment_path(0), io::OpenMode::read_write).value()->truncate(batch_size_));
    });
  }
  void on_install(const std::function<void()>& action) {
    cluster_->disk(2).fail_when([action](auto operation, const std::string& path) {
      if (operation == decltype(operation)::rename && (path.contains(".swap") || path.contains(".cleaned"))) action();
      return std::optional<int>();
    });
  }
  bool is_damaged(int32_t broker) {
    const auto& partition = cluster_->partition(broker, "t");
    return partition.offline() || !partition.damage().empty();
  }
  void expect_repair() {
    EXPECT_TRUE(eventually([&] { return !is_damaged(2) && segment() == intact_; }));
  }
  void expect_postponement() {
    auto& partition = cluster_->partition(2, "t");
    ASSERT_TRUE(eventually([&] { return partition.repairs().repairs_postponed == 2; }));
    ASSERT_FALSE(partition.offline());
    EXPECT_FALSE(partition.damage().empty());
  }

  uint64_t batch_size_ = 0;
  Bytes intact_;
};

TEST_F(TieredRepair, one_repair_takes_batches_from_both_tiers) {
  offload_leader();
  damage({0, 2, 3});
  expect_repair();
  cluster_->elect("t", 2, {2});
  EXPECT_EQ(consume(2), (Values{"a", "b", "c", "d"}));
}

TEST_F(TieredRepair, a_changed_header_is_restored) {
  offload_leader();
  damage({1}, record::header::magic - 1);
  expect_repair();
}

TEST_F(TieredRepair, the_fetch_quota_does_not_stop_a_repair) {
  offload_leader({{"remote.log.manager.fetch.max.bytes.per.second", "1"}});
  damage({0, 2});
  expect_repair();
}

TEST_F(TieredRepair, the_catalog_corrects_an_epoch_that_starts_too_late_on_the_follower) {
  offload_leader();
  log::LeaderEpochCache late;
  late.assign(0, 0);
  late.assign(1, 2);
  log(2).epoch_file().replace(late);
  damage({1});
  expect_repair();
  EXPECT_EQ(log(2).leader_epochs().entries(), log(1).leader_epochs().entries());
}

TEST_F(TieredRepair, a_damaged_epoch_of_the_upload_is_not_copied) {
  begin({1, 2});
  append("a");
  // The upload passes its check, because the digest is computed after the change.
  log::flip_bits(cluster_->disk(1), segment_path(0), record::header::magic - 1, 64);
  const Bytes changed = cluster_->disk(1).read_file(segment_path(0), 1000).value();
  log(1).segments().active().set_digest(log::extend_digest(0, record::BatchView(changed)));
  roll(1);
  append("b");
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  intact_ = segment();
  damage({0});
  expect_repair();
  EXPECT_EQ(log(2).leader_epochs().epoch_for_offset(0), 0);
}

TEST_F(TieredRepair, a_repair_waits_for_a_failing_store) {
  for (const StoreFault fault : {StoreFault::error, StoreFault::hold}) {
    offload_leader();
    fail_store(fault);
    damage({1});
    expect_postponement();
    heal_store();
    expect_repair();
  }
}

TEST_F(TieredRepair, a_lost_segment_end_stays_damage_while_its_copy_is_missing) {
  offload_leader();
  const auto objects = lose_segments();
  lose_all_but_first_batch();
  expect_postponement();
  cluster_->bucket.objects = objects;
  expect_repair();
}

TEST_F(TieredRepair, a_cache_file_that_cannot_be_read_does_not_fail_the_log_directory) {
  offload_leader();
  int failures = 0;
  cluster_->disk(2).fail_when([&](auto operation, const std::string& path) -> std::optional<int> {
    if (operation != decltype(operation)::read || !path.contains("cache") || failures == 2) return std::nullopt;
    ++failures;
    return EIO;
  });
  damage({1});
  expect_repair();
  EXPECT_EQ(failures, 2);
  cluster_.reset();
}

TEST_F(TieredRepair, a_damaged_cache_file_is_downloaded_again) {
  constexpr uint64_t last_offset_byte = 7;
  for (const uint64_t byte : {last_offset_byte, uint64_t{record::batch_header_size}}) {
    offload_leader({{"replica.fetch.max.bytes", "1"}});
    log(2).integrity().note_compacted();  // A raised offset then looks like a gap.
    ASSERT_TRUE(eventually([&] { return read_copy(0).has_value(); }));
    const log::FetchData cached = read_copy(0)->data;
    ASSERT_TRUE(std::const_pointer_cast<io::File>(cached.file)->write_at(cached.position + byte, Bytes{2}));
    damage({3});
    expect_repair();
  }
}

TEST_F(TieredRepair, a_change_in_the_last_cached_batch_is_detected) {
  constexpr uint64_t last_offset_byte = 7;
  for (const uint64_t byte : {last_offset_byte, uint64_t{record::batch_header_size}}) {
    offload_leader();
    ASSERT_TRUE(eventually([&] { return read_copy(0).has_value(); }));
    const store::RemoteCopy copy = *read_copy(0);
    ASSERT_EQ(copy.load().value().size(), 3 * batch_size_);
    const uint64_t position = copy.data.position + 2 * batch_size_ + byte;
    ASSERT_TRUE(std::const_pointer_cast<io::File>(copy.data.file)->write_at(position, Bytes{9}));
    const auto changed = copy.load();
    ASSERT_FALSE(changed);
    EXPECT_EQ(changed.error().code, ErrorCode::CORRUPT_MESSAGE);
  }
}

TEST_F(TieredRepair, an_offset_that_is_not_uploaded_has_no_copy) {
  offload_leader();
  const auto copy = read_copy(3);
  ASSERT_FALSE(copy);
  EXPECT_EQ(copy.error().code, ErrorCode::RESOURCE_NOT_FOUND);
}

TEST_F(TieredRepair, a_gap_that_the_remote_segment_has_too_is_accepted) {
  offload_with_gap();
  roll(2);
  append("e");
  lose_all_but_first_batch();
  cluster_->run_for(std::chrono::seconds(10));
  EXPECT_FALSE(is_damaged(2));
  EXPECT_EQ(cluster_->values(2, "t"), (Values{"a", "b", "d", "e"}));
}

TEST_F(TieredRepair, a_compacted_copy_reaches_the_high_watermark_of_a_leader_that_is_damaged_too) {
  offload_leader();
  leave_out(2);
  append("successor");
  log::flip_bits(cluster_->disk(1), segment_path(3), record::batch_header_size, 64);
  log(1).integrity().forget_verified();
  cluster_->at(1).partitions().suspect_damage(cluster_->partition(1, "t"));
  compact_differently();
  damage({0});
  ASSERT_TRUE(eventually([&] { return is_damaged(1) && is_damaged(2); }));
  on_install([this] { cluster_->cut_off(1); });
  cluster_->reconnect(2);
  ASSERT_TRUE(eventually([&] { return !is_damaged(2); }));
  EXPECT_EQ(cluster_->values(2, "t"), (Values{"a", "b", "c", "d", "successor"}));
}

TEST_F(TieredRepair, a_compacted_log_continues_on_the_leader_behind_the_last_remote_batch) {
  for (const uint64_t offset : {1, 2}) {
    offload_with_gap();
    compact_differently();
    damage({offset});
    cluster_->run_for(std::chrono::seconds(10));
    EXPECT_FALSE(is_damaged(2));
    EXPECT_EQ(cluster_->values(2, "t"), (Values{"a", "b", "d"}));
  }
}

TEST_F(TieredRepair, a_batch_that_the_remote_segment_lacks_stays_damaged) {
  for (const bool ends_segment : {true, false}) {
    offload_with_gap(ends_segment);
    damage({2});
    auto& partition = cluster_->partition(2, "t");
    ASSERT_TRUE(eventually([&] { return partition.repairs().repair_tried.contains(NodeId{1}); }));
    EXPECT_FALSE(partition.damage().empty());

    leave_out(1);
    wire::FetchRequest request = fetch("t", 0, 2);
    request.replica_id = 1;
    EXPECT_EQ(error_of(cluster_->call<wire::FetchResponse>(2, request, 12)), ErrorCode::CORRUPT_MESSAGE);
  }
}

// The leader's cleaner may have removed a record for a successor at offset 1.
TEST_F(TieredRepair, a_compacted_log_that_ends_inside_the_remote_tier_is_not_repaired_from_it) {
  begin({1, 2});
  append("a");
  leave_out(2);
  write_segments({"b"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  compact_differently();
  damage({0});
  ASSERT_TRUE(eventually([&] { return is_damaged(2); }));
  on_install([] { ADD_FAILURE() << "a copy is installed"; });
  rejoin(2);
  EXPECT_FALSE(is_damaged(2));
  EXPECT_TRUE(eventually([&] { return consume(2) == Values{"a", "b", "-"}; }));
}

}  // namespace tiered_repair_test
}  // namespace castellan::broker
