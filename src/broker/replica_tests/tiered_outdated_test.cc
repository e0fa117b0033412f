// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A leader that has lost the end of its log does not give the offsets of its remote segments to new records.

#include "broker/testing/test_tiered_cluster.h"

namespace castellan::broker::tiered_outdated_test {

using namespace std::chrono_literals;

// Broker 1 gets an old copy of its folder, which has the records "a" and "-". Its checkpoints show the loss.
// The other replica is gone.
class TieredOutdated : public TieredTest {
 protected:
  void SetUp() override {
    begin({1, 2});
    leave_out(2);
    write_segments({"a"});
    ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
    const auto entries = cluster_->disk(1).list(folder).value();
    for (const auto& entry : entries)
      old_copy_[entry.name] = cluster_->disk(1).read_file(io::join(folder, entry.name)).value();
  }

  void offload_more() {
    write_segments({"b", "c"});
    ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  }

  void restore_old_copy() {
    cluster_->run_for(70s);  // The checkpoints are written.
    cluster_->elect("t", -1, {});
    cluster_->restart(1, [&] {
      io::FileSystem& disk = cluster_->disk(1);
      TestBroker::must(disk.remove_all(folder));
      TestBroker::must(disk.make_directories(folder));
      for (const auto& [name, bytes] : old_copy_) TestBroker::must(disk.replace_file(io::join(folder, name), bytes));
    });
    cluster_->elect("t", 1, {1});
    cluster_->run_for(3s);
  }

  void expect_refusal_with_old_log() {
    cluster_->run_for(3s);
    EXPECT_EQ(cluster_->produce(1, "t", "early"), ErrorCode::NOT_LEADER_OR_FOLLOWER);
    EXPECT_EQ(log(1).log_end_offset(), 2);
  }

  void expect_log(Values values) {
    cluster_->run_for(3s);
    ASSERT_EQ(cluster_->produce(1, "t", "new"), ErrorCode::NONE);
    values.emplace_back("new");
    EXPECT_EQ(consume(1), values);
  }

  static inline const std::string folder = "/data/t-0";
  std::map<std::string, Bytes> old_copy_;
};

TEST_F(TieredOutdated, it_continues_behind_the_archive) {
  offload_more();
  restore_old_copy();
  expect_log({"a", "-", "b", "c"});
}

TEST_F(TieredOutdated, it_keeps_its_records_until_their_copies_are_verified) {
  offload_more();
  fail_store(StoreFault::error, StoreOperation::head, keys(".log").at(1));
  restore_old_copy();
  expect_refusal_with_old_log();
  heal_store();
  auto lost = cluster_->bucket.objects.extract(keys(".log").at(1));
  expect_refusal_with_old_log();
  cluster_->bucket.objects.insert(std::move(lost));
  expect_log({"a", "-", "b", "c"});
}

TEST_F(TieredOutdated, it_keeps_records_that_the_catalog_has_forgotten) {
  cluster_->run_for(2s);
  const int64_t forgotten = metadata_records() + 2;  // These records describe the segments of "a" and "-".
  offload_more();
  ASSERT_TRUE(cluster_->partition(3, "__remote_log_metadata").log()->advance_log_start(forgotten));
  fail_store(StoreFault::error, StoreOperation::list);
  restore_old_copy();
  expect_refusal_with_old_log();
}

TEST_F(TieredOutdated, it_needs_no_store_if_the_archive_has_nothing_later) {
  append("lost");
  cluster_->at(1).partitions().flusher().flush(cluster_->partition(1, "t"));
  fail_store(StoreFault::error);
  restore_old_copy();
  EXPECT_EQ(cluster_->produce(1, "t", "new"), ErrorCode::NONE);
  EXPECT_EQ(log(1).log_end_offset(), 3);
}

TEST_F(TieredOutdated, it_keeps_records_that_diverge_from_the_archive) {
  offload_more();
  for (auto& [name, bytes] : old_copy_) {
    if (name.ends_with(".log")) record::set_leader_epoch(bytes, 2);
    if (name == "leader-epoch-checkpoint") bytes = to_bytes(as_bytes("0\n2\n1 0\n2 1\n"));
  }
  restore_old_copy();
  expect_log({"a", "-"});
}

}  // namespace castellan::broker::tiered_outdated_test
