// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Partition::stored_log_start must not claim a start that a crash would undo.

#include "broker/testing/test_tiered_cluster.h"

namespace castellan::broker {
namespace stored_log_start_test {

using namespace std::chrono_literals;

class StoredLogStart : public TieredTest {
 protected:
  store::ReplicaManager& manager() { return cluster_->at(1).partitions(); }
  store::Partition& replica() { return cluster_->partition(1, "t"); }
  std::string checkpoint() { return std::string(as_text(cluster_->disk(1).read_file(path).value())); }
  void advance_to(int64_t offset) {
    ASSERT_TRUE(log(1).advance_log_start(offset));
    manager().store_log_start(replica(), [](const Result<void>& /*stored*/) {});
  }

  static constexpr const char* path = "/data/log-start-offset-checkpoint";
};

TEST_F(StoredLogStart, enabling_tiering_replaces_an_outdated_log_start_in_the_checkpoint) {
  begin({1}, {{"remote.storage.enable", "false"}, {"retention.bytes", "100"}});
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return log(1).log_start_offset() == 2; }));
  cluster_->restart(1, [&] { ASSERT_TRUE(cluster_->disk(1).replace_file(path, as_bytes("0\n1\nt 0 1\n"))); });
  cluster_->run_for(1s);
  cluster_->set_config("t", "remote.storage.enable", "true");
  cluster_->run_for(2s);
  EXPECT_EQ(checkpoint(), "0\n1\nt 0 2\n");
}

TEST_F(StoredLogStart, a_reopened_log_still_waits_for_the_checkpoint) {
  begin({1}, {{"remote.storage.enable", "false"}});
  for (const char* value : {"a", "b", "c"}) append(value);
  cluster_->disk(1).fail_when([](auto /*operation*/, const std::string& file) {
    return file.starts_with(path) ? std::optional(EMFILE) : std::nullopt;
  });
  advance_to(2);
  ASSERT_TRUE(manager().truncate(replica(), 2));  // A truncation of committed records reopens the log.
  ASSERT_TRUE(replica().offline());
  ASSERT_TRUE(eventually([&] { return !replica().offline(); }));
  EXPECT_EQ(replica().stored_log_start(), 0);
  cluster_->disk(1).fail_when(nullptr);
  EXPECT_TRUE(eventually([&] { return replica().stored_log_start() == 2; }));
}

TEST_F(StoredLogStart, a_write_that_ends_after_a_truncation_does_not_count_for_a_later_start) {
  begin({1}, {{"remote.log.copy.disable", "true"}, {"local.retention.bytes", "-2"}});
  write_segments({"a", "b", "c"});
  advance_to(2);
  for (const int64_t start : {0, 2}) {
    ASSERT_TRUE(log(1).truncate_fully_and_start_at(start));
    manager().after_truncation(replica());
    cluster_->run_for(1s);
  }
  EXPECT_EQ(checkpoint(), "0\n1\nt 0 2\n");
}

}  // namespace stored_log_start_test
}  // namespace castellan::broker
