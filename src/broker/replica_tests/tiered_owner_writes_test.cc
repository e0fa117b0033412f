// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How often the brokers write the owner object. Every ten minutes, a write also adds a record to the catalog.

#include "broker/testing/test_tiered_cluster.h"
#include "remote/objects/format/cluster_objects.h"

namespace castellan::broker::tiered_owner_writes_test {

using namespace std::chrono_literals;

class TieredOwnerWrites : public TieredTest {
 protected:
  void SetUp() override {
    begin({1}, {}, {{"remote.log.manager.task.interval.ms", "30000"}});
    write_segments({"a", "b"});
    ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
    key_ = objects::owner_key("", cluster_->image.topics.by_name("__remote_log_metadata")->id);
  }

  std::string key_;
};

TEST_F(TieredOwnerWrites, only_one_broker_refreshes_the_object) {
  const int64_t records = catalog_log().log_end_offset();
  const auto writes = std::make_shared<int>();
  cluster_->store_faults = [this, writes](StoreOperation operation, const std::string& key) {
    if (operation == StoreOperation::put && key == key_) ++*writes;
    return StoreFault::none;
  };
  cluster_->run_for(11min);
  EXPECT_GE(*writes, 22);
  EXPECT_LE(*writes, 26);
  EXPECT_LE(catalog_log().log_end_offset(), records + 2);
}

TEST_F(TieredOwnerWrites, a_store_that_returns_an_older_object_causes_no_loop) {
  const Bytes stale = cluster_->bucket.objects.at(key_);
  const int64_t records = catalog_log().log_end_offset();
  const auto reads = std::make_shared<int>();
  cluster_->store_faults = [this, stale, reads](StoreOperation operation, const std::string& key) {
    if (operation == StoreOperation::get && key == key_ && ++*reads < 50) cluster_->bucket.objects[key] = stale;
    return StoreFault::none;
  };
  cluster_->restart(1, [] {});
  cluster_->run_for(90s);
  EXPECT_EQ(catalog_log().log_end_offset(), records + 1);
}

}  // namespace castellan::broker::tiered_owner_writes_test
